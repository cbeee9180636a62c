package raftstore

import (
	"path/filepath"

	"github.com/hashicorp/raft"
)

// rewriteStep is how many entries get their checksums in one write, for which new entries wait.
const rewriteStep = 128

// AddChecksums adds checksums to all that the store holds, and requires them from then on. No release up to
// 0.6.0 may open the store afterwards, because it would write values without them. After an error or a crash,
// the store works as before and the call can be repeated.
func (s *Store) AddChecksums() error {
	l := s.file
	if l == nil || l.required.Load() {
		return nil
	}
	l.mu.Lock()
	l.checksums = true
	held := *l.bounds.Load()
	l.mu.Unlock()
	for from := held.first; held.has(from); from += rewriteStep {
		if err := l.rewriteEntries(from); err != nil {
			return err
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, value := range l.values.Range {
		if err := l.set([]byte(key.(string)), value.([]byte)); err != nil {
			return err
		}
	}
	return l.require()
}

func (l *checkedLog) rewriteEntries(from uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	var entries []*raft.Log
	for index := from; index < from+rewriteStep; index++ {
		if !l.bounds.Load().has(index) {
			continue
		}
		entry := new(raft.Log)
		if err := l.read(index, entry); err != nil {
			return l.notice(err)
		}
		entries = append(entries, entry)
	}
	if len(entries) == 0 {
		return nil
	}
	return l.write(func() error { return l.bolt.StoreLogs(withChecksums(entries)) })
}

// require records that everything has a checksum. The caller holds l.mu.
func (l *checkedLog) require() (err error) {
	reached := position{Index: max(l.bounds.Load().last, l.snapshots.index.Load())}
	if l.end, err = openEnd(filepath.Join(filepath.Dir(l.path), endFile), reached); err == nil {
		l.checksums = true
		l.required.Store(true)
	}
	return err
}
