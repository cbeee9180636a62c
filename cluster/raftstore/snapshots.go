package raftstore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
)

// syncedSnapshots also syncs the directory of each snapshot. FileSnapshotStore syncs the
// files in it and the directory around it. On some file systems a power failure then
// keeps the snapshot and loses the names of its files, when the log before it is already
// gone.
type syncedSnapshots struct {
	*raft.FileSnapshotStore
	dir string
}

// Create implements raft.SnapshotStore.
func (s syncedSnapshots) Create(version raft.SnapshotVersion, index, term uint64, conf raft.Configuration, confIndex uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.FileSnapshotStore.Create(version, index, term, conf, confIndex, trans)
	if err != nil {
		return nil, err
	}
	return &syncedSink{SnapshotSink: sink, dir: filepath.Join(s.dir, sink.ID()+".tmp")}, nil
}

type syncedSink struct {
	raft.SnapshotSink
	dir      string // until it is closed
	unsynced int    // bytes
}

// syncEvery is how many bytes of a snapshot are synced at a time. While a disk syncs a whole
// snapshot, the log's writes wait.
const syncEvery = 1 << 20

// Write implements raft.SnapshotSink.
func (s *syncedSink) Write(p []byte) (int, error) {
	n, err := s.SnapshotSink.Write(p)
	if s.unsynced += n; err != nil || s.unsynced < syncEvery {
		return n, err
	}
	s.unsynced = 0
	// FileSnapshotSink does not show its file.
	file, err := os.OpenFile(filepath.Join(s.dir, "state.bin"), os.O_WRONLY, 0)
	if err != nil {
		return n, err
	}
	return n, errors.Join(machine.Sync(file), file.Close())
}

// Close implements raft.SnapshotSink.
func (s *syncedSink) Close() error {
	if err := localfile.SyncDir(s.dir); err != nil {
		return errors.Join(err, s.Cancel())
	}
	if err := s.SnapshotSink.Close(); err != nil {
		return errors.Join(err, s.discard())
	}
	return nil
}

// Cancel implements raft.SnapshotSink.
func (s *syncedSink) Cancel() error { return errors.Join(s.SnapshotSink.Cancel(), s.discard()) }

// discard frees the space of an unfinished snapshot. After a failed write, FileSnapshotSink neither closes nor
// deletes its file, so one snapshot that does not fit would keep the disk full.
func (s *syncedSink) discard() error {
	_ = os.Truncate(filepath.Join(s.dir, stateFile), 0) // usually the file is already gone
	return os.RemoveAll(s.dir)
}

// snapshotStore also removes from the log what a snapshot replaces; see dropReplaced.
type snapshotStore struct {
	raft.SnapshotStore
	log raft.LogStore
	end *snapshotEnd
}

// snapshotEnd is the greatest index of a complete snapshot.
type snapshotEnd struct{ index atomic.Uint64 }

// raise records a snapshot. A node's own may be completed after a newer one from the leader.
func (e *snapshotEnd) raise(index uint64) {
	for {
		if old := e.index.Load(); old >= index || e.index.CompareAndSwap(old, index) {
			return
		}
	}
}

// List implements raft.SnapshotStore. It fails if the newest snapshot cannot be read, so that no start takes an older
// snapshot for the newest.
func (s snapshotStore) List() ([]*raft.SnapshotMeta, error) {
	end := s.end.index.Load() // first, because a snapshot may be completed meanwhile
	held, err := s.SnapshotStore.List()
	if err == nil && end > 0 && (len(held) == 0 || held[0].Index < end) {
		return nil, fmt.Errorf("cannot read the snapshot that ends at entry %d", end)
	}
	return held, err
}

// Create implements raft.SnapshotStore.
func (s snapshotStore) Create(version raft.SnapshotVersion, index, term uint64, conf raft.Configuration, confIndex uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, conf, confIndex, trans)
	if err != nil {
		return nil, err
	}
	return &snapshotSink{SnapshotSink: sink, complete: func() error {
		s.end.raise(index)
		return dropReplaced(s.log, index, term)
	}}, nil
}

type snapshotSink struct {
	raft.SnapshotSink
	complete func() error
	ended    bool
}

// Close implements raft.SnapshotSink. Raft closes some sinks twice.
func (s *snapshotSink) Close() error {
	if s.ended {
		return nil
	}
	s.ended = true
	if err := s.SnapshotSink.Close(); err != nil {
		return err
	}
	return s.complete()
}

// Cancel implements raft.SnapshotSink.
func (s *snapshotSink) Cancel() error {
	s.ended = true
	return s.SnapshotSink.Cancel()
}

// dropReplaced removes the entries up to the end of a snapshot, unless the log holds the
// very entry at which the snapshot ends, and so everything that led to it.
//
// After a follower was sent a snapshot, hashicorp/raft v1.7.3 keeps its older entries,
// with a gap up to the end of the snapshot. Some of them may be from an earlier leader
// and never committed. If the follower became leader, it would send them as committed to
// a member that is further behind.
func dropReplaced(log raft.LogStore, index, term uint64) error {
	var end raft.Log
	err := log.GetLog(index, &end)
	if err == nil && end.Term == term {
		return nil
	}
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) && !integrity.IsDamage(err) {
		return fmt.Errorf("read the entry at which a snapshot ends: %w", err)
	}
	first, err := log.FirstIndex()
	if err != nil {
		return err
	}
	last, err := log.LastIndex()
	if err != nil {
		return err
	}
	if last = min(last, index); first == 0 || first > last {
		return nil
	}
	if err := log.DeleteRange(first, last); err != nil {
		return fmt.Errorf("remove the entries that a snapshot has replaced: %w", err)
	}
	return nil
}

// dropOutdated removes the entries after a snapshot if they are of an earlier term than its end,
// and so were never committed. hashicorp/raft v1.7.3 keeps them until a leader sends others, and
// does not expect them to disappear while it runs. A start would take its configuration from them,
// and a recovery would apply them.
func dropOutdated(log raft.LogStore, index, term uint64) error {
	var next raft.Log
	switch err := log.GetLog(index+1, &next); {
	case errors.Is(err, raft.ErrLogNotFound):
		return nil
	case err != nil:
		return fmt.Errorf("read the entry after a snapshot: %w", err)
	case next.Term >= term:
		return nil
	}
	last, err := log.LastIndex()
	if err != nil {
		return err
	}
	return log.DeleteRange(next.Index, last)
}
