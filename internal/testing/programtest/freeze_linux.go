package programtest

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// Freeze is kill -STOP, and returns once all threads have stopped. The signal alone returns earlier: on a busy
// machine, a node then runs for some more milliseconds, which is enough to confirm a revocation.
func (p *Process) Freeze() {
	p.T.Helper()
	err := p.Cmd.Process.Signal(syscall.SIGSTOP)
	if err == nil {
		// WEXITED ends the wait if the process dies first, and WNOWAIT leaves its status to Cmd.Wait.
		err = unix.Waitid(unix.P_PID, p.Cmd.Process.Pid, new(unix.Siginfo), unix.WSTOPPED|unix.WEXITED|unix.WNOWAIT, nil)
	}
	if err != nil {
		p.T.Fatalf("freeze %s: %v", p.Name, err)
	}
}

// Thaw is kill -CONT.
func (p *Process) Thaw() {
	p.T.Helper()
	if err := p.Cmd.Process.Signal(syscall.SIGCONT); err != nil {
		p.T.Fatalf("thaw %s: %v", p.Name, err)
	}
}
