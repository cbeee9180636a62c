package cluster

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
)

// simDisk is a node's log, stable store and snapshots. What was synced survives a crash.
type simDisk struct {
	*raft.InmemStore

	mu        sync.Mutex
	snapshots []*simSnapshot // the two newest complete snapshots, the newest first
}

type simSnapshot struct {
	meta raft.SnapshotMeta
	data []byte
}

func newSimDisk() *simDisk { return &simDisk{InmemStore: raft.NewInmemStore()} }

// StoreLogs implements raft.LogStore.
func (d *simDisk) StoreLogs(logs []*raft.Log) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.InmemStore.StoreLogs(logs)
}

// StoreLog implements raft.LogStore.
func (d *simDisk) StoreLog(l *raft.Log) error { return d.StoreLogs([]*raft.Log{l}) }

// DeleteRange implements raft.LogStore.
func (d *simDisk) DeleteRange(low, high uint64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if low == 0 {
		return nil // for an empty log: InmemStore would then seem to have entries
	}
	return d.InmemStore.DeleteRange(low, high)
}

// afterCrash returns the disk as the node finds it at its next start.
func (d *simDisk) afterCrash() *simDisk {
	d.mu.Lock()
	defer d.mu.Unlock()
	left := newSimDisk()
	left.snapshots = slices.Clone(d.snapshots)
	first, _ := d.FirstIndex()
	last, _ := d.LastIndex()
	for i := first; i <= last && i > 0; i++ {
		var l raft.Log
		if d.GetLog(i, &l) == nil {
			_ = left.InmemStore.StoreLog(&l)
		}
	}
	for _, key := range []string{"CurrentTerm", "LastVoteTerm"} {
		if v, err := d.GetUint64([]byte(key)); err == nil {
			_ = left.SetUint64([]byte(key), v)
		}
	}
	if v, err := d.Get([]byte("LastVoteCand")); err == nil {
		_ = left.Set([]byte("LastVoteCand"), v)
	}
	return left
}

// Create implements raft.SnapshotStore.
func (d *simDisk) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration, configurationIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	return &simSink{disk: d, meta: raft.SnapshotMeta{
		Version: version, ID: peer.NewID(), Index: index, Term: term,
		Configuration: configuration, ConfigurationIndex: configurationIndex,
	}}, nil
}

// List implements raft.SnapshotStore.
func (d *simDisk) List() ([]*raft.SnapshotMeta, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var held []*raft.SnapshotMeta
	for _, s := range d.snapshots {
		held = append(held, new(s.meta))
	}
	return held, nil
}

// Open implements raft.SnapshotStore.
func (d *simDisk) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, s := range d.snapshots {
		if s.meta.ID == id {
			return new(s.meta), io.NopCloser(bytes.NewReader(s.data)), nil
		}
	}
	return nil, nil, errors.New("no such snapshot")
}

// simSink is a snapshot that is being written. The store has it once it is complete.
type simSink struct {
	bytes.Buffer
	disk *simDisk
	meta raft.SnapshotMeta
}

// ID implements raft.SnapshotSink.
func (s *simSink) ID() string { return s.meta.ID }

// Cancel implements raft.SnapshotSink.
func (s *simSink) Cancel() error { return nil }

// Close implements io.Closer.
func (s *simSink) Close() error {
	s.disk.mu.Lock()
	defer s.disk.mu.Unlock()
	s.meta.Size = int64(s.Len())
	held := append([]*simSnapshot{{s.meta, s.Bytes()}}, s.disk.snapshots...)
	slices.SortStableFunc(held, func(a, b *simSnapshot) int { return cmp.Compare(b.meta.Index, a.meta.Index) })
	s.disk.snapshots = held[:min(2, len(held))]
	return nil
}
