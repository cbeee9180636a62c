package raftstore

import (
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"

	"jeton/internal/testing/testkit"
)

func TestAChildProcessDoesNotKeepTheLogLocked(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, logFile)
	must(t, makeLog(path))
	synctest.Test(t, func(t *testing.T) { // a wait for the lock takes no time
		unlock, err := lockForReading(path)
		must(t, err)
		testkit.Inherit(t, path)
		unlock()

		for range 2 {
			s, err := Open(dir, hclog.NewNullLogger())
			must(t, err)
			testkit.Inherit(t, path)
			must(t, s.Close())
		}
	})
}
