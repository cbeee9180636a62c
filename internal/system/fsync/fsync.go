// Package fsync flushes files to their disk. Jeton's own syncs go through this
// package, so that tests can leave syncs out. One package of tests would otherwise make tens of thousands,
// and exceed Go's time limit on a disk that takes 18 ms for each.
package fsync

import "sync/atomic"

// TestSkips makes the process skip syncs while it is positive. Only tests may change it, so the
// program always syncs.
var TestSkips atomic.Int32

// Skipped reports whether syncs are left out, for a library that makes its own syncs.
func Skipped() bool { return TestSkips.Load() > 0 }

// File is f.Sync.
func File(f interface{ Sync() error }) error {
	if Skipped() {
		return nil
	}
	return f.Sync()
}
