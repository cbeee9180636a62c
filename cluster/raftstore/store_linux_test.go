package raftstore

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"jeton/internal/testing/testkit"
)

func TestAChildProcessDoesNotKeepTheLogLocked(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, logFile)
	written := openDisk(t, dir)
	appendEach(t, written, 1, 1)
	must(t, written.Close())
	synctest.Test(t, func(t *testing.T) { // a wait for the lock takes no time
		found := &scan{dir: dir, keep: func(*raft.Log) { testkit.Inherit(t, path) }}
		must(t, found.readStopped())

		for range 2 {
			s, err := Open(dir, hclog.NewNullLogger())
			must(t, err)
			testkit.Inherit(t, path)
			must(t, s.Close())
		}
	})
}

// SMB's locks are mandatory, so only the descriptor that holds the lock can read the file.
func TestTheLogHasOneDescriptor(t *testing.T) {
	s := openDisk(t, t.TempDir())
	appendEach(t, s, 1, 1)
	descriptors, err := filepath.Glob("/proc/self/fd/*")
	must(t, err)
	count := 0
	for _, path := range descriptors {
		if info, err := os.Stat(path); err == nil && os.SameFile(info, s.file.opened) {
			count++
		}
	}
	if count != 1 {
		t.Errorf("the log is open %d times", count)
	}
}
