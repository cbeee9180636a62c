package raftshim

import (
	"context"
	"fmt"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"jeton/client/sleep"
	"jeton/cluster/raftstore"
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
	ctx       context.Context
	raft      *handle
	interval  time.Duration
	retrying  func(error)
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
	// A leader writes each configuration in a separate batch.
	ownConfiguration := len(entries) == 1 && entries[0].Type == raft.LogConfiguration && l.raft.get().State() == raft.Leader
	mustSucceed := l.truncated.Swap(false) || ownConfiguration
	for {
		err := l.LogStore.StoreLogs(entries)
		if err == nil || !mustSucceed || l.ctx.Err() != nil {
			return err
		}
		l.retrying(err)
		sleep.For(l.ctx, l.interval)
	}
}

// insistentTerm is a raft.StableStore that repeats the write of a term until it succeeds. Meanwhile the disk counts as
// stalled. hashicorp/raft v1.7.3 would panic after an error, so during startup or shutdown, insistentTerm ends Raft's
// goroutine instead of retrying.
type insistentTerm struct {
	raft.StableStore
	ctx      context.Context
	raft     *handle
	interval time.Duration
	dir      string
}

// SetUint64 implements raft.StableStore.
func (s insistentTerm) SetUint64(key []byte, value uint64) error {
	for {
		err := s.StableStore.SetUint64(key, value)
		switch {
		case err == nil || string(key) != raftstore.KeyTerm:
			return err
		case s.ctx.Err() != nil:
			runtime.Goexit()
		case s.raft.ifRunning() == nil:
			s.raft.halt(fmt.Errorf("cannot write to %s: %w; check that its disk is writable and not full", s.dir, err))
		}
		sleep.For(s.ctx, s.interval)
	}
}
