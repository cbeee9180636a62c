//go:build unix

package cli

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// drainPaste reads until the terminal is quiet.
func drainPaste(in *os.File) (text string) {
	for buffer := make([]byte, 4096); len(text) < maxPaste && hasInput(int(in.Fd())); {
		n, err := in.Read(buffer)
		if text += string(buffer[:n]); err != nil {
			break
		}
	}
	return text
}

// hasInput uses select, because poll does not support all terminals on macOS.
func hasInput(fd int) bool {
	for {
		var readable unix.FdSet
		readable.Set(fd)
		n, err := unix.Select(fd+1, &readable, nil, nil, new(unix.NsecToTimeval(pastePause.Nanoseconds())))
		if !errors.Is(err, unix.EINTR) {
			return n > 0
		}
	}
}
