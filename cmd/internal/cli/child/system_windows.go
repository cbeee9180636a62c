package child

import (
	"io"
	"os"
	"os/exec"
	"syscall"
)

// passedSignals cannot be sent on Windows, but the child gets them from the console. This process must outlive it.
var passedSignals = []os.Signal{os.Interrupt, syscall.SIGTERM}

func isInForeground(io.Reader) bool { return true }

func wait(child *exec.Cmd) error { return exitOf(child.Wait()) }
