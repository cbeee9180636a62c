package proxy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/model/person"
)

// me is the person for whom a proxy runs with --as-me.
type me struct {
	program *cli.Program
	jeton   *cli.Client
	first   atomic.Pointer[signIn] // nil until a node has accepted a session
}

// signIn says whose a session is.
type signIn struct{ cluster, principal string }

// session is the client.Source of the stored session. It refuses that of a different person or cluster from the
// first, because the proxy's callers would not notice that they act as somebody else, or in production.
func (m *me) session(ctx context.Context) (client.Secret, error) {
	s, err := m.program.CheckedSession(ctx, m.jeton)
	if err != nil {
		return "", err
	}
	principal, err := m.ownerOf(ctx, client.Secret(s.Token))
	if err != nil {
		return "", err
	}
	m.first.CompareAndSwap(nil, &signIn{s.ClusterUUID, principal})
	switch first := m.first.Load(); {
	case first.cluster != s.ClusterUUID:
		return "", m.program.NeedsSignIn(m.jeton, "your sign-in is for a different cluster from the one with which the proxy started, so restart the proxy, or return to that cluster")
	case !person.Same(first.principal, principal):
		return "", m.program.NeedsSignIn(m.jeton, "somebody else has signed in since the proxy started, so restart the proxy, or sign in again")
	}
	return client.Secret(s.Token), nil
}

// ownerOf asks a node, so that no token is ever issued for a different person.
func (m *me) ownerOf(ctx context.Context, session client.Secret) (principal string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "/_security/_authenticate", http.NoBody)
	if err != nil {
		return "", err
	}
	req.Header.Set("Authorization", "Bearer "+session.Reveal())
	response, err := m.jeton.API.Do(req)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	var who struct{ Username string }
	if json.NewDecoder(response.Body).Decode(&who) != nil || who.Username == "" {
		return "", fmt.Errorf("the response of %s %w", m.jeton.Where(nil), cli.ErrNotExpected)
	}
	return who.Username, nil
}

// name is for messages.
func (m *me) name() string {
	if first := m.first.Load(); first != nil {
		return cli.Visible(first.principal)
	}
	return "yourself"
}

// followSignIn returns an error if the person must sign in before a request can pass. It logs in at once when the
// stored session has changed, so the first request after `jeton login` works. An account's proxy has nothing to do.
func (r *route) followSignIn(ctx context.Context) error {
	m := r.process.me
	if m == nil {
		return nil
	}
	stored := m.program.StoredToken(m.jeton)
	changed := *r.lastSession.Swap(&stored) != stored
	if !changed && r.signInError() == nil {
		return nil
	}
	r.session.Refresh(ctx, changed) // an unchanged session works again when a role returns
	return r.signInError()
}

// signInError returns the error of the last login, if the person must sign in.
func (r *route) signInError() error {
	if err := r.session.State().Err; errors.Is(err, cli.ErrNeedsSignIn) {
		return err
	}
	return nil
}
