// Package busyfile retries operations on a file that another program has open, which Windows refuses.
//
// The package is exported only so that Jeton's server can share it. It may change in any release.
package busyfile

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	"time"
)

// Windows refuses to replace an open file, and to open a file that is being replaced, with one of these errors.
const (
	SharingViolation = syscall.Errno(32)
	accessDenied     = syscall.Errno(5) // can also mean that permissions are missing
)

// Timeout is as long as the go command waits for a busy file.
const Timeout = 2 * time.Second

// MayBeBusy reports whether another program may have the file open.
func MayBeBusy(err error) bool {
	return runtime.GOOS == "windows" && (errors.Is(err, accessDenied) || errors.Is(err, SharingViolation))
}

// Retry retries a file operation for up to Timeout, but a denied one only for deniedTimeout.
func Retry(deniedTimeout time.Duration, operation func() error) error {
	for start := time.Now(); ; {
		err, timeout := operation(), Timeout
		if errors.Is(err, accessDenied) {
			timeout = deniedTimeout
		}
		if !MayBeBusy(err) || time.Since(start) >= timeout {
			return err
		}
		time.Sleep(time.Millisecond + time.Since(start)/10) // most readers close the file at once
	}
}

// Open is os.Open for a file that another process may be replacing.
func Open(path string) (file *os.File, err error) {
	const deniedTimeout = 100 * time.Millisecond // a wrong ACL must not stall each request for long
	err = Retry(deniedTimeout, func() error {
		file, err = os.Open(path)
		return err
	})
	return file, err
}
