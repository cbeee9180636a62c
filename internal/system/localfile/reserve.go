package localfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"jeton/internal/system/machine"
)

// reservedSize is more than a secret needs.
const reservedSize = 4 << 10

// Reserved is a file that is ready for a secret that does not exist yet. What can fail has mostly
// been done, so that a secret that is shown only once is not created in vain.
type Reserved struct {
	temporary *os.File
	target    string
	keep      bool // the temporary file was renamed, or is the only one with the secret
}

// Reserve prepares to replace the file, or to create it with mode 0600. An existing file keeps its access rights as
// with WriteLike, so that its program can still read it, and a symbolic link stays. But a file that everybody can
// read gets mode 0600 unless it already has a secret, because that mode is only the default of most programs.
// Unlike Write, Reserve never writes in place. The caller must call Release.
func Reserve(path string, hasSecret bool) (*Reserved, error) {
	existing, err := os.Stat(path)
	switch {
	case err == nil && existing.IsDir():
		return nil, errors.New("it is a directory: name a file in it")
	case err == nil && !existing.Mode().IsRegular():
		return nil, errors.New("it is not a regular file")
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return nil, cause(err)
	case path == "" || os.IsPathSeparator(path[len(path)-1]):
		return nil, errors.New("it does not name a file")
	}
	target, err := resolve(path)
	if err != nil {
		return nil, cause(err)
	}
	// Not .tmp, which other writers remove as leftovers.
	f, err := CreateTemp(filepath.Dir(target), "."+filepath.Base(target)+".*.new") // exclusive, 0600, random
	if err != nil {
		return nil, fmt.Errorf("no file can be created in %s: %w", filepath.Dir(target), cause(err))
	}
	r := &Reserved{temporary: f, target: target}
	if _, err = f.Write(make([]byte, reservedSize)); err == nil && existing != nil {
		err = r.keepRights(existing, hasSecret)
	}
	if err != nil {
		r.Release()
		return nil, cause(err)
	}
	return r, nil
}

func (r *Reserved) keepRights(existing fs.FileInfo, hasSecret bool) error {
	if err := checkPinned(r.target, r.temporary.Name()+".tmp"); err != nil {
		return err
	}
	if hasSecret || existing.Mode()&0o004 == 0 {
		return makeLike(r.temporary, r.target)
	}
	if err := keepOwner(r.temporary, existing); err != nil {
		return err
	}
	return setRights(r.temporary, r.target, 0o600)
}

// cause returns the error without the name of a file, which may be a temporary one.
func cause(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err
	}
	return err
}

// Commit replaces the file in one step. After an error, savedIn names the file that has the data, or
// is "" if none has. The target is unchanged unless the error is ErrNotDurable.
func (r *Reserved) Commit(data []byte) (savedIn string, err error) {
	f := r.temporary
	_, err = f.WriteAt(data, 0)
	if err = errors.Join(err, f.Truncate(int64(len(data))), machine.Sync(f), f.Close()); err != nil {
		return "", cause(err)
	}
	r.keep = true
	// A renewal in progress must not overwrite the data. Without the lock, saving it still matters more.
	if unlock, err := Lock(r.target); err == nil {
		defer unlock()
	}
	if err := Rename(f.Name(), r.target); err != nil {
		return f.Name(), errors.Unwrap(err) // the cause of the *os.LinkError
	}
	return r.target, SyncName(r.target)
}

// Release removes what Reserve has created, unless Commit has put the data there.
func (r *Reserved) Release() {
	if !r.keep {
		_ = r.temporary.Close()
		_ = os.Remove(r.temporary.Name())
	}
}
