package cluster

import (
	"errors"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

var errDiskFull = errors.New("the disk is full")

// rareFailure is at one in how many calls a frequent operation fails, such as an append.
const rareFailure = 200

// failingDisk is a node's disk during one life, and sometimes fails an operation. A failed write of the log or the
// stable store has no effect, as raftstore guarantees for raft.db. A snapshot can fail after it was stored.
type failingDisk struct {
	*simDisk
	life *simLife
}

// fails reports whether an operation fails, which one in odds does. Nothing fails once the faults have ended,
// because a failed append keeps its node from leading for appendRetry, and recoverAll waits for that only once.
func (d failingDisk) fails(odds time.Duration) bool {
	w := d.life.node.world
	if !w.disturbed() || w.profile.soundDisks || w.net.chance(odds) != 0 {
		return false
	}
	d.life.diskFailed.Store(true)
	return true
}

// failsOften is fails for deletions and snapshots, of which a run has few.
func (d failingDisk) failsOften() bool { return d.fails(d.life.node.world.profile.mishaps) }

// StoreLogs implements raft.LogStore. If a leader's write fails, its followers may already have the entries.
func (d failingDisk) StoreLogs(entries []*raft.Log) error {
	if d.fails(rareFailure) {
		return errDiskFull
	}
	d.life.checkAppend(entries)
	return d.simDisk.StoreLogs(entries)
}

// DeleteRange implements raft.LogStore.
func (d failingDisk) DeleteRange(first, last uint64) error {
	if d.failsOften() {
		return errDiskFull
	}
	if newest, _ := d.LastIndex(); last >= newest {
		d.life.staleSuffix.Store(false)
	}
	return d.simDisk.DeleteRange(first, last)
}

// Set implements raft.StableStore.
func (d failingDisk) Set(key, value []byte) error {
	if d.fails(rareFailure) {
		return errDiskFull
	}
	return d.simDisk.Set(key, value)
}

// SetUint64 implements raft.StableStore. It does not fail during a start, which would be fatal.
func (d failingDisk) SetUint64(key []byte, value uint64) error {
	if d.life.node.alive() == d.life && d.fails(rareFailure) {
		return errDiskFull
	}
	return d.simDisk.SetUint64(key, value)
}

// List implements raft.SnapshotStore.
func (d failingDisk) List() ([]*raft.SnapshotMeta, error) {
	if d.failsOften() {
		return nil, errDiskFull
	}
	return d.simDisk.List()
}

// Open implements raft.SnapshotStore.
func (d failingDisk) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	if d.failsOften() {
		return nil, nil, errDiskFull
	}
	return d.simDisk.Open(id)
}

// Create implements raft.SnapshotStore.
func (d failingDisk) Create(version raft.SnapshotVersion, index, term uint64, conf raft.Configuration, confIndex uint64, transport raft.Transport) (raft.SnapshotSink, error) {
	if d.failsOften() {
		return nil, errDiskFull
	}
	sink, err := d.simDisk.Create(version, index, term, conf, confIndex, transport)
	return failingSink{sink, d, logPosition{index, term}}, err
}

type failingSink struct {
	raft.SnapshotSink
	disk failingDisk
	end  logPosition
}

// Write implements raft.SnapshotSink.
func (s failingSink) Write(p []byte) (int, error) {
	if s.disk.failsOften() {
		n, _ := s.SnapshotSink.Write(p[:len(p)/2])
		return n, errDiskFull
	}
	return s.SnapshotSink.Write(p)
}

// Close implements raft.SnapshotSink. It can fail before or after it stores the snapshot.
func (s failingSink) Close() error {
	if s.disk.failsOften() {
		return errDiskFull
	}
	s.disk.life.noteSnapshot(s.end)
	if err := s.SnapshotSink.Close(); err != nil || !s.disk.failsOften() {
		return err
	}
	return errDiskFull
}
