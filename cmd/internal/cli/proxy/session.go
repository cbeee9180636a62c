package proxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"jeton/client"
	"jeton/cmd/internal/cli"
)

const (
	loginTimeout = 15 * time.Second
	// After failed logins, the pause grows from minPause to maxPause, or to urgentPause in an outage.
	minPause, maxPause = time.Second, time.Minute
	// urgentPause separates the logins that requests cause ahead of time. A service that refuses every token
	// must not use up the account's 1,000 access tokens.
	urgentPause = 5 * time.Second
)

// errOutage marks a login that has failed without a node's refusal.
var errOutage = errors.New("the cluster is unavailable")

// grant is an access token for one service, and where to send it.
type grant struct {
	header  string
	value   client.Secret
	expires time.Time
	// target is where requests go. It differs from recorded, the service's url or nil, only with --to.
	target, recorded *url.URL
}

// logIn gets an access token for a port's service.
func (x *process) logIn(ctx context.Context, p port) (*grant, error) {
	l := x.login
	l.Service = p.service
	token, err := x.jeton.API.Login(ctx, l)
	switch {
	case errors.Is(err, client.ErrUnavailable), errors.Is(err, client.ErrOutcomeUnknown), errors.Is(err, context.DeadlineExceeded):
		return nil, fmt.Errorf("cannot log in as %s, because %w: %w", l.Account, errOutage, x.jeton.Explained(err))
	case err != nil:
		return nil, fmt.Errorf("cannot log in as %s: %w%s", l.Account, x.jeton.Explained(err), advice(l, err))
	}
	g := &grant{header: "Authorization", value: "Bearer " + token.Value, expires: token.Expires, recorded: parseTarget(token.ServiceURL)}
	if token.TokenHeader != "" {
		g.header, g.value = http.CanonicalHeaderKey(token.TokenHeader), token.Value
	}
	if g.target = cmp.Or(p.to, g.recorded); g.target == nil {
		return nil, fmt.Errorf("the service %s does not exist, has no url, or has no rule for %s: ask its owner, or give its address with --to %[1]s=URL", p.service, l.Account)
	}
	if err := x.checkEncrypted(g.target); err != nil {
		return nil, err
	}
	return g, nil
}

// session keeps an access token for one service. Unlike client.Transport, it also renews it while no request
// arrives: only a token that is valid when an outage begins outlasts that outage.
type session struct {
	login func(context.Context) (*grant, error)
	now   func() time.Time
	log   *slog.Logger

	// admitted is the last token that the service has accepted, and earlier the one before.
	admitted, earlier atomic.Pointer[grant]

	mu sync.Mutex
	state
	due     time.Time // of the next login
	pause   time.Duration
	hurried time.Time // when a request last caused a login ahead of time
}

// state is the result of a session's logins.
type state struct {
	latest   *grant        // nil before the first
	fallback *grant        // if set, requests send it instead of latest
	err      error         // of the last login
	running  chan struct{} // closed when the login in progress ends; nil without one
}

// wallClock returns a time without a monotonic reading, which would stand still while the machine sleeps.
func wallClock() time.Time { return time.Now().Round(0) }

// keep logs in whenever that is due, until ctx ends. It polls, because timers also miss a sleep.
func (s *session) keep(ctx context.Context) {
	for s.poll(false); cli.Pause(ctx, minPause); s.poll(false) {
	}
}

// poll starts a login in the background if one is due.
func (s *session) poll(urgent bool) state {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	switch {
	case s.running != nil:
		return s.state
	case !now.Before(s.due):
	case urgent && now.Sub(s.hurried).Abs() >= urgentPause:
		s.hurried = now
	default:
		return s.state
	}
	s.running = make(chan struct{})
	go s.renew()
	return s.state
}

func (s *session) renew() {
	ctx, cancel := context.WithTimeout(context.Background(), loginTimeout)
	defer cancel()
	g, err := s.login(ctx)

	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.running)
	now := s.now()
	if err == nil {
		if s.err != nil {
			s.log.Info("logged in")
		}
		s.state, s.pause, s.due = state{latest: g}, 0, now.Add(max(g.expires.Sub(now)/2, minPause))
		return
	}
	// The command exits with the refusal of its first login.
	if (s.latest != nil || errors.Is(err, errOutage)) && (s.err == nil || s.err.Error() != err.Error()) {
		s.log.Warn("a login has failed, and will be repeated", "error", err)
	}
	if s.pause = min(max(2*s.pause, minPause), maxPause); errors.Is(err, errOutage) {
		s.pause = min(s.pause, urgentPause)
	}
	s.err, s.running, s.due = err, nil, now.Add(s.pause)
}

// token returns a valid access token, or in an outage the last one. It waits for a login only if there is none.
func (s *session) token(ctx context.Context) (*grant, error) {
	st := s.poll(false)
	switch {
	case st.fallback != nil:
		return st.fallback, nil
	case st.latest != nil && (s.now().Before(st.latest.expires) || errors.Is(st.err, errOutage)):
		return st.latest, nil
	case st.running == nil:
		st = s.poll(true)
	}
	return s.await(ctx, st)
}

// await returns the result of the login in progress, or else of the last one.
func (s *session) await(ctx context.Context, st state) (*grant, error) {
	if st.running != nil {
		select {
		case <-st.running:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		st = s.poll(false)
	}
	if st.err == nil || st.latest != nil && errors.Is(st.err, errOutage) {
		return st.latest, nil
	}
	return nil, loginError{st.err}
}

// loginError means that a request has no token.
type loginError struct{ error }

// Unwrap is for errors.Is.
func (e loginError) Unwrap() error { return e.error }

// replace returns the successor of a token that the service has refused, or the same one if there is none.
func (s *session) replace(ctx context.Context, refused *grant) (*grant, error) {
	s.admitted.CompareAndSwap(refused, nil)
	s.mu.Lock()
	if s.fallback == refused {
		s.fallback = nil
	}
	replaced := s.latest != refused && s.now().Before(s.latest.expires) // in an outage, both may have expired
	s.mu.Unlock()
	if replaced {
		return s.token(ctx)
	}
	return s.await(ctx, s.poll(true))
}

// accepted notes a token that the service's guard probably knows.
func (s *session) accepted(g *grant) {
	if s.admitted.Load() != g {
		s.earlier.Store(s.admitted.Swap(g))
	}
}

// fallBack returns to the token that the service has last accepted, until the next login. A guard that reaches
// no node admits only tokens that it has seen, and an outage may begin just after a renewal.
func (s *session) fallBack(unknown *grant) *grant {
	known, now := s.admitted.Load(), s.now()
	if earlier := s.earlier.Load(); known == unknown && earlier != nil && now.Before(earlier.expires) {
		known = earlier // the last one has only reached public paths
	}
	if known == nil || known == unknown {
		return unknown
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fallback = known
	// If the guard's trouble is brief, the next login must come before this token expires.
	if left := known.expires.Sub(now); left > 0 {
		s.due = now.Add(min(s.due.Sub(now), max(left-urgentPause, minPause)))
	}
	return known
}
