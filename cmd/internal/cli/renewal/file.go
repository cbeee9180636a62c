package renewal

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"jeton/cmd/internal/cli"
	"jeton/internal/system/localfile"
	"jeton/model/token"
)

var errCannotReplace = errors.New("cannot be replaced")

// file is a token file as it was read.
type file struct {
	path         string
	nextPath     string // has the next value during a renewal
	previousPath string // has the previous value until it expires
	data         []byte
	text         string // of the token in data
	current      token.Bearer
}

func readFile(path string) (*file, error) {
	data, err := localfile.Read(path)
	if err != nil {
		return nil, err
	}
	text, err := localfile.Token(data)
	if err = cmp.Or(err, cli.CheckNotEnrollment(text)); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	current, ok := token.ParseBearer(text)
	if !ok {
		return nil, fmt.Errorf("%s does not contain a service token: write one with 'jeton token create --renewable --output-file'", path)
	}
	target, err := filepath.EvalSymlinks(path) // all links to a file must share its next and previous values
	beside := filepath.Join(filepath.Dir(target), "."+filepath.Base(target))
	return &file{path, beside + ".next", beside + ".previous", data, text, current}, err
}

func (f *file) cannotReplace(err error) error {
	return fmt.Errorf("%s %w, so its token is not renewed: %w", f.path, errCannotReplace, err)
}

// CheckFile returns an error if Renew will be unable to replace the file once its token is due.
func CheckFile(path string) error {
	unlock, _, err := localfile.LockForEdit(path)
	if err == nil {
		defer unlock()
		err = localfile.CheckReplaceable(path)
	}
	if err == nil || errors.Is(err, localfile.ErrLocked) { // the other program will finish
		return nil
	}
	return (&file{path: path}).cannotReplace(err)
}

// interrupted reports whether a renewal was begun and not finished.
func (f *file) interrupted() bool {
	_, err := os.Lstat(f.nextPath)
	return err == nil
}

// heading ties a saved value to the one that it replaces. After a rotation, a value from before it
// must not come back, because it may be the reason for the rotation.
func (f *file) heading() string {
	return "# The next value of a token, which replaces " + fingerprint(f.current) + ".\n"
}

// fingerprint identifies a value without revealing it.
func fingerprint(value token.Bearer) string {
	sum := sha256.Sum256([]byte(value.Encode()))
	return fmt.Sprintf("%x", sum[:8])
}

// next returns the value that an earlier attempt has saved, or else a new one. It removes a saved
// value that belongs to a different token.
func (f *file) next() (next token.Bearer, saved bool, err error) {
	data, err := localfile.ReadOrAbsent(f.nextPath)
	if text, belongs := strings.CutPrefix(string(data), f.heading()); belongs {
		next, saved = token.ParseBearer(strings.TrimSpace(text))
	}
	if saved {
		return next, true, nil
	}
	if data != nil {
		// If the sync has failed after the last renewal, this is the only durable copy of the present value.
		if err = localfile.SyncDir(filepath.Dir(f.nextPath)); err == nil {
			err = os.Remove(f.nextPath)
		}
	}
	next = f.current
	next.Secret = token.NewSecret()
	return next, false, err
}

// prepare saves the next value, and the present one with its expiry. It also replaces the file with its own
// content, because nothing else shows that this will work: the file may be immutable or a mount point.
func (f *file) prepare(next token.Bearer, expires int64) error {
	if err := f.write(f.data); err != nil {
		return err
	}
	if err := f.savePrevious(expires, next); err != nil {
		return err
	}
	return localfile.WriteLike(f.nextPath, f.path, []byte(f.heading()+next.Encode()+"\n"))
}

// replace puts the next value into the file. Comments and line endings stay, except in UTF-16.
func (f *file) replace(next token.Bearer) error {
	data := []byte(next.Encode() + "\n")
	if bytes.Contains(f.data, []byte(f.text)) {
		data = bytes.ReplaceAll(f.data, []byte(f.text), []byte(next.Encode()))
	}
	if err := f.write(data); err != nil {
		return err
	}
	_ = os.Remove(f.nextPath) // the next attempt tries again
	return nil
}

// write does not overwrite a value that a person has delivered meanwhile, without the lock.
func (f *file) write(data []byte) error {
	now, err := localfile.Read(f.path)
	if err != nil {
		return err
	}
	if !bytes.Equal(now, f.data) {
		return fmt.Errorf("another program has just changed %s", f.path)
	}
	return localfile.WriteLike(f.path, f.path, data)
}
