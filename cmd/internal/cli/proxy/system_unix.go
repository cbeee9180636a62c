//go:build unix

package proxy

import (
	"io"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// passedSignals go to the child.
var passedSignals = []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2}

const errConnectionRefused = syscall.ECONNREFUSED

// isInForeground reports whether stdin is a terminal whose keys send signals to this process and its child.
func isInForeground(stdin io.Reader) bool {
	file, ok := stdin.(*os.File)
	if !ok {
		return false
	}
	group, err := unix.IoctlGetInt(int(file.Fd()), unix.TIOCGPGRP)
	return err == nil && group == syscall.Getpgrp()
}
