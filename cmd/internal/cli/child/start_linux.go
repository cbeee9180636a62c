package child

import (
	"os/exec"
	"runtime"
	"syscall"
)

// start starts a child that is killed if this process dies. Linux kills the child as soon as the starting thread
// ends, so the goroutine keeps its thread until release.
func start(child *exec.Cmd) (release func(), err error) {
	runtime.LockOSThread()
	child.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return runtime.UnlockOSThread, child.Start()
}
