package localfile

import (
	"errors"
	"fmt"
	"time"
)

const (
	lockWait  = 10 * time.Second
	lockRetry = 10 * time.Millisecond
)

// ErrLocked says that another program holds the lock for longer than an edit takes.
var ErrLocked = errors.New("is being edited by another program: wait for it or end it, then retry")

// Lock locks the file at path for editing until unlock is called or the process ends. Other
// callers of Lock, in this process and in others, wait up to 10 s and then get ErrLocked. The
// lock is advisory: it does not prevent reading or replacing the file without it.
//
// On Unix it locks the directory, so one lock covers all files of a directory, no lock file
// is left behind, and read-only directories can be locked too. On Windows it uses a file
// NAME.lock that vanishes with its holder. If the file system has no such locks (NFS has none
// for directories), Lock returns errors.ErrUnsupported, and editors may continue without one.
func Lock(path string) (unlock func(), err error) {
	target, err := resolve(path)
	if err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(lockWait); ; time.Sleep(lockRetry) {
		unlock, err := tryLock(target)
		switch {
		case err == nil:
			return unlock, nil
		case !errors.Is(err, ErrLocked):
			return nil, fmt.Errorf("locking %s: %w", target, err)
		case time.Now().After(deadline):
			return nil, fmt.Errorf("%s %w", target, ErrLocked)
		}
	}
}

// LockForEdit is Lock for commands that people run. If the file system has no locks, it
// returns a warning and the command continues.
func LockForEdit(path string) (unlock func(), warnings []string, err error) {
	unlock, err = Lock(path)
	if errors.Is(err, errors.ErrUnsupported) {
		warning := fmt.Sprintf("The file system of [%s] does not support locks: make sure that nobody else edits the file now", path)
		return func() {}, []string{warning}, nil
	}
	return unlock, nil, err
}
