package raftstore

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"jeton/internal/integrity"
	"jeton/internal/system/localfile"
	"jeton/internal/system/longlock"
)

// checkedLog is the log and the stable store in raft.db. It adds and verifies checksums, and never lets bbolt
// panic. Its errors for damaged data are *integrity.Damage.
type checkedLog struct {
	path      string
	bolt      *raftboltdb.BoltStore
	file      *os.File // bbolt's descriptor, which holds the lock; on SMB, no other descriptor can read the file
	opened    fs.FileInfo
	snapshots *snapshotEnd
	logger    hclog.Logger
	// closing ends the retries of a commit. It needs no lock, because a commit holds mu while it waits.
	closing      context.Context
	stopRetrying context.CancelFunc
	running      atomic.Bool // see RetryUntil
	// noticed is damage that a read of an entry or a snapshot has met, until Verify finds the store intact.
	noticed atomic.Pointer[integrity.Damage]

	// broken is set once the file as a whole cannot be trusted. Nothing uses bbolt afterwards.
	broken atomic.Pointer[integrity.Damage]
	// panicked is set if that is because bbolt has panicked, which can leave its locks held.
	panicked atomic.Bool
	// bounds and values are what the file must have. They are replaced, never changed in place.
	bounds atomic.Pointer[bounds]
	values sync.Map // key of the stable store → []byte
	// required is set once everything in the file has a checksum.
	required atomic.Bool
	// journaling is set by UseJournal. unmovedEntries is never nil.
	journaling     atomic.Bool
	unmovedEntries atomic.Pointer[[]*raft.Log]

	// mu guards the fields below. Every transaction holds it, even a read, so that no transaction is waiting for
	// bbolt's locks when another one panics.
	mu          longlock.Mutex
	checksums   bool         // whether writes add them
	end         *endRecord   // nil until checksums are required
	transaction uint64       // the last one that bbolt has committed; 0 before the first write
	unfinished  bool         // a commit was given up, so only the next start knows what the file has
	journal     *journalFile // nil until an append needs it
	createAt    time.Time    // the earliest time for the next attempt to create the journal
}

// bounds are the first and the last index of a log; both are 0 if it is empty.
type bounds struct{ first, last uint64 }

func (b *bounds) has(index uint64) bool { return b.first <= index && index <= b.last && index > 0 }

// fail gives up the file.
func (l *checkedLog) fail(problem error) error {
	l.broken.CompareAndSwap(nil, integrity.Damaged(l.path, problem))
	return l.broken.Load()
}

// use calls bbolt. bbolt maps the file into memory, so a file that was cut short or a sector that cannot be
// read causes a fault, and a damaged page causes a panic.
func (l *checkedLog) use(call func() error) (err error) {
	if damage := l.broken.Load(); damage != nil {
		return damage
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if recover() != nil {
			l.panicked.Store(true)
			err = l.fail(errors.New("a page is invalid or cannot be read"))
		}
	}()
	return call()
}

// checkName fails unless the next start would find the open file.
func (l *checkedLog) checkName() error {
	if problem := whyNotNamed(l.file, l.opened); problem != nil {
		return l.fail(problem)
	}
	return nil
}

// checkLinked is a faster checkName, which misses a file that was only moved.
func (l *checkedLog) checkLinked() error {
	if surelyLinked(l.file) {
		return nil
	}
	return l.checkName()
}

// whyNotNamed returns the problem of an open file that is no longer at the path at which it was opened, or nil.
func whyNotNamed(file *os.File, opened fs.FileInfo) error {
	switch named, err := os.Stat(file.Name()); {
	case errors.Is(err, fs.ErrNotExist) && surelyLinked(file):
		return integrity.ErrMoved
	case errors.Is(err, fs.ErrNotExist), err != nil && surelyDeleted(file): // the node may be unable to enter a new directory
		return integrity.ErrDeleted
	case err == nil && !os.SameFile(named, opened):
		return errors.New("it was replaced")
	}
	return nil
}

func surelyLinked(file *os.File) bool {
	named, known := hasName(file)
	return known && named
}

func surelyDeleted(file *os.File) bool {
	named, known := hasName(file)
	return known && !named
}

// FirstIndex implements raft.LogStore.
func (l *checkedLog) FirstIndex() (uint64, error) { return l.bounds.Load().first, nil }

// LastIndex implements raft.LogStore.
func (l *checkedLog) LastIndex() (uint64, error) { return l.bounds.Load().last, nil }

// StoreLog implements raft.LogStore.
func (l *checkedLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (l *checkedLog) StoreLogs(entries []*raft.Log) error {
	if len(entries) == 0 {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.store(entries); err != nil {
		return err
	}
	next, last := *l.bounds.Load(), entries[len(entries)-1]
	if next.first == 0 || entries[0].Index < next.first {
		next.first = entries[0].Index
	}
	next.last = max(next.last, last.Index)
	l.bounds.Store(&next)
	l.end.raise(position{last.Index, last.Term})
	return nil
}

// DeleteRange implements raft.LogStore.
func (l *checkedLog) DeleteRange(from, to uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.endLapBefore(from, to); err != nil {
		return err
	}
	return l.deleteFromBolt(from, to)
}

// deleteFromBolt deletes entries that no start would take from the journal. The caller holds l.mu.
func (l *checkedLog) deleteFromBolt(from, to uint64) error {
	next := *l.bounds.Load()
	if to >= next.last && l.broken.Load() == nil {
		if err := l.end.lower(max(from, l.snapshots.index.Load()+1) - 1); err != nil {
			return err
		}
	}
	if err := l.write(func() error { return l.bolt.DeleteRange(from, to) }); err != nil {
		return err
	}
	switch {
	case from <= next.first && to >= next.last:
		next = bounds{}
		defer l.unmovedEntries.Store(new([]*raft.Log))
	case from <= next.first:
		return l.readFirst(max(next.first, to+1))
	case to >= next.last:
		next.last = min(next.last, from-1)
	}
	l.bounds.Store(&next)
	return nil
}

// readFirst follows a compaction, after which the log begins at an index, or after a gap.
func (l *checkedLog) readFirst(atLeast uint64) error {
	return l.use(func() error {
		first, err := l.bolt.FirstIndex()
		l.bounds.Store(&bounds{max(atLeast, first), l.bounds.Load().last})
		return err
	})
}

// noteSnapshot records that a complete snapshot reaches a position.
func (l *checkedLog) noteSnapshot(end position) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.end.raise(end)
}

// Get implements raft.StableStore. It does not read the disk, so no damage makes the node vote twice.
func (l *checkedLog) Get(key []byte) ([]byte, error) {
	value, found := l.values.Load(string(key))
	if !found {
		return nil, raftboltdb.ErrKeyNotFound
	}
	return bytes.Clone(value.([]byte)), nil
}

// GetUint64 implements raft.StableStore.
func (l *checkedLog) GetUint64(key []byte) (uint64, error) {
	value, err := l.Get(key)
	if err != nil {
		return 0, err
	}
	if len(value) != 8 {
		return 0, fmt.Errorf("the value of %s is not a number", key)
	}
	return binary.BigEndian.Uint64(value), nil
}

// SetUint64 implements raft.StableStore.
func (l *checkedLog) SetUint64(key []byte, value uint64) error {
	return l.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

// Set implements raft.StableStore.
func (l *checkedLog) Set(key, value []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.checkOwner(); err != nil {
		return err
	}
	if err := l.cureJournal(l.journal.check()); err != nil {
		return err
	}
	return l.set(key, value)
}

func (l *checkedLog) set(key, value []byte) error {
	stored := value
	if l.checksums {
		stored = withChecksum(key, value)
	}
	err := l.write(func() error { return l.bolt.Set(key, stored) })
	if err == nil {
		err = l.checkName() // a file that was moved is still linked; a node sets a value every few seconds
	}
	if err == nil {
		l.values.Store(string(key), bytes.Clone(value))
	}
	return err
}

// close releases the file and its lock. After a panic it bypasses bbolt, and the mapping stays until the process
// exits.
func (l *checkedLog) close() error {
	l.stopRetrying()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.removeJournal()
	_ = l.end.close() // the store opens with an endFile that is behind
	if !l.panicked.Load() {
		return l.bolt.Close()
	}
	localfile.Unlock(l.file) // or the mapping would keep the lock
	_ = l.file.Close()       // every confirmed write was synced
	return nil
}
