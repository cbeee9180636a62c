package freshness

import (
	"context"
	"errors"
	"time"
)

// Mode is the setting auth.consistency.
type Mode uint8

// The modes.
const (
	Lease     Mode = iota // yes from this node's state, but only under a lease; the default
	Quorum                // a round with the leader before every answer
	Available             // yes from the last known state, up to a maximum age
)

// Permit says from which state a node may answer now.
type Permit struct {
	Epoch uint64 // the permit covers only states of this epoch
	Lease bool   // the node has a valid lease
	Stale bool   // the state is not too old for the mode Available
	// Confirmed is set if the node has had a lease, which it asked for Age ago.
	Confirmed bool
	Age       time.Duration
	// Outage is set if the request's service has chosen to be answered without a lease for that long.
	Outage bool
}

// State is one immutable state.
type State interface {
	Epoch() uint64
	Mode() Mode
}

// Source gives access to a node's state.
type Source[S State] interface {
	// Permit must be called before Current.
	Permit() Permit
	Current() S
	// CatchUp returns a state with everything that any node acknowledged before the
	// call.
	CatchUp(ctx context.Context) (S, error)
}

// Read is how a node got an answer.
type Read string

// The ways to an answer.
const (
	ByLease Read = "lease" // from this node's state, under a lease
	ByRound Read = "round" // after a round with the leader
	ByStale Read = "stale" // from the last known state: mode Available, or the outage time of a service
)

// ErrMiss is a no from a fresh state.
var ErrMiss = errors.New("freshness: not in a fresh state")

// Decide calls look until it may answer. A yes under a permit counts at once. A no may only
// mean that this node is behind, so look is called again with a fresh state. Decide returns
// ErrMiss for a no, the error of CatchUp if the node cannot know, or the error of look.
func Decide[S State](ctx context.Context, from Source[S], look func(S) (bool, error)) (Read, error) {
	if how, yes, err := decideHere(from, look); yes || err != nil {
		return how, err
	}
	state, err := from.CatchUp(ctx)
	if err != nil {
		return "", err
	}
	yes, err := look(state)
	if err == nil && !yes {
		err = ErrMiss
	}
	return ByRound, err
}

// Now returns how the node may answer yes from its current state, without a round; "" if it may
// not.
func Now[S State](from Source[S], look func(S) (bool, error)) Read {
	how, yes, err := decideHere(from, look)
	if !yes || err != nil {
		return ""
	}
	return how
}

// decideHere decides from this node's state, if a permit allows it. It must take the permit
// before the state: a later permit proves nothing about an earlier state.
func decideHere[S State](from Source[S], look func(S) (bool, error)) (how Read, yes bool, err error) {
	permit := from.Permit()
	state := from.Current()
	if how = permit.covers(state); how == "" {
		return "", false, nil
	}
	yes, err = look(state)
	return how, yes, err
}

// covers returns how the permit allows an answer from the state; "" if it does not.
func (p Permit) covers(state State) Read {
	switch mode := state.Mode(); {
	case p.Epoch != state.Epoch() || mode == Quorum:
		return ""
	case p.Lease:
		return ByLease
	case p.Outage, p.Stale && mode == Available:
		return ByStale
	}
	return ""
}
