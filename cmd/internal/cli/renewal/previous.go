package renewal

import (
	"fmt"
	"os"
	"strings"
	"time"

	"jeton/internal/system/localfile"
	"jeton/model/token"
)

// previousValue is the value that a renewal has replaced. It is only ever used to repeat that renewal.
type previousValue struct {
	value   token.Bearer
	expires time.Time
	// successor is the fingerprint of the value that replaced it. Any other value in the file came from
	// a person, and a value from before that rotation must not vouch for it.
	successor string
}

const previousHeading = "# The previous value of a token, its expiry, and a fingerprint of the value that replaces it.\n"

// savePrevious keeps the file's present value, which expires at that time in Unix milliseconds.
func (f *file) savePrevious(expires int64, next token.Bearer) error {
	data := fmt.Appendf(nil, "%s%s\n%d\n%s\n", previousHeading, f.current.Encode(), expires, fingerprint(next))
	return localfile.WriteLike(f.previousPath, f.path, data)
}

// readPrevious reports false if there is no previous value, or its file is damaged.
func (f *file) readPrevious() (p previousValue, ok bool) {
	data, _ := localfile.Read(f.previousPath)
	var text string
	var expires int64
	if _, err := fmt.Sscan(strings.TrimPrefix(string(data), previousHeading), &text, &expires, &p.successor); err != nil {
		return p, false
	}
	p.expires = time.UnixMilli(expires)
	p.value, ok = token.ParseBearer(text)
	return p, ok
}

// predecessor returns the value that was renewed to the file's present one, if it is still kept.
func (f *file) predecessor() (token.Bearer, bool) {
	p, ok := f.readPrevious()
	return p.value, ok && p.successor == fingerprint(f.current)
}

// needsPrevious reports whether the previous value is valid, and belongs to the renewal that made the
// present value or to an unfinished one.
func (f *file) needsPrevious() bool {
	p, ok := f.readPrevious()
	present := fingerprint(f.current)
	return ok && time.Now().Before(p.expires) && (p.successor == present || fingerprint(p.value) == present)
}

// discardPrevious removes a previous value that is of no more use, or whose token a person has rotated.
// A 401 is no reason to, because a new cluster refuses every token until the restore. After an error,
// the next attempt tries again.
func (f *file) discardPrevious(rotated bool) {
	if _, err := os.Lstat(f.previousPath); err != nil || !rotated && f.needsPrevious() {
		return
	}
	unlock, _, err := localfile.LockForEdit(f.path)
	if err != nil {
		return
	}
	defer unlock()
	// Another process may have renewed the token, and saved a newer previous value.
	if now, err := readFile(f.path); err == nil && (rotated && now.text == f.text || !now.needsPrevious()) {
		_ = os.Remove(now.previousPath)
	}
}
