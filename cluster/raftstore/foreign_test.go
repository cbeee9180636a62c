package raftstore

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/bbolt"

	"jeton/internal/testing/testkit"
)

func TestAnOperatorsCopiesOfASnapshotAreLeftAlone(t *testing.T) {
	t.Parallel()
	dir, snapshot := withSnapshot(t)
	copies := []string{snapshot + ".bak", snapshot + "-old", snapshot + ".bak.tmp", filepath.Join(dir, snapshotsDir, "keep")}
	for _, name := range copies {
		must(t, os.CopyFS(name, os.DirFS(snapshot)))
	}
	s := openDisk(t, dir)
	if gone, err := s.Verify(t.Context(), 0); s.Pruned() != nil || gone != nil || err != nil {
		t.Errorf("the copies count as damage: %v, %v, %v", s.Pruned(), gone, err)
	}
	for _, want := range [][]uint64{{11, 10}, {12, 11}} {
		takeSnapshot(t, s.Snapshots, want[0], 1)
		listed, err := s.Snapshots.List()
		must(t, err)
		var ends []uint64
		for _, meta := range listed {
			ends = append(ends, meta.Index)
		}
		if !slices.Equal(ends, want) {
			t.Errorf("the snapshots end at %v, want %v", ends, want)
		}
	}
	must(t, s.DropOlderSnapshots())
	for _, name := range copies {
		testkit.ReadFile(t, filepath.Join(name, stateFile))
	}
}

// withPageSize returns a stopped store with the entries 1 to 20, and the content of its log.
func withPageSize(t *testing.T, size int) (dir string, log []byte) {
	dir = t.TempDir()
	db, err := bbolt.Open(filepath.Join(dir, logFile), 0o600, &bbolt.Options{PageSize: size})
	must(t, err)
	must(t, db.Close())
	withBuckets, _, err := openLog(filepath.Join(dir, logFile), 0)
	must(t, err)
	must(t, withBuckets.Close())
	s := openWithChecksums(t, dir)
	appendEach(t, s, 1, 20)
	must(t, s.Close())
	return dir, []byte(testkit.ReadFile(t, filepath.Join(dir, logFile)))
}

func TestALogOfAnyPageSizeKeepsItsEntriesWithoutAMetaPageOrItsRoot(t *testing.T) {
	t.Parallel()
	const rootField = 32 // of a meta page
	for _, size := range []int{4 << 10, 16 << 10, 64 << 10} {
		dir, intact := withPageSize(t, size)
		for _, page := range []uint64{0, 1, binary.NativeEndian.Uint64(intact[rootField:]), binary.NativeEndian.Uint64(intact[size+rootField:])} {
			log := slices.Clone(intact)
			clear(log[int(page)*size:][:size])
			testkit.WriteFile(t, filepath.Join(dir, logFile), string(log))
			if entries, _, loss := contentOf(t, dir); len(entries) < 19 || len(entries) < 20 && loss == nil {
				t.Errorf("without page %d of %d bytes, %d entries are left: %v", page, size, len(entries), loss)
			}
		}
	}
}
