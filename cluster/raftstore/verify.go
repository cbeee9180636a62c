package raftstore

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"

	"jeton/internal/integrity"
)

// Broken returns the damage after which the store takes no further write, or nil. It does not read the disk.
func (s *Store) Broken() *integrity.Damage {
	if s.file == nil {
		return nil
	}
	return s.file.broken.Load()
}

// NeedsVerifying reports whether a read has met damage since Verify last succeeded.
func (s *Store) NeedsVerifying() bool { return s.file != nil && s.file.noticed.Load() != nil }

// Pruned returns the damage that Open has removed without losing anything, or nil.
func (s *Store) Pruned() *integrity.Damage { return s.pruned }

// Verify reads the log and the newest snapshot of a running node, at a rate in bytes per second; 0 is no limit. It
// deletes damaged data that the store no longer needs, and returns the damage that is gone. The error is an
// *integrity.Damage if the store needs the data: unless the store is Broken, a newer snapshot cures that.
func (s *Store) Verify(ctx context.Context, rate int) (gone *integrity.Damage, err error) {
	if s.file == nil {
		return nil, nil
	}
	if gone, err = s.verify(ctx, rate); err != nil {
		return nil, err
	}
	if err := s.file.verifyJournal(); err != nil {
		return nil, err
	}
	// A regular snapshot or compaction may have removed what a read has met.
	return cmp.Or(s.file.noticed.Swap(nil), gone), nil
}

const unlockedScans = 2

func (s *Store) verify(ctx context.Context, rate int) (pruned *integrity.Damage, err error) {
	// Without the locks, a concurrent write can look like damage, so such a scan proves only that there is none.
	// A scan with the locks stops all writes, and is the last resort.
	for range unlockedScans {
		if found, err := s.rescan(integrity.NewPacer(ctx, rate), func() {}); err != nil || found.loss() == nil && found.flaw() == nil {
			return nil, err
		}
	}
	s.files.changing.Lock()
	defer s.files.changing.Unlock()
	unlock := func() {}
	found, err := s.rescan(io.Discard, func() { s.file.mu.Lock(); unlock = s.file.mu.Unlock })
	unlock()
	switch {
	case err != nil:
		return nil, err
	case found.broken != nil:
		return nil, s.file.fail(found.broken)
	case found.loss() != nil:
		return nil, found.loss()
	}
	return found.flaw(), found.prune(s.Log)
}

// rescan scans the open store. It calls beforeLog once it has read the snapshots.
func (s *Store) rescan(pace io.Writer, beforeLog func()) (*scan, error) {
	l := s.file
	if err := l.use(l.checkName); err != nil {
		return nil, err
	}
	found := &scan{dir: filepath.Dir(l.path), required: l.required.Load(), inUse: s.SnapshotEnd(), uncached: true}
	if err := found.readSnapshots(pace); err != nil {
		return nil, err
	}
	beforeLog()
	found.end.Index = l.lastInBolt()
	return found, found.readLog(l.file, pace)
}

// forgetCached drops the snapshots in dir from the page cache.
func forgetCached(dir string) {
	snapshots, _ := snapshotsByName(dir) // the scan meets the same error
	for _, snapshot := range snapshots {
		for _, name := range []string{metaFile, stateFile} {
			if file, err := os.Open(filepath.Join(snapshot.dir, name)); err == nil {
				dropFromCache(file)
				_ = file.Close()
			}
		}
	}
}
