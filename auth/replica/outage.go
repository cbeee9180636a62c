package replica

import (
	"context"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
)

// Outage reports whether a request may be admitted from a state without a lease.
type Outage func(peer.ReadPermit, *fsm.State) bool

type outageKey struct{}

// WithOutage returns the context of a request for a service that has an outage time.
func WithOutage(ctx context.Context, allows Outage) context.Context {
	return context.WithValue(ctx, outageKey{}, allows)
}

// HasOutage reports whether the request of the context is for a service that has an outage time.
func HasOutage(ctx context.Context) bool { return ctx.Value(outageKey{}) != nil }

// WithoutOutage is the reverse of WithOutage.
func WithoutOutage(ctx context.Context) context.Context {
	return context.WithValue(ctx, outageKey{}, nil)
}

// forRequest returns the source from which the request of the context is decided.
func forRequest(ctx context.Context, from peer.ReadSource[view]) peer.ReadSource[view] {
	if allows, is := ctx.Value(outageKey{}).(Outage); is {
		return &outageSource{ReadSource: from, allows: allows}
	}
	return from
}

// outageSource is a replica whose permit includes the outage time of one service.
type outageSource struct {
	peer.ReadSource[view]
	allows Outage
	state  view // for which the permit holds
}

// Permit implements peer.ReadSource.
func (s *outageSource) Permit() peer.ReadPermit {
	permit := s.ReadSource.Permit()
	s.state = s.ReadSource.Current()
	permit.Outage = !permit.Lease && s.allows(permit, s.state.State)
	return permit
}

// Current implements peer.ReadSource.
func (s *outageSource) Current() view { return s.state }

// AcceptsFor is Accepts for the request of the context.
func (r *Replica) AcceptsFor(ctx context.Context, look func(*fsm.State) (bool, error)) bool {
	return peer.FreshNow(forRequest(ctx, r), func(v view) (bool, error) { return look(v.State) }) != ""
}

// InOutage reports whether the request of the context is decided by its service's outage time.
func (r *Replica) InOutage(ctx context.Context) bool { return forRequest(ctx, r).Permit().Outage }

// WhileConfirmed returns a context that ends when auth.timeout has passed and this node has lost its lease. A lease
// outlasts an election, so the majority is then out of reach.
func (r *Replica) WhileConfirmed(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	timer := time.AfterFunc(r.timeout, func() {
		for ctx.Err() == nil {
			if permit := r.Permit(); permit.Confirmed && !permit.Lease && r.Current().Mode() != peer.ModeQuorum {
				cancel()
			}
			time.Sleep(r.timeout / 10)
		}
	})
	return ctx, func() { timer.Stop(); cancel() }
}

// OutageBeganBefore reports whether the request's service is in an outage that began more than d ago. A lease
// outlasts the majority by a few seconds, so a node that has one tries a round.
func (r *Replica) OutageBeganBefore(ctx context.Context, d time.Duration) bool {
	allows, is := ctx.Value(outageKey{}).(Outage)
	if !is {
		return false
	}
	permit := r.Permit()
	if permit.Age <= d || !allows(permit, r.state.Current()) {
		return false
	}
	if !permit.Lease {
		return true
	}
	_, err := r.CatchUp(ctx)
	return err != nil
}
