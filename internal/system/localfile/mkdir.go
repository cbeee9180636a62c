package localfile

import (
	"os"
	"path/filepath"
	"strings"
)

// MkdirPrivate creates the directory, if necessary, and sets its mode to 0700: for files that
// only this program uses. If it returns nil, the directory survives a power cut. It removes
// the temporary files of killed Writes.
func MkdirPrivate(path string) error {
	if err := makePrivate(path); err != nil {
		return err
	}
	if err := removeTemporary(path, "."); err != nil {
		return err
	}
	return syncDir(filepath.Dir(filepath.Clean(path)))
}

// removeTemporary removes the temporary files of killed writes.
func removeTemporary(dir, prefix string) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, f := range files {
		if strings.HasPrefix(f.Name(), prefix) && strings.HasSuffix(f.Name(), ".tmp") {
			if err := os.Remove(filepath.Join(dir, f.Name())); err != nil {
				return err
			}
		}
	}
	return nil
}
