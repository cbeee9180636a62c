//go:build unix

package child

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/unix"

	"jeton/cmd/internal/cli"
)

// passedSignals go to the child.
var passedSignals = []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGALRM, syscall.SIGWINCH}

// isInForeground reports whether stdin is a terminal whose keys send signals to this process and its child.
func isInForeground(stdin io.Reader) bool {
	file, ok := stdin.(*os.File)
	if !ok {
		return false
	}
	group, err := unix.IoctlGetInt(int(file.Fd()), unix.TIOCGPGRP)
	return err == nil && group == syscall.Getpgrp()
}

// wait returns the exit of the child. As a container's first process, jeton inherits all orphans, and must
// reap them.
func wait(child *exec.Cmd) error {
	for os.Getpid() == 1 {
		var status syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &status, 0, nil); {
		case err != nil && !errors.Is(err, syscall.EINTR):
			return err
		case pid != child.Process.Pid:
		case status.Signaled():
			return ExitBy(status.Signal())
		default:
			return &cli.ExitError{Code: status.ExitStatus()}
		}
	}
	return exitOf(child.Wait())
}
