//go:build unix

package raftstore

import (
	"bytes"
	"os"
	"sync"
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

func TestDamageUnderLoadLeavesNoCallWaiting(t *testing.T) {
	t.Parallel()
	for name, damage := range metaDamage {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for range 20 {
				s, file := openToDamage(t)
				read := func() error { return s.file.GetLog(1, new(raft.Log)) }
				write := func() error { return s.SetOwner("node-1") }
				var begun, ended sync.WaitGroup
				for _, call := range []func() error{read, read, write} {
					begun.Add(1)
					ended.Go(func() {
						err := call()
						begun.Done()
						for !integrity.IsDamage(err) && t.Context().Err() == nil {
							err = call()
						}
					})
				}
				begun.Wait()
				must(t, damage(file))
				mustReturn(t, "a read or a write", ended.Wait)
				mustReturn(t, "Close", func() { _ = s.Close() })
			}
		})
	}
}

func TestEntriesAreReadDuringAStalledWrite(t *testing.T) {
	t.Parallel()
	// A log of one entry has no page of its own, and the longest log has three levels of pages.
	for _, length := range []uint64{1, 5, 1000} {
		s := openWithChecksums(t, t.TempDir())
		var entries []*raft.Log
		for i := range length {
			entries = append(entries, entryOf(1+i, []int{0, 300, 1500, 9000}[i%4]))
		}
		must(t, s.file.StoreLogs(entries))
		s.file.mu.Lock() // as a write does
		t.Cleanup(s.file.mu.Unlock)
		for _, want := range entries {
			var got raft.Log
			var err error
			mustReturn(t, "a read", func() { err = s.file.GetLog(want.Index, &got) })
			if err != nil || !bytes.Equal(got.Data, want.Data) || got.Extensions != nil {
				t.Fatalf("entry %d of %d was read as %+v, %v", want.Index, length, got, err)
			}
		}
	}
}
