package disktest

import (
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// InterceptCall calls f on a new thread, and passes that thread's operations in dir to decide.
// Other goroutines are not intercepted. Neither is Write: the runtime writes to wake its poller, and a garbage
// collection would wait for that write after it has stopped the Listener.
func InterceptCall(t testing.TB, dir string, decide func(Call) unix.Errno, f func()) {
	t.Helper()
	dir, err := filepath.EvalSymlinks(dir)
	must(t, err)
	NewThread(t, func(c Call) unix.Errno {
		if !c.Below(dir) {
			return 0
		}
		return decide(c)
	}, Open, List, Read, Pwrite, Truncate, Fsync, Fdatasync, Rename, Mkdir, Remove).Do(f)
}

// FailDirSync calls f, in which every sync of the directory fails.
func FailDirSync(t testing.TB, dir string, f func()) {
	t.Helper()
	InterceptCall(t, dir, func(c Call) unix.Errno {
		if c.Op == Fsync && filepath.Base(c.Path) == filepath.Base(dir) {
			return unix.EIO
		}
		return 0
	}, f)
}
