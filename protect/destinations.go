package protect

import (
	"context"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/service"
	"jeton/store/oauth"
)

// These methods tell the token service what it must know about services.

// URL implements oauth.Services.
func (s *Local) URL(state *fsm.State, name string) (url string, exists bool) {
	if p := s.policies.named(state, name); p != nil {
		return p.URL, true
	}
	return "", false
}

// Destination implements oauth.Services.
func (s *Local) Destination(ctx context.Context, owner auth.Identity) (oauth.Destination, error) {
	state := s.core.State.Current()
	p := s.admitting(state, owner)
	if p == nil {
		return oauth.Destination{}, nil
	}
	to := oauth.Destination{URL: p.URL, TokenHeader: p.TokenHeader}
	if p.TLS == service.AutoTLS {
		ca, err := s.serviceCA(ctx, state, p)
		if err != nil {
			return oauth.Destination{}, err
		}
		to.Root = ca.Root()
	}
	return to, nil
}

// OutageTime implements oauth.Services.
func (s *Local) OutageTime(state *fsm.State, owner auth.Identity) time.Duration {
	p := s.admitting(state, owner) // a token's lifetime must tell nobody else about the service
	switch {
	case p == nil || !termsIn(state, p.record).outlasts:
		return 0
	case p.observes() && !p.ForwardKeys:
		return 0 // everybody passes in an outage, and no 401 would tell a client that its token was revoked
	}
	return time.Duration(p.record.Outage) * time.Millisecond
}

// admitting returns the service to which a token is confined, or nil unless that admits its owner.
func (s *Service) admitting(state *fsm.State, owner auth.Identity) *policy {
	p := s.policies.named(state, owner.Service)
	if !p.mayAdmit(owner, s.core.Now()) {
		return nil
	}
	return p
}
