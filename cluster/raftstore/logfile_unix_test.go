//go:build unix

package raftstore

import (
	"os"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"jeton/internal/integrity"
)

// metaDamage lists changes to an open log that make bbolt panic while it holds its locks.
var metaDamage = map[string]func(*os.File) error{
	"truncated": func(file *os.File) error { return file.Truncate(0) },
	"overwritten": func(file *os.File) error {
		_, err := file.WriteAt(make([]byte, 2*os.Getpagesize()), 0)
		return err
	},
}

// openToDamage returns a store with three entries, and its log opened for writing. Unlike openDisk, it leaves Close
// to the test, because Close may hang.
func openToDamage(t *testing.T) (*Store, *os.File) {
	t.Helper()
	s, err := Open(t.TempDir(), nil)
	must(t, err)
	appendEach(t, s, 1, 3)
	file, err := os.OpenFile(s.file.path, os.O_WRONLY, 0)
	must(t, err)
	t.Cleanup(func() { _ = file.Close() })
	return s, file
}

// mustReturn uses real time, because a goroutine that waits for a mutex stops the virtual clock.
func mustReturn(t *testing.T, what string, call func()) {
	t.Helper()
	done := make(chan struct{})
	go func() {
		defer close(done)
		call()
	}()
	select {
	case <-done:
	case <-time.After(30 * time.Second):
		t.Fatalf("%s did not return", what)
	}
}

func TestCloseUnlocksTheLogAfterAPanic(t *testing.T) {
	t.Parallel()
	for name, damage := range metaDamage {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, file := openToDamage(t)
			intact, err := os.ReadFile(file.Name())
			must(t, err)
			must(t, damage(file))
			if err := s.file.GetLog(1, new(raft.Log)); !integrity.IsDamage(err) {
				t.Fatalf("the read returned %v", err)
			}
			mustReturn(t, "Stats", func() { s.Stats() })
			mustReturn(t, "Close", func() { err = s.Close() })
			must(t, err)

			_, err = file.WriteAt(intact, 0) // into the same inode, which has the lock
			must(t, err)
			reopened, _, err := openLog(file.Name(), 0)
			must(t, err)
			must(t, reopened.Close())
		})
	}
}
