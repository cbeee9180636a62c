package raftstore

import (
	"encoding/binary"
	"errors"

	"github.com/hashicorp/raft"

	"jeton/internal/integrity"
)

// GetLog implements raft.LogStore.
func (l *checkedLog) GetLog(index uint64, entry *raft.Log) error {
	if !l.bounds.Load().has(index) {
		return raft.ErrLogNotFound
	}
	if l.broken.Load() == nil && l.readUnmoved(index, entry) {
		return nil
	}
	if !l.mu.TryLock() {
		// If reads waited for each write's sync, a member that is behind would never catch up.
		if l.readUnlocked(index, entry) {
			return nil
		}
		l.mu.Lock()
	}
	defer l.mu.Unlock()
	return l.notice(l.read(index, entry))
}

// unlockedAttempts is small, because a lookup is much shorter than the time between two commits.
const unlockedAttempts = 3

// readUnlocked reads an entry without bbolt, and reports whether it has found the entry intact. A failure does
// not prove damage, because a concurrent write may have removed the entry.
func (l *checkedLog) readUnlocked(index uint64, entry *raft.Log) bool {
	for range unlockedAttempts {
		value, err := getFromBolt(l.file, logsBucket, binary.BigEndian.AppendUint64(nil, index))
		if errors.Is(err, errBoltChanged) {
			continue
		}
		if err != nil || l.broken.Load() != nil {
			return false
		}
		found, err := decodeEntry(index, value, l.required.Load())
		if err == nil {
			*entry = *found
		}
		return err == nil
	}
	return false
}

// notice records an error that is damage, and returns it.
func (l *checkedLog) notice(err error) error {
	if damage, is := errors.AsType[*integrity.Damage](err); is {
		l.noticed.CompareAndSwap(nil, damage)
	}
	return err
}

// read reads an entry through bbolt. The caller holds l.mu.
func (l *checkedLog) read(index uint64, entry *raft.Log) error {
	if !l.bounds.Load().has(index) {
		return raft.ErrLogNotFound
	}
	return l.use(func() error {
		if l.readUnmoved(index, entry) { // it may have been replaced while GetLog waited for the lock
			return nil
		}
		*entry = raft.Log{}
		if l.bolt.GetLog(index, entry) != nil {
			return integrity.Damaged(l.path, entryError(index, errMissing))
		}
		if err := checkEntry(index, entry, l.required.Load()); err != nil {
			return integrity.Damaged(l.path, entryError(index, err))
		}
		return nil
	})
}

var errMissing = errors.New("it is missing or cannot be decoded")
