package raftstore

import (
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"jeton/internal/testing/disktest"
)

func TestAStoreOpensOnAFullDiskAndBeyondItsQuota(t *testing.T) {
	for _, full := range []unix.Errno{unix.ENOSPC, unix.EDQUOT} {
		dir := t.TempDir()
		written := openDisk(t, dir)
		appendEach(t, written, 1, 1)
		must(t, written.Close())
		refuseNewFiles := func(c disktest.Call) unix.Errno {
			if c.Op == disktest.Open && filepath.Base(c.Path) == "permTest" { // the only file that a start creates
				return full
			}
			return 0
		}
		disktest.InterceptCall(t, dir, refuseNewFiles, func() {
			s, err := Open(dir, hclog.NewNullLogger())
			must(t, err)
			must(t, s.Close())
		})
	}
}
