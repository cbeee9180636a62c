package clustertest

import (
	"context"
	"sync"

	"jeton/cluster/peer"
	"jeton/fsm"
)

// Log is a node's auth.Log: it adds entries to the world's log and updates the node's
// state. Tests set its fields, except the counts, while it is not in use.
type Log struct {
	world *World
	state *fsm.Machine
	// Failure, if set, is the error of every call, and nothing happens.
	Failure error
	// AnswersGetLost: entries are committed, but the response is lost.
	AnswersGetLost bool
	// BeforeApply, if set, runs once an entry is committed and before the node applies it.
	BeforeApply func()
	// BeforeCatchUp, if set, runs when the node begins to catch up.
	BeforeCatchUp func(context.Context)

	// WithoutLease: the node may not answer from its own state.
	WithoutLease bool

	mu          sync.Mutex
	commits     int
	Revocations int // of the commits
	catchUps    int
}

// Commit implements auth.Log.
func (l *Log) Commit(_ context.Context, _ uint64, entry []byte) error {
	l.count(&l.commits)
	if l.world.BeforeCommit != nil {
		l.world.BeforeCommit(entry)
	}
	if l.Failure != nil {
		return l.Failure
	}
	l.world.add(entry)
	if l.AnswersGetLost {
		return peer.ErrOutcomeUnknown
	}
	if l.BeforeApply != nil {
		l.BeforeApply()
	}
	return l.world.CatchUp(l.state)
}

// Revoke implements auth.Log.
func (l *Log) Revoke(ctx context.Context, term uint64, entry []byte) (peer.Confirmation, error) {
	l.count(&l.Revocations)
	err := l.Commit(ctx, term, entry)
	return peer.Confirmation{Confirmed: len(l.world.Nodes), Members: len(l.world.Nodes)}, err
}

// ReadIndex implements auth.Log.
func (l *Log) ReadIndex(ctx context.Context) (uint64, error) {
	l.count(&l.catchUps)
	if l.BeforeCatchUp != nil {
		l.BeforeCatchUp(ctx)
	}
	if l.Failure != nil {
		return 0, l.Failure
	}
	err := l.world.CatchUp(l.state)
	return l.state.Index(), err
}

// Permit implements auth.Log: a lease on the present state, unless the test has ended it.
func (l *Log) Permit() peer.ReadPermit {
	if l.WithoutLease {
		return peer.ReadPermit{}
	}
	return peer.ReadPermit{Epoch: l.state.Current().Epoch(), Lease: true}
}

func (l *Log) count(n *int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	*n++
}

// ExpectTrips checks how often the node went to the leader, and counts from
// zero again.
func (l *Log) ExpectTrips(commits, catchUps int) {
	l.world.T.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.commits != commits || l.catchUps != catchUps {
		l.world.T.Errorf("%d commits and %d catch-ups, want %d and %d", l.commits, l.catchUps, commits, catchUps)
	}
	l.commits, l.catchUps = 0, 0
}

// add adds an entry to the log.
func (w *World) add(entry []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.entries = append(w.entries, entry)
}

// CatchUp applies all entries that a node's state does not have yet.
func (w *World) CatchUp(state *fsm.Machine) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for index := state.Index(); index < uint64(len(w.entries)); index++ {
		if err := state.Apply(index+1, w.entries[index]); err != nil {
			return err
		}
	}
	return nil
}
