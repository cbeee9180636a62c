package raftstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	bbolterrors "go.etcd.io/bbolt/errors"

	"jeton/internal/integrity"
	"jeton/internal/system/machine"
)

// Raft takes an error to mean that a write had no effect. But bbolt writes its meta page before its last sync, so
// a failed commit can stay in the file. Raft would then append after entries that it does not know of, and a
// restart would vote by those entries. So a write fails only if the file is unchanged, and is otherwise finished.

const (
	// commitRetry is the pause between two attempts to finish a commit.
	commitRetry = 100 * time.Millisecond
	// commitTimeout limits those attempts during a start or a recovery, which nothing else would interrupt.
	commitTimeout = 10 * time.Second
)

var (
	errOverwritten = errors.New("another program has overwritten it")
	errUnfinished  = errors.New("the disk has not confirmed a write to the log")
)

// write runs one transaction. After an error, the transaction had no effect, or the file takes no further write.
// The caller holds l.mu.
func (l *checkedLog) write(transaction func() error) error {
	if err := l.checkWritable(); err != nil {
		return err
	}
	return l.use(func() error {
		if err := transaction(); err != nil {
			if err := l.finishCommit(err); err != nil {
				return err
			}
		}
		l.transaction++
		// This comes last, so that no write into a deleted file is confirmed.
		return l.checkLinked()
	})
}

// checkWritable fails unless the file is as the last transaction has left it. The caller holds l.mu.
func (l *checkedLog) checkWritable() error {
	if l.unfinished {
		return errUnfinished
	}
	return l.use(func() error {
		// bbolt would fall back to the older meta page, and then overwrite the evidence.
		meta, err := readBoltMeta(l.file)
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
		return nil
	})
}

// finishCommit follows a failed transaction. It returns the failure if the transaction had no effect. Otherwise
// bbolt has synced everything but the meta page, and finishCommit writes that page until it is synced. A mere sync
// would not do: after a failed sync, Linux takes the page for clean.
func (l *checkedLog) finishCommit(failure error) error {
	var meta boltMeta
	err := l.insist(func() (err error) {
		if meta, err = readBoltMeta(l.file); err != nil && !failedRead(err) {
			return l.fail(err)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case meta.Transaction == l.transaction:
		return l.checkMapping(failure)
	case meta.Transaction != l.transaction+1:
		return l.fail(errOverwritten)
	}
	l.logger.Error("a sync of the log has failed, so its meta page is written again", "error", failure)
	return l.insist(func() error {
		if err := meta.Rewrite(l.file); err != nil {
			return err
		}
		return machine.Sync(l.file)
	})
}

// checkMapping returns the failure of a transaction, unless bbolt has failed to map the growing file. bbolt has then
// given up its previous mapping too, so the node must open the file again, as after any fault that passes.
func (l *checkedLog) checkMapping(failure error) error {
	if _, err := l.bolt.LastIndex(); errors.Is(err, bbolterrors.ErrInvalidMapping) {
		return l.fail(fmt.Errorf("it cannot be mapped into memory: %w", failure))
	}
	return failure
}

// insist repeats a step until it succeeds. It gives up if the file is damaged or moved, or as RetryUntil says.
func (l *checkedLog) insist(step func() error) error {
	for began := time.Now(); ; {
		err := l.use(l.checkName)
		if err == nil {
			err = step()
		}
		if err == nil || integrity.IsDamage(err) {
			return err
		}
		l.logger.Error("cannot finish a write to the log; retrying", "error", err)
		select {
		case <-time.After(commitRetry):
			l.unfinished = !l.running.Load() && time.Since(began) > commitTimeout
		case <-l.closing.Done():
			l.unfinished = true
		}
		if l.unfinished {
			return fmt.Errorf("%w: %w", errUnfinished, err)
		}
	}
}

// RetryUntil lets a write that has taken effect wait for the disk until ctx ends or the store is closed. Without it,
// such a write gives up after ten seconds. The store takes no write after one that has given up.
func (s *Store) RetryUntil(ctx context.Context) {
	if s.file != nil {
		s.file.running.Store(true)
		context.AfterFunc(ctx, s.file.stopRetrying)
	}
}
