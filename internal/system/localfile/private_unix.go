//go:build unix

package localfile

import "os"

// CreateTemp is os.CreateTemp for a file that other users cannot read, also on Windows.
func CreateTemp(dir, pattern string) (*os.File, error) { return os.CreateTemp(dir, pattern) }

// OpenLog opens a file for appending. If the file is new, other users cannot read it.
func OpenLog(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
}

// MkdirAll creates a directory that other users cannot read. Unlike MkdirPrivate, it leaves an existing one alone.
func MkdirAll(dir string) error { return os.MkdirAll(dir, 0o700) }

func makePrivate(dir string) error {
	if err := MkdirAll(dir); err != nil {
		return err
	}
	return os.Chmod(dir, 0o700)
}
