package cluster

import (
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// retryLog is a raft.LogStore that repeats two kinds of writes until they succeed. Meanwhile the
// disk counts as stalled. If they failed, hashicorp/raft v1.7.3 would count entries that it lacks:
//
//   - A follower removes conflicting entries and then writes the leader's. After an error it still
//     takes the removed entries for the end of its log, and confirms them to a leader that has them.
//   - A leader uses a new configuration even if it could not write it. It keeps it as a follower,
//     and in later terms counts majorities that no other node knows.
type retryLog struct {
	raft.LogStore
	c         *Cluster
	truncated atomic.Bool // the end of the log was removed, and nothing was written since
}

// DeleteRange implements raft.LogStore.
func (l *retryLog) DeleteRange(first, last uint64) error {
	newest, err := l.LastIndex()
	if err != nil {
		return err
	}
	if last == newest {
		l.truncated.Store(true)
	}
	return l.LogStore.DeleteRange(first, last)
}

// StoreLogs implements raft.LogStore.
func (l *retryLog) StoreLogs(entries []*raft.Log) error {
	// A leader writes a configuration by itself.
	mustSucceed := l.truncated.Swap(false) || len(entries) == 1 && entries[0].Type == raft.LogConfiguration && l.c.raft.State() == raft.Leader
	for {
		err := l.LogStore.StoreLogs(entries)
		if err == nil || !mustSucceed || l.c.ctx.Err() != nil {
			return err
		}
		l.c.disk.retries(err)
		sleep(l.c.ctx, l.c.timing.Tick)
	}
}
