// Package replica reads this node's copy of the cluster's state, and makes a round with the leader
// whenever that copy may be too old for an answer.
package replica

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/clustersettings"
)

// Replica is this node's copy of the cluster's state. It knows when the node may answer from
// it, and asks the leader when it may not.
type Replica struct {
	log       Log
	report    func(context.Context, peer.ReadBasis)
	state     *fsm.Machine
	timeout   time.Duration             // auth.timeout
	confirmed atomic.Pointer[time.Time] // when the latest successful round began; nil: there was none
	flood     flood
}

// Log is the part of auth.Log that a Replica needs.
type Log interface {
	ReadIndex(ctx context.Context) (uint64, error)
	Permit() peer.ReadPermit
}

// New returns the Replica of a state. It calls report with the source of each decision.
func New(log Log, state *fsm.Machine, timeout time.Duration, report func(context.Context, peer.ReadBasis)) *Replica {
	return &Replica{log: log, state: state, timeout: timeout, report: report}
}

// Decide is where replicated state leads to a yes or a no. A yes from this
// node's own state needs a lease. Otherwise look is called again after a round with the
// leader, because a credential must not be refused here once any node has acknowledged
// its creation. Errors: peer.ErrMiss; ErrNoLeader or ErrNotMember if the node cannot decide;
// those of look.
func (r *Replica) Decide(ctx context.Context, look func(*fsm.State) (bool, error)) error {
	return r.decideFrom(ctx, r, look)
}

// DecideHow is Decide for a caller that must know what has vouched for the state.
func (r *Replica) DecideHow(ctx context.Context, look func(*fsm.State) (bool, error)) (peer.ReadBasis, error) {
	return peer.DecideFresh(ctx, forRequest(ctx, r), func(v view) (bool, error) { return look(v.State) })
}

func (r *Replica) decideFrom(ctx context.Context, from peer.ReadSource[view], look func(*fsm.State) (bool, error)) error {
	read, err := peer.DecideFresh(ctx, forRequest(ctx, from), func(v view) (bool, error) { return look(v.State) })
	if err == nil {
		r.report(ctx, read)
	}
	return err
}

// Accepts reports whether decide would return yes without a round.
func (r *Replica) Accepts(look func(*fsm.State) (bool, error)) bool {
	return peer.FreshNow(r, func(v view) (bool, error) { return look(v.State) }) != ""
}

// Trusted returns this node's state if it may decide from it, else an empty one. It never
// asks the leader. It is for callers that a file has authenticated: before they are refused
// anything, their roles are looked up again after a round.
func (r *Replica) Trusted(ctx context.Context) *fsm.State {
	trusted := EmptyState
	_, _ = peer.DecideFresh(ctx, localOnly{r}, func(v view) (bool, error) {
		trusted = v.State
		return true, nil
	})
	return trusted
}

// EmptyState is a state without any records.
var EmptyState = new(fsm.State)

// localOnly is a replica that never asks the leader.
type localOnly struct{ *Replica }

// CatchUp implements peer.ReadSource.
func (localOnly) CatchUp(context.Context) (view, error) { return view{}, peer.ErrMiss }

// Permit implements peer.ReadSource.
func (r *Replica) Permit() peer.ReadPermit { return r.log.Permit() }

// Current implements peer.ReadSource.
func (r *Replica) Current() view { return view{r.state.Current()} }

// CatchUp implements peer.ReadSource: it is fresh within auth.timeout.
func (r *Replica) CatchUp(ctx context.Context) (view, error) {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	state, err := r.Fresh(ctx)
	return view{state}, err
}

// view is a state as a peer.ReadState. It does not embed the state: every importer would compile the promoted
// methods again, because view is a type argument.
type view struct{ State *fsm.State }

// Epoch implements peer.ReadState.
func (v view) Epoch() uint64 { return v.State.Epoch() }

// Mode implements peer.ReadState.
func (v view) Mode() peer.ReadMode {
	switch clustersettings.AuthOf(v.State).Consistency {
	case clustersettings.Quorum:
		return peer.ModeQuorum
	case clustersettings.Available:
		return peer.ModeAvailable
	default:
		return peer.ModeLease
	}
}

// Fresh returns the state after a round with the leader.
func (r *Replica) Fresh(ctx context.Context) (*fsm.State, error) {
	asked := time.Now()
	index, err := r.log.ReadIndex(ctx)
	if err != nil {
		return nil, err
	}
	state, err := r.state.At(ctx, index)
	if err != nil {
		return nil, errors.Join(peer.ErrNoLeader, err)
	}
	r.confirmed.Store(&asked)
	r.report(ctx, peer.ReadByRound)
	return state, nil
}

// readyLife is how long a successful round proves that the node is ready.
const readyLife = time.Second

// Ready returns nil if a round began within readyLife, or else succeeds now.
func (r *Replica) Ready(ctx context.Context) error {
	if at := r.confirmed.Load(); at != nil && time.Since(*at) < readyLife {
		return nil
	}
	_, err := r.CatchUp(ctx)
	return err
}
