package protect

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"jeton/auth"
	"jeton/auth/replica"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/clustersettings"
)

// KeepOutages lets this node honour the outage times of services until ctx ends. It is for the program that
// runs the node, which calls StopOutages before an orderly stop.
func (s *Local) KeepOutages(ctx context.Context) { s.outages.Run(ctx) }

// StopOutages ends KeepOutages, and records that revocations need not warn about this node while it is down.
func (s *Local) StopOutages(ctx context.Context) error { return s.outages.Stop(ctx) }

// leaving is the request of topicLeaving.
type leaving struct {
	Node  string        `json:"node"`
	Pause time.Duration `json:"pause"`
}

// Removing runs the removal of a member, and first tells it to decide nothing more without a lease. Revocations
// then need not warn about it once it is gone. They do if it has not heard of this.
func (s *Local) Removing(ctx context.Context, id string, remove func() error) error {
	tell := func(pause time.Duration) {
		if s.core.State.Current().Outages().InUse() {
			body, _ := json.Marshal(leaving{id, pause}) // a string and a number cannot fail
			auth.Ask[peer.RawResponse](context.WithoutCancel(ctx), s.core.Peers, topicLeaving, body)
		}
	}
	tell(time.Minute)
	err := remove()
	if err != nil {
		tell(0)
	}
	return err
}

// prepareToLeave answers topicLeaving.
func (s *Service) prepareToLeave(ctx context.Context, body []byte) ([]byte, error) {
	var r leaving
	if err := json.Unmarshal(body, &r); err != nil || r.Node != s.core.Peers.Self().ID {
		return nil, err
	}
	// Without a majority nobody is removed, and the node could not write the row that ends its pause.
	if _, err := s.core.Replica.CatchUp(ctx); err != nil && r.Pause > 0 {
		return nil, err
	}
	return nil, s.outages.Pause(ctx, r.Pause)
}

// checkMember implements outage.Config.CheckMember. A node can resume under an id that its repair then retires. A
// new row would replace the one that the repair has marked as stopped, and make revocations warn for the outage time.
func (s *Service) checkMember(ctx context.Context) error {
	state, err := s.core.Fresh(ctx)
	if err == nil && state.Removed(s.core.Peers.Self().ID) {
		return &auth.NotReadyError{Reason: "this node is no longer a member of the cluster; ask another node"}
	}
	return err
}

// withOutage lets the request of the context be admitted without a lease, for as long as the service has
// chosen. floor is the index of the last revocation that the guard who asks has learned of.
func (s *Service) withOutage(ctx context.Context, service string, floor uint64) context.Context {
	if _, chosen := s.core.State.Current().Outages().Service(service); !chosen {
		return ctx
	}
	return replica.WithOutage(ctx, func(permit peer.ReadPermit, state *fsm.State) bool {
		return state.Index() >= floor && s.outages.Left(permit, state, service) > 0
	})
}

// refusalInOutage returns what a failed authentication means at a node without a lease. A credential that it
// does not know may be new, so the node cannot decide. An observed service gets the request anyway.
func refusalInOutage(err error, observed bool) error {
	refusal, decided := errors.AsType[*auth.AuthenticationError](err)
	switch {
	case observed && !decided:
		return (&auth.AuthenticationError{Kind: auth.BadBearer}).Because(auth.CauseOf(err))
	case observed || !decided || refusal.Kind == auth.MissingCredentials || refusal.Kind == auth.TokenExpired || refusal.Kind == auth.BadJWT:
		return err
	}
	return &auth.NotReadyError{Reason: "this node has no lease and does not know the credential; try again later"}
}

// mayCarry reports whether a guard may keep a caller for outages in a new session. The guard tells the service
// the roles that it has learned, so they must be the same.
func (s *Service) mayCarry(state *fsm.State, name string, admitted *auth.Admission) bool {
	p := s.policies.named(state, name)
	if admitted == nil || p == nil || p.record.Outage == 0 {
		return false
	}
	who, err := s.core.Directory.Identify(&admitted.Basis, state)
	return err == nil && who.ServiceAccount && p.takesTokenOf(who) && slices.Equal(admitted.Roles, who.ExistingRoles())
}

// stateForSession returns the state from which a guard gets its terms. Unless it is fresh, the node can
// open no session, but still answers the guard's checks.
func (s *Service) stateForSession(ctx context.Context, name string, floor uint64) (state *fsm.State, fresh bool, err error) {
	current := s.core.State.Current()
	if _, chosen := current.Outages().Service(name); !chosen && clustersettings.AuthOf(current).Consistency != clustersettings.Available {
		state, err = s.core.Fresh(ctx)
		return state, true, err
	}
	caughtUp, err := s.core.Replica.CatchUp(ctx)
	if err == nil {
		return caughtUp.State, true, nil
	}
	if s.core.Replica.AcceptsFor(s.withOutage(ctx, name, floor), func(stale *fsm.State) (bool, error) {
		state = stale
		return s.policies.named(stale, name) != nil, nil
	}) {
		return state, false, nil
	}
	return nil, false, err
}

// confirmedState returns a state that needs no outage time, or nil if this node cannot get one.
func (s *Service) confirmedState(ctx context.Context) (confirmed *fsm.State) {
	_ = s.core.Replica.Decide(ctx, func(state *fsm.State) (bool, error) { // after an error, this has not been called
		confirmed = state
		return true, nil
	})
	return confirmed
}
