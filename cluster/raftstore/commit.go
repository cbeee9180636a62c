package raftstore

import (
	"errors"
	"fmt"
	"time"

	"jeton/cluster/raftstore/internal/boltfile"
	"jeton/internal/integrity"
)

// Raft takes an error to mean that a write had no effect. But bbolt writes its meta page before its last sync, so
// a failed commit can stay in the file. Raft would then append after entries that it does not know of, and a
// restart would vote by those entries. So a write fails only if the file is unchanged, and is otherwise finished.

// commitRetry is the pause between two attempts to finish a commit.
const commitRetry = 100 * time.Millisecond

var (
	errOverwritten = errors.New("another program has overwritten it")
	errUnfinished  = errors.New("the log was closed while a write was waiting for the disk")
)

// write runs one transaction. After an error, the transaction had no effect, or the file takes no further write.
// The caller holds l.mu.
func (l *checkedLog) write(transaction func() error) error {
	if l.unfinished {
		return errUnfinished
	}
	return l.use(func() error {
		// bbolt would fall back to the older meta page, and then overwrite the evidence.
		meta, err := boltfile.ReadMeta(l.file)
		if failedRead(err) { // the disk may recover, as after a write that fails
			return err
		}
		if err != nil {
			return l.fail(err)
		}
		if l.transaction != 0 && meta.Transaction != l.transaction {
			return l.fail(errOverwritten)
		}
		l.transaction = meta.Transaction
		if err := transaction(); err != nil {
			if err := l.finishCommit(err); err != nil {
				return err
			}
		}
		l.transaction++
		// This comes last, so that no write into a deleted file is confirmed.
		if surelyLinked(l.file) {
			return nil
		}
		return l.checkName()
	})
}

// finishCommit follows a failed transaction. It returns the failure if the transaction had no effect. Otherwise
// bbolt has synced everything but the meta page, and finishCommit writes that page until it is synced. A mere sync
// would not do: after a failed sync, Linux takes the page for clean.
func (l *checkedLog) finishCommit(failure error) error {
	var meta boltfile.Meta
	err := l.insist(func() (err error) {
		if meta, err = boltfile.ReadMeta(l.file); err != nil && !failedRead(err) {
			return l.fail(err)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case meta.Transaction == l.transaction:
		return failure
	case meta.Transaction != l.transaction+1:
		return l.fail(errOverwritten)
	}
	l.logger.Error("a sync of the log has failed, so its last page is written again", "error", failure)
	return l.insist(func() error {
		if err := meta.Rewrite(l.file); err != nil {
			return err
		}
		return l.file.Sync()
	})
}

// insist repeats a step until it succeeds. It gives up if the file is damaged or moved, or the store is closing.
func (l *checkedLog) insist(step func() error) error {
	for {
		err := l.use(l.checkName)
		if err == nil {
			err = step()
		}
		if err == nil || integrity.IsDamage(err) {
			return err
		}
		l.logger.Error("cannot finish a write to the log, and keeps trying", "error", err)
		select {
		case <-time.After(commitRetry):
		case <-l.closing.Done():
			l.unfinished = true
			return fmt.Errorf("%w: %w", errUnfinished, err)
		}
	}
}

// StopRetrying ends the wait of a write that the disk has taken only in part, now or later. The store takes no write
// after such a write. Close does this too, but Raft's shutdown comes first, and would wait for the write.
func (s *Store) StopRetrying() {
	if s.file != nil {
		s.file.stopRetrying()
	}
}
