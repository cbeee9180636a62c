package backup

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"time"

	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
)

// ErrFileExists: the file exists, and replacing it was not requested.
var ErrFileExists = errors.New("the file exists already")

// Check reads a backup to its end. Errors: those of Reader.
func Check(from io.Reader) (*Reader, error) {
	r, err := NewReader(from)
	for err == nil {
		_, err = r.Next()
	}
	if !errors.Is(err, io.EOF) {
		return nil, err
	}
	return r, nil
}

// WriteFile lets fill write a backup into a temporary file with mode 0600 in the same
// directory, reads it back, and only then renames it to path. So the file at path is
// always complete and survives a power cut. An existing file is kept unless replace is
// set. A passphrase encrypts the file.
//
// Errors: ErrFileExists, those of Verify and of fill. They leave path unchanged, unlike
// localfile.ErrNotDurable, after which meta and size are valid, and localfile.ErrIncomplete.
func WriteFile(path string, replace bool, passphrase string, fill func(io.Writer) error) (meta Meta, size int64, err error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return Meta{}, 0, fmt.Errorf("%s is a directory: name a file in it", path)
	}
	if _, err := os.Lstat(path); err == nil && !replace {
		return Meta{}, 0, fmt.Errorf("%s: %w", path, ErrFileExists)
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return Meta{}, 0, fmt.Errorf("%s is not a regular file, and is not replaced", path)
	}
	removeAbandoned(filepath.Dir(path))
	f, err := localfile.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*.tmp") // exclusive, 0600, random
	if err != nil {
		return Meta{}, 0, err
	}
	defer func() { _ = os.Remove(f.Name()) }() // after a success it has been renamed
	defer func() { _ = f.Close() }()
	if err := Encrypt(f, passphrase, fill); err != nil {
		return Meta{}, 0, err
	}
	if size, err = f.Seek(0, io.SeekCurrent); err != nil {
		return Meta{}, 0, err
	}
	if meta, err = readBack(f, passphrase); err != nil {
		return Meta{}, 0, err
	}
	return meta, size, publish(f.Name(), path, replace)
}

// abandonedAfter is much longer than a running save leaves its file unmodified.
const abandonedAfter = time.Hour

var temporaryName = regexp.MustCompile(`^\..+\.\d+\.tmp$`)

// removeAbandoned removes the temporary files of killed saves, whatever their targets were, because scripts put
// the date into a backup's name. It ignores errors, which must not prevent a backup.
func removeAbandoned(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if !e.Type().IsRegular() || !temporaryName.MatchString(e.Name()) {
			continue
		}
		path := filepath.Join(dir, e.Name())
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > abandonedAfter && hasHeader(path) {
			_ = os.Remove(path)
		}
	}
}

// ownHeader matches the start of a backup. The cost tells an encrypted backup from other programs' age files.
var ownHeader = regexp.MustCompile(fmt.Sprintf(`^(%s|%sv1\n-> scrypt \S+ %d\n)`, header, agePrefix, scryptCost))

// hasHeader reports whether the file begins like a backup.
func hasHeader(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	start, _ := bufio.NewReader(f).Peek(128) // a short file is there in full
	return ownHeader.Match(start)
}

// readBack flushes the file to the disk and checks its content.
func readBack(f *os.File, passphrase string) (Meta, error) {
	if err := machine.Sync(f); err != nil {
		return Meta{}, err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return Meta{}, err
	}
	plain, err := Decrypt(f, passphrase)
	if err != nil {
		return Meta{}, err
	}
	meta, _, err := Verify(plain)
	if err != nil {
		return Meta{}, err
	}
	return meta, f.Close()
}

// publish renames the file. If no file may be replaced it makes a link, which fails if
// another process has just created the file.
func publish(from, to string, replace bool) error {
	name := os.Link
	if replace {
		name = localfile.Rename
	}
	err := name(from, to)
	if errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s: %w", to, ErrFileExists)
	}
	if err != nil && !replace { // a file system without links
		err = localfile.Rename(from, to)
	}
	if errors.Is(err, syscall.EBUSY) { // mounted by itself
		return overwrite(from, to)
	}
	if err != nil {
		return err
	}
	return localfile.SyncName(to)
}

func overwrite(from, to string) error {
	f, err := os.Open(from)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := extend(to, f); err != nil {
		return err
	}
	err = localfile.Overwrite(to, f)
	if err != nil && !errors.Is(err, localfile.ErrNotDurable) {
		return localfile.Incomplete(to, err) // extend may have changed the file
	}
	return err
}

// extend makes the file at path as long as the one that will overwrite it. If the disk is too
// full for that, the file keeps its content.
func extend(path string, like *os.File) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, io.NewSectionReader(like, size, math.MaxInt64-size))
	if err = errors.Join(err, machine.Sync(f)); err != nil && f.Truncate(size) != nil {
		return localfile.Incomplete(path, err)
	}
	return err
}
