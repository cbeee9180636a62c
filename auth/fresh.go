package auth

import (
	"context"
	"errors"
	"time"

	"jeton/auth/replica"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/token"
)

// ErrMiss: look returned no for an up-to-date state.
var ErrMiss = peer.ErrMiss

// Fresh returns an up-to-date state of this node: after a round with the leader it has
// every change that any node had acknowledged before the call.
func (s *Core) Fresh(ctx context.Context) (*fsm.State, error) { return s.Replica.Fresh(ctx) }

// Ready returns nil if this node is a member, has caught up, and has completed a round
// with the leader within the last second. A round for any request counts, so probes cause
// at most one round per second, and do not wait while this node serves requests. It takes
// no identity, because /readyz needs no credentials.
func (s *Service) Ready(ctx context.Context) error {
	if err := s.core.Replica.Ready(ctx); err != nil {
		return err
	}
	return s.core.checkCreated()
}

// checkCreated fails between the first election of a new cluster and its first record, which has the password.
func (s *Core) checkCreated() error {
	if s.State.Current().Cluster() == nil {
		return &NotReadyError{Reason: "the cluster is being created; try again in a moment"}
	}
	return nil
}

// CatchUp is Ready with a new round, for the program that runs this node.
func (s *Core) CatchUp(ctx context.Context) error {
	if _, err := s.Replica.CatchUp(ctx); err != nil {
		return err
	}
	return s.checkCreated()
}

// Throttle pauses during a flood if the Authorization header has a token that this node does not
// know. A server calls it before any other work for a request, so that valid requests
// overtake a burst of guesses. It decides nothing: the token may be new.
//
// The pause reveals whether a token is valid, even if the request is never authenticated. So there
// is none if the audit log must record each use of a valid token.
func (s *Service) Throttle(authorization string) {
	if s.core.Replica.Flooded() && !s.core.Audit.recordsSuccess() && s.core.unknownToken(authorization) {
		replica.Pause()
	}
}

// unknownToken is false for passwords, which have their own queues.
func (s *Core) unknownToken(authorization string) bool {
	v, state := inHeader(authorization, true).Value, s.State.Current()
	var c Credential
	switch s.Directory.kindOf(state, v).name {
	case token.KindService:
		if _, inFile := s.Directory.FileToken(v.Bearer.Account(), v.Bearer.Name); inFile {
			return false // its hash is too slow to compare here
		}
		c = serviceTokenOf(v.Bearer)
	case token.KindAccess:
		c = &accessTokenCredential{OAuth: v.OAuth, secret: token.SecretFrom(v.Text.Reveal()), accepts: isNoSession}
	default:
		return false
	}
	_, err := c.identify(s.Directory, state)
	return errors.Is(err, ErrInvalid)
}

func reportRead(ctx context.Context, read peer.ReadBasis) { ReportOf(ctx).readBy(string(read)) }

// MinUnused is the shortest time that can be asked for: uses are recorded by the hour,
// and this node may not know the latest ones of other nodes yet.
const MinUnused = time.Hour

// UnusedIn returns an up-to-date state for a list, and a function that reports whether a record
// that was last touched at a time belongs in the list.
func (s *Core) UnusedIn(ctx context.Context, unusedFor time.Duration) (*fsm.State, func(touched int64) bool, error) {
	if unusedFor != 0 && unusedFor < MinUnused {
		return nil, nil, &ArgumentError{"[unused_for] must be at least 1h: uses are recorded by the hour"}
	}
	state, err := s.Fresh(ctx)
	since := s.now().Add(-unusedFor).UnixMilli()
	return state, func(touched int64) bool { return unusedFor == 0 || touched <= since }, err
}
