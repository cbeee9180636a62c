package localfile

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	"time"
)

// Windows refuses to replace an open file, and to open a file that is being replaced, with one of these errors.
// accessDenied can also mean that permissions are missing.
const accessDenied, sharingViolation = syscall.Errno(5), syscall.Errno(32)

// busyTimeout is as long as the go command waits for a busy file.
const busyTimeout = 2 * time.Second

// mayBeBusy reports whether another program may have the file open.
func mayBeBusy(err error) bool {
	return runtime.GOOS == "windows" && (errors.Is(err, accessDenied) || errors.Is(err, sharingViolation))
}

// retryWhileBusy retries a file operation for up to busyTimeout, but a denied one only for deniedTimeout.
func retryWhileBusy(deniedTimeout time.Duration, operation func() error) error {
	for start := time.Now(); ; {
		err, timeout := operation(), busyTimeout
		if errors.Is(err, accessDenied) {
			timeout = deniedTimeout
		}
		if !mayBeBusy(err) || time.Since(start) >= timeout {
			return err
		}
		time.Sleep(time.Millisecond + time.Since(start)/10) // most readers close the file at once
	}
}

// openWhenFree is os.Open for a file that another process may be replacing.
func openWhenFree(path string) (file *os.File, err error) {
	const deniedTimeout = 100 * time.Millisecond // a wrong ACL must not stall each request for long
	err = retryWhileBusy(deniedTimeout, func() error {
		file, err = os.Open(path)
		return err
	})
	return file, err
}
