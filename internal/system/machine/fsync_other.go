//go:build !linux

package machine

import "os"

// SyncData is Sync. Only on Linux does it leave out the file's times.
func SyncData(f *os.File) error { return Sync(f) }
