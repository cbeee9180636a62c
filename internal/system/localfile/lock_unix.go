//go:build unix

package localfile

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
)

func tryLock(target string) (unlock func(), err error) {
	dir, err := os.Open(filepath.Dir(target))
	if err != nil {
		return nil, err
	}
	err = syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if err == nil {
		return func() {
			Unlock(dir)
			_ = dir.Close()
		}, nil
	}
	_ = dir.Close()
	switch {
	case errors.Is(err, syscall.EWOULDBLOCK):
		return nil, ErrLocked
	case errors.Is(err, syscall.EBADF): // NFS needs a handle for writing
		return nil, errors.ErrUnsupported
	default:
		return nil, err
	}
}

// Unlock releases the lock of a file that is about to be closed. Closing is not enough: a child process that
// starts at that moment shares the lock until it runs its program.
func Unlock(file *os.File) { _ = syscall.Flock(int(file.Fd()), syscall.LOCK_UN) }

// TryLockShared takes the lock of bbolt's readers on an open file. It returns ErrLocked if a writer has the file.
func TryLockShared(file *os.File) error {
	err := syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return ErrLocked
	}
	return err
}
