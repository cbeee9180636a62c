package peer

import (
	"context"
	"errors"
	"time"
)

// This file decides whether a node may answer a request from its own copy of the state,
// or must first catch up with the leader (docs/internals/consistency.md, "Answering"). It does not know
// what is looked up, how a node gets a lease, or how a round works.

// ReadMode is the setting auth.consistency.
type ReadMode uint8

// The modes.
const (
	ModeLease     ReadMode = iota // yes from this node's state, but only under a lease; the default
	ModeQuorum                    // a round with the leader before every answer
	ModeAvailable                 // yes from the last known state, up to a maximum age
)

// ReadPermit says from which state a node may answer now.
type ReadPermit struct {
	Epoch uint64 // the permit covers only states of this epoch
	Lease bool   // the node has a valid lease
	Stale bool   // the state is not too old for the mode ModeAvailable
	// Confirmed is set if the node has had a lease, which it asked for Age ago.
	Confirmed bool
	Age       time.Duration
	// Outage is set if the request's service has chosen to be answered without a lease for that long.
	Outage bool
}

// ReadState is one immutable state.
type ReadState interface {
	Epoch() uint64
	Mode() ReadMode
}

// ReadSource gives access to a node's state.
type ReadSource[S ReadState] interface {
	// Permit must be called before Current.
	Permit() ReadPermit
	Current() S
	// CatchUp returns a state with everything that any node acknowledged before the
	// call.
	CatchUp(ctx context.Context) (S, error)
}

// ReadBasis is how a node got an answer.
type ReadBasis string

// The ways to an answer.
const (
	ReadByLease ReadBasis = "lease" // from this node's state, under a lease
	ReadByRound ReadBasis = "round" // after a round with the leader
	ReadByStale ReadBasis = "stale" // from the last known state: mode ModeAvailable, or the outage time of a service
)

// ErrMiss is a no from a fresh state.
var ErrMiss = errors.New("freshness: not in a fresh state")

// DecideFresh calls look until it may answer. A yes under a permit counts at once. A no may only
// mean that this node is behind, so look is called again with a fresh state. Decide returns
// ErrMiss for a no, the error of CatchUp if the node cannot know, or the error of look.
func DecideFresh[S ReadState](ctx context.Context, from ReadSource[S], look func(S) (bool, error)) (ReadBasis, error) {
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
	return ReadByRound, err
}

// FreshNow returns how the node may answer yes from its current state, without a round; "" if it may
// not.
func FreshNow[S ReadState](from ReadSource[S], look func(S) (bool, error)) ReadBasis {
	how, yes, err := decideHere(from, look)
	if !yes || err != nil {
		return ""
	}
	return how
}

// decideHere decides from this node's state, if a permit allows it. It must take the permit
// before the state: a later permit proves nothing about an earlier state.
func decideHere[S ReadState](from ReadSource[S], look func(S) (bool, error)) (how ReadBasis, yes bool, err error) {
	permit := from.Permit()
	state := from.Current()
	if how = permit.covers(state); how == "" {
		return "", false, nil
	}
	yes, err = look(state)
	return how, yes, err
}

// covers returns how the permit allows an answer from the state; "" if it does not.
func (p ReadPermit) covers(state ReadState) ReadBasis {
	switch mode := state.Mode(); {
	case p.Epoch != state.Epoch() || mode == ModeQuorum:
		return ""
	case p.Lease:
		return ReadByLease
	case p.Outage, p.Stale && mode == ModeAvailable:
		return ReadByStale
	}
	return ""
}
