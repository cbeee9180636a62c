package security

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"jeton/fsm"
	"jeton/internal/clustersettings"
	"jeton/internal/freshness"
)

// replica is this node's copy of the cluster's state. It knows when the node may answer from
// it, and asks the leader when it may not.
type replica struct {
	log       Log
	state     *fsm.Machine
	timeout   time.Duration             // auth.timeout
	confirmed atomic.Pointer[time.Time] // when the latest successful round began; nil: there was none
	flood     flood
}

// decide is where replicated state leads to a yes or a no. A yes from this
// node's own state needs a lease. Otherwise look is called again after a round with the
// leader, because a credential must not be refused here once any node has acknowledged
// its creation. Errors: errMiss; ErrNoLeader or ErrNotMember if the node cannot decide;
// those of look.
func (r *replica) decide(ctx context.Context, look func(*fsm.State) (bool, error)) error {
	return decideFrom(ctx, r, look)
}

func decideFrom(ctx context.Context, from freshness.Source[view], look func(*fsm.State) (bool, error)) error {
	read, err := freshness.Decide(ctx, from, func(v view) (bool, error) { return look(v.State) })
	if err == nil {
		reportOf(ctx).readBy(string(read))
	}
	return err
}

// accepts reports whether decide would return yes without a round.
func (r *replica) accepts(look func(*fsm.State) (bool, error)) bool {
	return freshness.Now(r, func(v view) (bool, error) { return look(v.State) }) != ""
}

// errMiss: look returned no for an up-to-date state.
var errMiss = freshness.ErrMiss

// trusted returns this node's state if it may decide from it, else an empty one. It never
// asks the leader. It is for callers that a file has authenticated: before they are refused
// anything, their roles are looked up again after a round.
func (r *replica) trusted(ctx context.Context) *fsm.State {
	trusted := emptyState
	_, _ = freshness.Decide(ctx, localOnly{r}, func(v view) (bool, error) {
		trusted = v.State
		return true, nil
	})
	return trusted
}

// emptyState is a state without any records.
var emptyState = fsm.New().Current()

// localOnly is a replica that never asks the leader.
type localOnly struct{ *replica }

// CatchUp implements freshness.Source.
func (localOnly) CatchUp(context.Context) (view, error) { return view{}, errMiss }

// Permit implements freshness.Source.
func (r *replica) Permit() freshness.Permit { return r.log.Permit() }

// Current implements freshness.Source.
func (r *replica) Current() view { return view{r.state.Current()} }

// CatchUp implements freshness.Source: it is fresh within auth.timeout.
func (r *replica) CatchUp(ctx context.Context) (view, error) {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	state, err := r.fresh(ctx)
	return view{state}, err
}

// view is a state as a freshness.State.
type view struct{ *fsm.State }

// Mode implements freshness.State.
func (v view) Mode() freshness.Mode {
	switch clustersettings.AuthOf(v.State).Consistency {
	case clustersettings.Quorum:
		return freshness.Quorum
	case clustersettings.Available:
		return freshness.Available
	default:
		return freshness.Lease
	}
}

// Fresh returns an up-to-date state of this node: after a round with the leader it has
// every change that any node had acknowledged before the call.
func (s *Service) Fresh(ctx context.Context) (*fsm.State, error) { return s.replica.fresh(ctx) }

func (r *replica) fresh(ctx context.Context) (*fsm.State, error) {
	asked := time.Now()
	index, err := r.log.ReadIndex(ctx)
	if err != nil {
		return nil, err
	}
	state, err := r.state.At(ctx, index)
	if err != nil {
		return nil, errors.Join(ErrNoLeader, err)
	}
	r.confirmed.Store(&asked)
	reportOf(ctx).readBy(string(freshness.ByRound))
	return state, nil
}

// readyLife is how long a successful round proves that the node is ready.
const readyLife = time.Second

// Ready returns nil if this node is a member, has caught up, and has completed a round
// with the leader within the last second. A round for any request counts, so probes cause
// at most one round per second, and do not wait while this node serves requests. It takes
// no identity, because /readyz needs no credentials.
func (s *Service) Ready(ctx context.Context) error {
	if at := s.replica.confirmed.Load(); at != nil && time.Since(*at) < readyLife {
		return nil
	}
	return s.CatchUp(ctx)
}

// CatchUp is Ready with a new round, for the program that runs this node.
func (s *Service) CatchUp(ctx context.Context) error {
	_, err := s.replica.CatchUp(ctx)
	return err
}
