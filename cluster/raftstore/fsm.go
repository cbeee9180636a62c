package raftstore

import (
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"jeton/internal/system/longlock"
)

// Machine is what the log is applied to.
//
// Apply and Restore are called from one goroutine and in log order.
type Machine interface {
	// Apply applies the entries at an index, in their order, and publishes one state with all
	// of them. After an error the node stops, because it can no longer follow the log.
	Apply(index uint64, entries ...[]byte) error
	// Position returns the log index of the last entry in the published state, and that
	// state's epoch, which grows with each Restore. Raft's own AppliedIndex is what was
	// sent to the machine, not what it holds.
	Position() (index, epoch uint64)
	// Snapshot captures the state. It is written while Apply continues.
	Snapshot() io.WriterTo
	// Restore replaces the state by a snapshot, possibly an older one.
	Restore(r io.Reader) error
}

// FSM passes Raft's entries to the machine. Once the machine has refused an entry,
// nothing more is applied and no snapshot is taken: a node that skipped an entry would
// differ from the others.
type FSM struct {
	machine Machine
	fatal   func(error)
	failed  atomic.Pointer[error]
	// batched counts every entry after the first of a batch. saved is its value at the last snapshot.
	batched, saved atomic.Uint64
	hurried        atomic.Bool   // see Hurry
	restores       atomic.Uint64 // calls of Restore
	bytes          byteCount

	changing sync.Mutex // held while the machine changes, and guards applied
	applied  position   // of the latest entry that Apply has had since Restore

	// recording is held from the end of a snapshot's Persist until its Release. In between, Raft records it as its latest.
	recording longlock.Mutex
}

// NewFSM returns an FSM that calls fatal once it can no longer follow the log.
func NewFSM(m Machine, fatal func(error)) *FSM {
	return &FSM{machine: m, fatal: fatal, bytes: byteCount{grown: make(chan struct{}, 1)}}
}

// Failed reports whether the machine has refused an entry or a snapshot.
func (f *FSM) Failed() bool { return f.failed.Load() != nil }

// Apply implements raft.FSM. What it returns is the future's Response: nil, or
// an error when the entry was not applied.
func (f *FSM) Apply(l *raft.Log) any {
	if err := f.failed.Load(); err != nil {
		return *err
	}
	f.changing.Lock()
	defer f.changing.Unlock()
	f.applied = position{l.Index, l.Term}
	f.bytes.add(uint64(len(l.Data)))
	entries, err := apply(f.machine, l)
	if err != nil {
		f.failed.Store(&err)
		f.fatal(err)
		return err
	}
	f.batched.Add(uint64(entries - 1))
	return nil
}

// apply applies a record of the log, and returns how many entries it has.
func apply(m Machine, l *raft.Log) (int, error) {
	entries, err := Unpack(l.Data)
	if err != nil {
		return 0, fmt.Errorf("log index %d: %w", l.Index, err)
	}
	return len(entries), m.Apply(l.Index, entries...)
}

// Batched returns how many more entries than records were applied since the last snapshot.
func (f *FSM) Batched() uint64 {
	saved := f.saved.Load() // first, because both grow
	return f.batched.Load() - saved
}

// Snapshot implements raft.FSM.
func (f *FSM) Snapshot() (raft.FSMSnapshot, error) {
	if err := f.failed.Load(); err != nil {
		return nil, *err
	}
	batched, bytes, restores := f.batched.Load(), f.bytes.applied.Load(), f.restores.Load()
	own := new(ownSnapshot)
	own.snapshot = snapshot{paced{f.machine.Snapshot(), f}, func() error {
		f.recording.Lock()
		own.held = &f.recording
		// hashicorp/raft v1.7.3 takes the snapshot that ends last for the latest. It would then
		// vote as if it lacked the entries of the one that it has received meanwhile.
		if f.restores.Load() != restores {
			return errOvertaken
		}
		f.saved.Store(batched)
		f.bytes.saved.Store(bytes)
		return nil
	}}
	return own, nil
}

// ownSnapshot is a snapshot that a running node takes. Once it is persisted, it delays Restore until its Release.
type ownSnapshot struct {
	snapshot
	held sync.Locker
}

// Release implements raft.FSMSnapshot.
func (s *ownSnapshot) Release() {
	if s.held != nil {
		s.held.Unlock()
	}
}

// Restore implements raft.FSM. A snapshot that the machine refuses stops the node, like an
// entry that cannot be applied. A read that fails only fails the installation, because the disk may recover.
func (f *FSM) Restore(r io.ReadCloser) error {
	defer r.Close()
	f.recording.Lock()
	defer f.recording.Unlock()
	f.changing.Lock()
	defer f.changing.Unlock()
	f.applied = position{}
	f.restores.Add(1)
	f.saved.Store(f.batched.Load())
	f.bytes.saved.Store(f.bytes.applied.Load())
	err := f.machine.Restore(r)
	if err != nil {
		f.failed.Store(&err)
	}
	if err != nil && !failedRead(err) {
		f.fatal(err)
	}
	return err
}

type snapshot struct {
	io.WriterTo
	persisted func() error
}

// Persist implements raft.FSMSnapshot.
func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := s.WriteTo(sink); err != nil {
		_ = sink.Cancel()
		return err
	}
	if err := sink.Close(); err != nil {
		return err
	}
	return s.persisted()
}

// Release implements raft.FSMSnapshot.
func (snapshot) Release() {}
