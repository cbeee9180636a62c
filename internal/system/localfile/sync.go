package localfile

import (
	"errors"
	"fmt"
	"path/filepath"
)

// A write that returns any other error has left the file unchanged.
var (
	// ErrNotDurable means that the write has taken effect, and only a sync has failed. The caller must not report
	// that nothing was written. It must also not take a step that relies on the file after a power cut.
	ErrNotDurable = errors.New("was written, but may not survive a power cut")
	// ErrIncomplete means that a change has failed halfway, so that previous and new content may be mixed.
	ErrIncomplete = errors.New("may be incomplete")
)

// SyncName makes the name of a file that was just renamed or linked survive a power cut. Its error is ErrNotDurable.
func SyncName(path string) error { return notDurable(path, syncDir(filepath.Dir(path))) }

func notDurable(path string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %w: %w", path, ErrNotDurable, err)
}

// Incomplete returns an ErrIncomplete for the file or directory, with err as its cause.
func Incomplete(path string, err error) error {
	if errors.Is(err, ErrIncomplete) {
		return err
	}
	return fmt.Errorf("the change of %s %w: %w; correct that, and check its content", path, ErrIncomplete, err)
}

// SyncDir makes created, renamed and removed files of a directory survive a power cut, if the
// system supports it.
func SyncDir(dir string) error { return syncDir(dir) }
