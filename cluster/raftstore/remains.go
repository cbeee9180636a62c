package raftstore

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
)

// Remains are what can be trusted of a stopped node's data: an intact snapshot, if there is one, and the entries
// after it up to the first that is damaged or missing.
type Remains struct {
	Damage   *integrity.Damage // nil if the store has lost nothing
	Reached  uint64            // the last index that the node is known to have had
	EmptyLog bool              // as after a recovery, until the node starts

	history
	locked *os.File // the log, or nil
}

// history is a snapshot, or nil, and the entries that follow it.
type history struct {
	snapshot *storedSnapshot
	entries  []*raft.Log
	end      position
}

func historyFrom(snapshot *storedSnapshot, intact map[uint64]*raft.Log) history {
	h := history{snapshot: snapshot, end: position{Term: 1}}
	if snapshot != nil {
		h.end = position{snapshot.meta.Index, snapshot.meta.Term}
	}
	for next := intact[h.end.Index+1]; next != nil && next.Term >= h.end.Term; next = intact[next.Index+1] {
		h.entries, h.end = append(h.entries, next), position{next.Index, next.Term}
	}
	return h
}

// ReadRemains reads the store in dir and the state that FSM.Save wrote to savedDir, and chooses whichever reaches
// further. Either may be missing. id is the node's id, or "" if that is lost. ReadRemains writes nothing, and no
// node can open the store until Close.
func ReadRemains(dir, savedDir, id string) (*Remains, error) {
	saved := &scan{dir: savedDir}
	if err := saved.readSnapshots(io.Discard); err != nil && lossOf(err) == nil {
		return nil, err
	}
	r := new(Remains)
	if file, err := os.Open(filepath.Join(dir, logFile)); err == nil { // the scan reports an error
		if err := lockForReading(file); err != nil {
			return nil, errors.Join(openError(file.Name(), err), file.Close())
		}
		r.locked = file
	}
	found, intact, err := readIntact(dir)
	if err != nil && saved.snapshot == nil {
		r.Close()
		return nil, err
	}
	if saved.snapshot != nil && id != "" && found.belongsToOther(id) {
		found, intact, err = &scan{dir: dir}, nil, integrity.ErrOtherOwner
	}
	found.broken = cmp.Or(err, found.broken)
	r.history, r.Damage, r.EmptyLog = historyFrom(found.snapshot, intact), found.loss(), found.last == 0
	// The saved state is committed, so it also outranks a longer log that ends in an earlier term.
	outdated := saved.snapshot != nil && (r.end.Index < saved.covered() || r.end.Term < saved.snapshot.meta.Term)
	if outdated {
		r.history = historyFrom(saved.snapshot, intact)
	}
	if outdated || r.end.Index < saved.needed() {
		r.Damage = cmp.Or(r.Damage, found.inLog(fmt.Errorf("it is older than the state in %s", savedDir)))
	}
	r.Reached = max(r.end.Index, found.needed(), saved.needed(), found.lastUnmoved())
	return r, nil
}

// readIntact scans a stopped store, and returns the intact entries after its snapshot.
func readIntact(dir string) (*scan, map[uint64]*raft.Log, error) {
	found, intact := &scan{dir: dir}, map[uint64]*raft.Log{}
	found.keep = func(entry *raft.Log) {
		if entry.Index > found.covered() {
			intact[entry.Index] = entry
		}
	}
	return found, intact, found.readStopped()
}

// Close unlocks the store.
func (r *Remains) Close() {
	if r.locked != nil {
		localfile.Unlock(r.locked)
		_ = r.locked.Close()
	}
}

// Read applies the remains to the machine, like Store.Read.
func (r *Remains) Read(m Machine) (Contents, error) { return r.readBy(Store{}).Read(m) }

// Recover replaces the directory to by the store of a new cluster of one node with the id. last is applied as an
// entry at the last index, and is part of the snapshot with which the new cluster begins; the log is then empty.
// It needs room for only one snapshot.
func (r *Remains) Recover(to, id string, m Machine, last []byte, log *slog.Logger) error {
	s, err := r.newStore(to, log)
	if err != nil {
		return err
	}
	return errors.Join(r.readBy(*s).recover(id, &recoveringFSM{machine: m, last: last}, NewQuietLogger(log)), s.Close())
}

// newStore replaces dir by an empty store with the history's last term.
func (h history) newStore(dir string, log *slog.Logger) (*Store, error) {
	if err := cmp.Or(os.RemoveAll(dir), localfile.MkdirPrivate(dir)); err != nil {
		return nil, err
	}
	s, err := Open(dir, NewQuietLogger(log))
	if err != nil {
		return nil, err
	}
	if err := s.Stable.SetUint64([]byte(KeyTerm), h.end.Term); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// readBy returns a store that reads the history, and writes new snapshots to s.
func (h history) readBy(s Store) *Store {
	s.Log, s.Snapshots = raft.NewInmemStore(), onlySnapshot{s.Snapshots, h.snapshot}
	_ = s.Log.StoreLogs(h.entries) // memory does not fail
	return &s
}

// onlySnapshot offers one snapshot, or none, in place of those of its SnapshotStore.
type onlySnapshot struct {
	raft.SnapshotStore
	stored *storedSnapshot
}

// List implements raft.SnapshotStore.
func (s onlySnapshot) List() ([]*raft.SnapshotMeta, error) {
	if s.stored == nil {
		return nil, nil
	}
	return []*raft.SnapshotMeta{&s.stored.meta.SnapshotMeta}, nil
}

// Open implements raft.SnapshotStore.
func (s onlySnapshot) Open(string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	return openSnapshot(s.stored.dir)
}
