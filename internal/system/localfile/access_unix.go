//go:build unix

package localfile

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// CheckReadPermission returns an error only if this process lacks the permission to read the file.
// It opens nothing, so it neither blocks on a pipe nor disturbs a lock.
func CheckReadPermission(path string) error {
	return denial("read", path, unix.Faccessat(unix.AT_FDCWD, path, unix.R_OK, unix.AT_EACCESS))
}

// CheckWritePermission is like CheckReadPermission, for the permission to write.
func CheckWritePermission(path string) error {
	return denial("write", path, unix.Faccessat(unix.AT_FDCWD, path, unix.W_OK, unix.AT_EACCESS))
}

// CheckOwned returns an error only if MkdirPrivate would lack the permission to set the directory's mode. If a different
// user owns the directory, CheckOwned tries to set the mode that the directory already has.
func CheckOwned(dir string) error {
	info, err := os.Stat(dir)
	if err == nil && os.Geteuid() != 0 && ownerOf(info).uid != os.Geteuid() {
		err = os.Chmod(dir, info.Mode()) // capabilities and some file systems allow it anyway
	}
	return denial("chmod", dir, errors.Unwrap(err))
}

func denial(op, path string, err error) error {
	if !errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return &fs.PathError{Op: op, Path: path, Err: err}
}

// OwnerAndSelf returns the names of the file's owner and of this process's user.
func OwnerAndSelf(info fs.FileInfo) (owner, self string) {
	return userName(ownerOf(info).uid), userName(os.Geteuid())
}
