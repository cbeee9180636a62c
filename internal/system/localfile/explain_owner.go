package localfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"jeton/internal/text/shell"
)

// ExplainOwner adds the cause and the remedy to an error about a path that belongs to a different user.
// It returns other errors unchanged. dirs are the node's own directories.
func ExplainOwner(err error, dirs ...string) error {
	if cause, remedy := WrongOwner(err, dirs...); cause != "" {
		return fmt.Errorf("%w%s; start the node as its usual user, or %s", err, cause, remedy)
	}
	return err
}

// WrongOwner returns the two parts that ExplainOwner adds, or empty strings.
func WrongOwner(err error, dirs ...string) (cause, remedy string) {
	denied, ok := errors.AsType[*fs.PathError](err)
	if !ok || !errors.Is(denied, fs.ErrPermission) {
		return "", ""
	}
	path, _ := filepath.Abs(denied.Path) // it fails only without a working directory
	info, err := os.Stat(path)
	for ; err != nil; info, err = os.Stat(path) { // find the directory that hides the file
		if path == filepath.Dir(path) {
			return "", ""
		}
		path = filepath.Dir(path)
	}
	owner, self := OwnerAndSelf(info)
	if owner == self {
		return "", ""
	}
	cause = fmt.Sprintf(" (%s belongs to %s, but the node runs as %s)", path, owner, self)
	for _, dir := range dirs { // never advise a chown of a shared directory, such as /var/lib
		dir, _ = filepath.Abs(dir)
		if below, err := filepath.Rel(dir, path); err == nil && filepath.IsLocal(below) {
			// With the slash, chown follows a directory that is a link.
			return cause, "run `" + shell.Command("chown -R", self, dir+"/") + "` as root on its machine"
		}
	}
	return cause, "give " + self + " access to " + path
}
