package localfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"jeton/client/busyfile"
	"jeton/internal/system/machine"
)

var (
	errRights     = errors.New("its ACL or its security label cannot be kept")
	errMountPoint = errors.New("it is a mount point: mount its directory instead")
)

// ErrGroup means that this process cannot give a new file the group of the file that it would replace.
var ErrGroup = errors.New("its group or its mode would change: make the file's owner a member of that group")

// Write replaces or creates the file with mode 0600: for files that only this program uses,
// such as those in path.data. If it returns nil, the new content survives a power cut.
// After ErrNotDurable the file has the new content too. If path is a symbolic
// link, Write replaces its target and keeps the link. The directory must exist.
//
// A file that cannot be replaced is overwritten: see Overwrite.
func Write(path string, data []byte) error {
	_, err := replace(path, data, true, func(*os.File, string) error { return nil })
	return err
}

// WriteShared is Write for files that another user reads too, such as those in the config
// directory: the server must be able to read what a tool run by root writes.
//
// An existing file keeps owner, group and mode. On Linux it also keeps its ACL and its security
// label, and is overwritten if they cannot be copied. A new one gets the owner and group of its
// directory if this process may do that (root), else only the group. Its mode is 0600 if it
// then belongs to the directory's owner, else 0640. Packages create config directories that
// belong to root and the server's group; there, the mode is 0640.
//
// The warnings are sentences that say which access rights could not be kept.
func WriteShared(path string, data []byte) (warnings []string, err error) {
	replaced, err := replace(path, data, true, func(f *os.File, target string) error {
		var err error
		warnings, err = share(f, target)
		return err
	})
	if !replaced { // then it is the same file, with the same access
		return nil, err
	}
	removeLeftovers(path)
	return warnings, err
}

// WriteLike replaces or creates the file with the owner, mode, ACL and label of the model, which may be the
// file itself, and with its group if the mode depends on that. Unlike WriteShared, it fails if that is
// impossible, and never writes in place.
func WriteLike(path, model string, data []byte) error {
	_, err := replace(path, data, false, func(f *os.File, _ string) error { return makeLike(f, model) })
	if err == nil {
		removeLeftovers(path)
	}
	return err
}

func makeLike(f *os.File, model string) error {
	want, err := os.Stat(model)
	if err != nil {
		return err
	}
	if err := keepOwner(f, want); err != nil {
		return err
	}
	if _, err := share(f, model); err != nil {
		return err
	}
	got, err := f.Stat()
	if err == nil && modeOf(f.Name(), got) != modeOf(model, want) {
		err = ErrGroup
	}
	return err
}

// removeLeftovers removes the temporary files of writes that were killed. The next write tries again.
func removeLeftovers(path string) {
	if target, err := resolve(path); err == nil {
		_ = removeTemporary(filepath.Dir(target), "."+filepath.Base(target)+".")
	}
}

// replace writes a temporary file next to the target, calls prepare to set its access rights,
// and renames it over the target. replaced is false if it overwrote the target instead, which
// it does only with orInPlace.
func replace(path string, data []byte, orInPlace bool, prepare func(f *os.File, target string) error) (replaced bool, err error) {
	target, err := resolve(path)
	if err != nil {
		return false, err
	}
	dir, name := filepath.Dir(target), filepath.Base(target)
	f, err := CreateTemp(dir, "."+name+".*.tmp") // exclusive, 0600, random
	if err != nil && orInPlace {
		return false, overwriteUnlessNew(target, data, err)
	}
	if err != nil {
		return false, cannotCreateIn(dir, err)
	}
	defer func() {
		if !replaced {
			_ = f.Close()
			_ = os.Remove(f.Name())
		}
	}()
	if _, err := f.Write(data); err != nil {
		return false, err
	}
	if err := prepare(f, target); errors.Is(err, errRights) && orInPlace {
		return false, Overwrite(target, bytes.NewReader(data))
	} else if err != nil {
		return false, err
	}
	if err := machine.Sync(f); err != nil {
		return false, err
	}
	if err := f.Close(); err != nil {
		return false, err
	}
	err = Rename(f.Name(), target)
	if errors.Is(err, syscall.EBUSY) { // the file itself is a mount point
		if !orInPlace {
			return false, errMountPoint
		}
		return false, Overwrite(target, bytes.NewReader(data))
	}
	if err != nil {
		return false, err
	}
	return true, SyncName(target)
}

// Rename is os.Rename for a file that other programs read. On Windows, it waits briefly for them to close
// the file. After an error, both files are unchanged.
func Rename(from, to string) error {
	err := busyfile.Retry(busyfile.Timeout, func() error { return os.Rename(from, to) })
	if link, ok := errors.AsType[*os.LinkError](err); ok && busyfile.MayBeBusy(err) {
		link.Err = fmt.Errorf("%w (if another program has the file open, close it there; otherwise check the file's permissions and its read-only attribute)", link.Err)
	}
	return err
}

func cannotCreateIn(dir string, err error) error {
	return fmt.Errorf("no file can be created in %s: %w; move it to a directory that this process can write to", dir, cause(err))
}

// CheckReplaceable returns the error that WriteLike would return for replacing the file. It leaves the
// file alone, because other programs may reload when it changes.
func CheckReplaceable(path string) error {
	target, err := resolve(path)
	if err != nil {
		return err
	}
	f, err := CreateTemp(filepath.Dir(target), "."+filepath.Base(target)+".*.tmp")
	if err != nil {
		return cannotCreateIn(filepath.Dir(target), err)
	}
	defer func() { _, _ = f.Close(), os.Remove(f.Name()) }()
	if err := checkPinned(target, f.Name()+".tmp"); err != nil {
		return err
	}
	return makeLike(f, target)
}

// CheckWritable returns an error if Write could neither replace nor overwrite the file.
func CheckWritable(path string) error {
	target, err := resolve(path)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(target, os.O_WRONLY, 0)
	if err == nil {
		return f.Close()
	}
	if errors.Is(err, syscall.EROFS) {
		return err
	}
	if f, err = CreateTemp(filepath.Dir(target), "."+filepath.Base(target)+".*.tmp"); err == nil {
		return errors.Join(f.Close(), os.Remove(f.Name()))
	}
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		e.Path = target // not the temporary name
	}
	return err
}

// overwriteUnlessNew overwrites an existing target if err says that no file can be created
// next to it. Otherwise it returns err.
func overwriteUnlessNew(target string, data []byte, err error) error {
	_, missing := os.Stat(target)
	if missing == nil && (errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS)) {
		return Overwrite(target, bytes.NewReader(data))
	}
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		e.Path = target // not the temporary name
	}
	return err
}

// Overwrite writes an existing file in place. It is for files that cannot be replaced,
// because they are mount points, as in containers, or because their directory is read-only.
//
// The file is truncated last, so a process that is killed halfway leaves surplus lines and
// loses none. After a power cut the file may mix both versions; if the directory is
// writable, `.NAME.*.tmp` then has the new one. Unlike a replacement, it can return ErrIncomplete.
func Overwrite(path string, from io.Reader) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	n, err := io.Copy(f, from)
	if err != nil && n == 0 {
		return errors.Join(err, f.Close())
	}
	if size, _ := f.Seek(0, io.SeekEnd); err == nil && size != n { // a needless truncation could only fail
		err = f.Truncate(n)
	}
	unsynced := errors.Join(machine.Sync(f), f.Close())
	if err != nil {
		return Incomplete(path, err)
	}
	return notDurable(path, unsynced)
}

// IsFull reports whether a write has failed on a full disk, or has exceeded a quota. It compares texts, because Raft
// and bbolt do not wrap all errors.
func IsFull(err error) bool {
	return err != nil && (strings.Contains(err.Error(), machine.ENOSPC.Error()) || strings.Contains(err.Error(), machine.EDQUOT.Error()))
}
