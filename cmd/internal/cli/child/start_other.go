//go:build unix && !linux

package child

import (
	"os/exec"
	"strconv"
	"syscall"
)

// start starts a child that is killed if this process dies. macOS has no parent-death signal, so a shell waits for
// the end of a pipe that only this process holds open. If the shell cannot start, the child runs without it.
func start(child *exec.Cmd) (release func(), err error) {
	if err := child.Start(); err != nil {
		return func() {}, err
	}
	watchdog := exec.Command("/bin/sh", "-c", `read line; kill -KILL "$0"`, strconv.Itoa(child.Process.Pid))
	watchdog.Env = []string{}                                  // the child could read credentials there
	watchdog.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C must not end the watchdog
	if _, err := watchdog.StdinPipe(); err != nil || watchdog.Start() != nil {
		return func() {}, nil
	}
	return func() { _ = watchdog.Process.Kill(); _ = watchdog.Wait() }, nil
}
