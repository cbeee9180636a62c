package localfile

import (
	"errors"
	"math"
	"os"
	"syscall"

	"golang.org/x/sys/windows"

	"jeton/client/busyfile"
)

const (
	deleteOnClose = 0x04000000 // FILE_FLAG_DELETE_ON_CLOSE
	noSharing     = 0
)

func tryLock(target string) (unlock func(), err error) {
	name, err := syscall.UTF16PtrFromString(target + ".lock")
	if err != nil {
		return nil, err
	}
	handle, err := syscall.CreateFile(name, syscall.GENERIC_WRITE, noSharing, nil,
		syscall.OPEN_ALWAYS, syscall.FILE_ATTRIBUTE_NORMAL|deleteOnClose, 0)
	switch {
	case err == nil:
		return func() { _ = syscall.CloseHandle(handle) }, nil
	case errors.Is(err, busyfile.SharingViolation):
		return nil, ErrLocked
	default:
		return nil, err
	}
}

// Unlock does nothing: closing a file releases its lock, which no child process shares on Windows.
func Unlock(*os.File) {}

// TryLockShared takes the lock of bbolt's readers on an open file. It returns ErrLocked if a writer has the file.
func TryLockShared(file *os.File) error {
	lastByte := &windows.Overlapped{Offset: math.MaxUint32, OffsetHigh: math.MaxUint32}
	err := windows.LockFileEx(windows.Handle(file.Fd()), windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, lastByte)
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return ErrLocked
	}
	return err
}
