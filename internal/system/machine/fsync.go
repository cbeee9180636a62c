package machine

import "sync/atomic"

// This file flushes files to their disk. Jeton's own syncs go through this
// package, so that tests can leave syncs out. One package of tests would otherwise make tens of thousands,
// and exceed Go's time limit on a disk that takes 18 ms for each.

// TestSkipsSyncs makes the process skip syncs while it is positive. Only tests may change it, so the
// program always syncs.
var TestSkipsSyncs atomic.Int32

// SyncsSkipped reports whether syncs are left out, for a library that makes its own syncs.
func SyncsSkipped() bool { return TestSkipsSyncs.Load() > 0 }

// Sync is f.Sync.
func Sync(f interface{ Sync() error }) error {
	if SyncsSkipped() {
		return nil
	}
	return f.Sync()
}
