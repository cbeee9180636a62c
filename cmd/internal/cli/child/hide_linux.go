package child

import "golang.org/x/sys/unix"

// hideFromChild keeps processes of the same user from reading this process's environment and memory in /proc.
func hideFromChild() {
	_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) // a sandbox may forbid it
}
