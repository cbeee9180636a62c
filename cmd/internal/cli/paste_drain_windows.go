package cli

import (
	"os"

	"golang.org/x/sys/windows"
)

// drainPaste discards input until the console is quiet. A read could block, because releasing a key also counts as input.
func drainPaste(in *os.File) string {
	for console := windows.Handle(in.Fd()); ; {
		event, err := windows.WaitForSingleObject(console, uint32(pastePause.Milliseconds()))
		if err != nil || event != windows.WAIT_OBJECT_0 || windows.FlushConsoleInputBuffer(console) != nil {
			return ""
		}
	}
}
