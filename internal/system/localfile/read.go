package localfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"jeton/client/busyfile"
)

// MaxSize is the largest file, in bytes, that Read accepts.
const MaxSize = 16 << 20

// Read returns the content of a regular file of at most MaxSize bytes; it is not nil if there
// is no error. If there is no file, the error is fs.ErrNotExist.
func Read(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() { // opening a named pipe would block
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	return ReadUpTo(path, MaxSize)
}

// ReadUpTo returns the content of a file of at most limit bytes. Unlike Read, it also reads
// a pipe, such as a shell's <(command).
func ReadUpTo(path string, limit int) ([]byte, error) {
	f, err := busyfile.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	tooLarge := fmt.Errorf("%s is larger than the %d bytes allowed", path, limit)
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() && info.Size() > int64(limit) {
		return nil, tooLarge
	}
	data, err := io.ReadAll(io.LimitReader(f, int64(limit)+1))
	if err != nil {
		return nil, err
	}
	if len(data) > limit {
		return nil, tooLarge
	}
	return data, nil
}

// ReadPEM reads a file of certificates or keys, and cleans it as PEM does.
func ReadPEM(path string) ([]byte, error) {
	data, err := ReadUpTo(path, MaxSize)
	if err != nil {
		return nil, err
	}
	if data, err = PEM(data); err != nil {
		return nil, fmt.Errorf("%s %w", path, err)
	}
	return data, nil
}

// ReadOrAbsent is Read, but returns nil without an error if there is no file.
func ReadOrAbsent(path string) ([]byte, error) {
	data, err := Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return data, err
}
