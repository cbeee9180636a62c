package security

import (
	"context"
	"errors"
	"math"
	"slices"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/clustersettings"
	"jeton/internal/freshness"
	"jeton/security/internal/replica"
)

// KeepOutages lets this node honour the outage times of services until ctx ends. It is for the program that
// runs the node, which calls StopOutages before an orderly stop.
func (s *Service) KeepOutages(ctx context.Context) { s.outages.Run(ctx) }

// StopOutages ends KeepOutages, and records that revocations need not warn about this node while it is down.
func (s *Service) StopOutages(ctx context.Context) error { return s.outages.Stop(ctx) }

// PrepareRemoval tells a member to decide nothing more without a lease, so that revocations need not warn about
// it once it is gone. They do if it does not hear of this.
func (s *Service) PrepareRemoval(ctx context.Context, id string) {
	if s.state.Current().Outages().InUse() {
		ask(ctx, s.peers, topicLeaving, []byte(id), func(peer.Member, []byte) error { return nil })
	}
}

// prepareToLeave answers topicLeaving. The row is this node's change, which needs no privilege of the caller.
func (s *Service) prepareToLeave(ctx context.Context, id []byte) ([]byte, error) {
	if string(id) != s.peers.Self().ID {
		return nil, nil
	}
	return nil, s.outages.Pause(WithRequest(ctx, nil))
}

// strictGuard is the floor of a guard that states none, because its release has no outages.
const strictGuard = math.MaxUint64

// withOutage lets the request of the context be admitted without a lease, for as long as the service has
// chosen. floor is the index of the last revocation that the guard who asks has learned of.
func (s *Service) withOutage(ctx context.Context, service string, floor uint64) context.Context {
	if _, chosen := s.state.Current().Outages().Service(service); !chosen {
		return ctx
	}
	return replica.WithOutage(ctx, func(permit freshness.Permit, state *fsm.State) bool {
		return state.Index() >= floor && s.outages.Left(permit, state, service) > 0
	})
}

// floorOf returns the floor that a guard has stated, if any.
func floorOf(stated *uint64) uint64 {
	if stated == nil {
		return strictGuard
	}
	return *stated
}

// refusalInOutage returns what a failed authentication means at a node without a lease. A credential that it
// does not know may be new, so the node cannot decide. An observed service gets the request anyway.
func refusalInOutage(err error, observed bool) error {
	refusal, decided := errors.AsType[*AuthenticationError](err)
	switch {
	case observed && !decided:
		return &AuthenticationError{Kind: BadBearer, cause: causeOf(err)}
	case observed || !decided || refusal.Kind == MissingCredentials || refusal.Kind == TokenExpired || refusal.Kind == BadJWT:
		return err
	}
	return &NotReadyError{Reason: "this node has no lease and does not know the credential; try again later"}
}

// mayCarry reports whether a guard may keep a caller for outages in a new session. The guard tells the service
// the roles that it has learned, so they must be the same.
func (s *Service) mayCarry(state *fsm.State, name string, admitted *admission) bool {
	p := s.directory.policies.named(state, name)
	if admitted == nil || p == nil || p.record.Outage == 0 {
		return false
	}
	who, err := s.directory.identify(&admitted.basis, state)
	return err == nil && who.validAt(p) && slices.Equal(admitted.Roles, who.existingRoles())
}

// stateForSession returns the state from which a guard gets its terms. Unless it is fresh, the node can
// open no session, but still answers the guard's checks.
func (s *Service) stateForSession(ctx context.Context, name string, floor *uint64) (state *fsm.State, fresh bool, err error) {
	current := s.state.Current()
	if _, chosen := current.Outages().Service(name); floor == nil || !chosen && clustersettings.AuthOf(current).Consistency != clustersettings.Available {
		state, err = s.Fresh(ctx)
		return state, true, err
	}
	caughtUp, err := s.replica.CatchUp(ctx)
	if err == nil {
		return caughtUp.State, true, nil
	}
	if s.replica.AcceptsFor(s.withOutage(ctx, name, *floor), func(stale *fsm.State) (bool, error) {
		state = stale
		return s.directory.policies.named(stale, name) != nil, nil
	}) {
		return state, false, nil
	}
	return nil, false, err
}
