package localfile

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	"time"
)

// mayBeBusy reports whether another program may have the file open. Windows refuses to replace an open file,
// and to open a file that is being replaced. It reports missing permissions with one of the same errors.
func mayBeBusy(err error) bool {
	const accessDenied, sharingViolation = syscall.Errno(5), syscall.Errno(32)
	return runtime.GOOS == "windows" && (errors.Is(err, accessDenied) || errors.Is(err, sharingViolation))
}

// retryWhileBusy retries a file operation for up to two seconds, as the go command does.
func retryWhileBusy(operation func() error) error {
	err := operation()
	for start := time.Now(); mayBeBusy(err) && time.Since(start) < 2*time.Second; err = operation() {
		time.Sleep(time.Millisecond + time.Since(start)/10) // most readers close the file at once
	}
	return err
}

// openWhenFree is os.Open for a file that another process may be replacing.
func openWhenFree(path string) (file *os.File, err error) {
	err = retryWhileBusy(func() error {
		file, err = os.Open(path)
		return err
	})
	return file, err
}
