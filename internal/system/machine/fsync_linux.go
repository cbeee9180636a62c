package machine

import (
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// SyncData is like Sync, but does not wait until the file's times are stored.
func SyncData(f *os.File) error {
	if SyncsSkipped() {
		return nil
	}
	if err := unix.Fdatasync(int(f.Fd())); err != nil {
		return &fs.PathError{Op: "sync", Path: f.Name(), Err: err}
	}
	return nil
}
