package client

import (
	"cmp"
	"context"
	"hash/maphash"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// After failed logins, the pause grows from minPause to maxPause, or to urgentPause in an outage.
	minPause, maxPause = time.Second, time.Minute
	// urgentPause separates the logins that requests cause ahead of time. A service that refuses every token
	// must not use up the account's 1,000 access tokens.
	urgentPause = 5 * time.Second
	// usualLife is the longest lifetime that a token has without outlast. While it keeps a longer one, a
	// tokenSource logs in every recheckEvery, to notice a new secret or a change of the service.
	usualLife, recheckEvery = time.Hour, 10 * time.Minute
	// loginPatience is how long a request that has some token waits for a better one. The nodes may hang.
	loginPatience = time.Second
)

// passedHeader marks a 401 that comes from the service, and not from its guard. The value is passedAdmitted if the
// guard has accepted the token, and different if only a public path or mode observe has let the request pass.
const passedHeader, passedAdmitted = "X-Jeton-Passed", "admitted"

// undecidedHeader marks the 503 of a guard that cannot decide about a token.
const undecidedHeader = "X-Jeton-Undecided"

// refusesToken reports whether a response is a 401 that a new token might avoid.
func refusesToken(resp *http.Response) bool {
	return resp.StatusCode == http.StatusUnauthorized && resp.Header.Get(passedHeader) != passedAdmitted
}

// A tokenSource keeps an access token for one service, and decides which token each request carries.
type tokenSource struct {
	login func(context.Context) (*AccessToken, error) // must set its own timeout, and outlast its context
	// outlast, if set, is login for a token that lives for twice the service's outage time.
	outlast func(context.Context) (*AccessToken, error)
	now     func() time.Time
	log     *slog.Logger
	// onDemand is set if only requests start logins, and their callers can handle a login's error.
	onDemand bool

	// admitted is the last token that the service has accepted, and earlier the one before.
	admitted, earlier atomic.Pointer[AccessToken]
	// destination is from the latest login that named a url. It is nil if the tokens are not confined to a service.
	destination atomic.Pointer[destination]

	mu sync.Mutex
	loginState
	due       time.Time // of the next login
	pause     time.Duration
	hurried   time.Time // when a request last caused a login ahead of time
	keepUntil time.Time // half of latest's life; zero if the service has refused it

	nextOutlast time.Time // only the login in progress uses it
}

// loginState is the result of a tokenSource's logins.
type loginState struct {
	latest   *AccessToken  // nil before the first
	fallback *AccessToken  // if set, requests send it instead of latest
	err      error         // of the last login
	running  chan struct{} // closed when the login in progress ends; nil without one
	began    time.Time     // of the login in progress
	overdue  bool          // requests should wait for that login
}

// usable reports whether there is a valid token, or in an outage any token.
func (st loginState) usable(now time.Time) bool {
	return st.latest != nil && (now.Before(st.latest.Expires) || isOutage(st.err))
}

// wallClock returns a time without a monotonic reading, which would stand still while the machine sleeps.
func wallClock() time.Time { return time.Now().Round(0) }

// current returns the state without starting a login.
func (s *tokenSource) current() loginState {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.loginState
}

// poll starts a login in the background if one is due.
func (s *tokenSource) poll(ctx context.Context, urgent bool) loginState {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.now()
	switch {
	case s.running != nil:
		return s.loginState
	case !now.Before(s.due), s.onDemand && !s.usable(now):
	case urgent && now.Sub(s.hurried).Abs() >= urgentPause:
		s.hurried = now
	default:
		return s.loginState
	}
	// Without requests, the login that was to end the fallback before its expiry has not happened.
	if s.onDemand && s.err == nil && s.fallback != nil && !now.Before(s.fallback.Expires) && s.usable(now) {
		s.fallback = nil
	}
	s.running, s.began = make(chan struct{}), now
	// After an idle time, the token may expire within the outage time. The guard must see its successor instead.
	// If the last login has failed, the nodes may hang, so a request waits only if the token may not last until the next.
	idle := now.Sub(s.due)
	expiresSoon := s.latest != nil && now.Before(s.latest.Expires) && s.latest.Expires.Sub(now) < 2*idle
	s.overdue = s.outlast != nil && idle > loginPatience && (s.err == nil || expiresSoon)
	go s.renew(ctx)
	return s.loginState
}

// keepable returns the latest token, or nil if that needs a successor.
func (s *tokenSource) keepable() *AccessToken {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.now().Before(s.keepUntil) {
		return s.latest
	}
	return nil
}

// next logs in, and returns the token to use from now on. That is the same one after a recheck without news.
func (s *tokenSource) next(ctx context.Context) (*AccessToken, error) {
	mayOutlast := s.outlast != nil && !s.now().Before(s.nextOutlast)
	if !mayOutlast || s.keepable() != nil {
		g, err := s.login(ctx)
		if kept := s.keepable(); err == nil && kept != nil && s.outlast != nil && s.sameSetup(kept, g) {
			return kept, nil
		}
		if err != nil || !mayOutlast {
			return g, err
		}
	}
	g, err := s.outlast(ctx)
	if err == nil {
		// A service that refuses every token must not fill the account's limits with long-lived ones. This
		// allows five at once, and then eight in each lifetime.
		now := s.now()
		life := g.Expires.Sub(now)
		s.nextOutlast = now.Add(max(s.nextOutlast.Sub(now), -life/2) + life/8)
	}
	return g, err
}

// sameSetup reports whether two tokens come from the same secret, and are sent in the same way.
// A proxy also replaces its token when the service's url changes.
func (s *tokenSource) sameSetup(a, b *AccessToken) bool {
	return a.secret == b.secret && a.TokenHeader == b.TokenHeader && (s.onDemand || a.ServiceURL == b.ServiceURL)
}

// setLogin makes s get its tokens by calling getToken with l.
func (s *tokenSource) setLogin(l Login, getToken func(context.Context, Login) (AccessToken, error)) {
	login := func(outlast bool) func(context.Context) (*AccessToken, error) {
		return detached(func(ctx context.Context) (AccessToken, error) {
			l, secret := l, uint64(0)
			l.Outlast, l.Token = outlast, noting(l.Token, &secret)
			token, err := getToken(ctx, l)
			token.secret = secret
			if err == nil && l.Service != "" {
				err = s.learn(token.ServiceURL, token.ServiceRoot)
			}
			return token, err
		})
	}
	s.login = login(false)
	if l.Service != "" {
		s.outlast = login(true)
	}
}

var secretSeed = maphash.MakeSeed()

// noting returns a source that stores a digest of each secret that it reads, or nil for nil.
func noting(read Source, digest *uint64) Source {
	if read == nil {
		return nil
	}
	return func(ctx context.Context) (Secret, error) {
		secret, err := read(ctx)
		*digest = maphash.String(secretSeed, string(secret))
		return secret, err
	}
}

func (s *tokenSource) renew(ctx context.Context) {
	g, err := s.next(ctx)

	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.running)
	now := s.now()
	if err == nil {
		if s.err != nil {
			s.log.Info("logged in")
		}
		left := g.Expires.Sub(now)
		if g != s.latest {
			s.keepUntil = now.Add(left / 2)
		}
		wait := s.keepUntil.Sub(now)
		if left > usualLife {
			wait = min(wait, recheckEvery)
		}
		s.loginState, s.pause, s.due = loginState{latest: g}, 0, now.Add(max(wait, minPause))
		return
	}
	// The proxy exits with the refusal of its first login.
	if (s.latest != nil || isOutage(err)) && (s.err == nil || s.err.Error() != err.Error()) {
		s.log.Warn("a login has failed, and will be repeated", "error", err)
	}
	if s.pause = min(max(2*s.pause, minPause), maxPause); isOutage(err) {
		s.pause = min(s.pause, urgentPause)
	}
	s.err, s.running, s.overdue, s.due = err, nil, false, now.Add(s.pause)
}

// token returns a valid access token, or in an outage the last one. It waits for a login only if there is none,
// and briefly for an overdue one. An impatient caller gets the expired token after a second, because the nodes may hang.
func (s *tokenSource) token(ctx context.Context, impatient bool) (*AccessToken, error) {
	st := s.poll(ctx, false)
	if st.usable(s.now()) {
		if st.overdue {
			if g, err := s.await(ctx, st, time.After(st.began.Add(loginPatience).Sub(s.now()))); err == nil {
				return g, nil
			}
		}
		return cmp.Or(st.fallback, st.latest), nil
	}
	if st.running == nil {
		st = s.poll(ctx, true)
	}
	var giveUp <-chan time.Time
	if impatient && st.latest != nil {
		giveUp = time.After(st.began.Add(loginPatience).Sub(s.now()))
	}
	return s.await(ctx, st, giveUp)
}

// await returns the result of the login in progress, or else of the last one. At giveUp it returns the old token.
func (s *tokenSource) await(ctx context.Context, st loginState, giveUp <-chan time.Time) (*AccessToken, error) {
	if st.running != nil {
		select {
		case <-st.running:
		case <-giveUp:
			return cmp.Or(st.fallback, st.latest), nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		st = s.current()
	}
	if st.err == nil || st.latest != nil && isOutage(st.err) {
		return cmp.Or(st.fallback, st.latest), nil
	}
	return nil, st.err
}

// roundTrip sends a request with the token g. If the request is repeatable, it tries a different token after
// a guard could not decide about the first, and after a 401 that is not marked as the service's own.
func (s *tokenSource) roundTrip(ctx context.Context, g *AccessToken, repeatable bool, send func(*AccessToken) (*http.Response, error)) (resp *http.Response, err error) {
	try := func(with *AccessToken) {
		if resp != nil {
			if with == g || !repeatable {
				return
			}
			_ = resp.Body.Close()
		}
		g = with
		// A 5xx may come from a load balancer, before any guard has seen the token.
		if resp, err = send(g); err == nil && !refusesToken(resp) && resp.StatusCode < http.StatusInternalServerError {
			s.accepted(g)
		}
	}
	try(g)
	if err == nil && resp.StatusCode == http.StatusServiceUnavailable && resp.Header[undecidedHeader] != nil {
		try(s.fallBack(g))
	}
	if err == nil && refusesToken(resp) {
		repeatable = repeatable && resp.Header[passedHeader] == nil
		needsLogin := s.onDemand && repeatable
		if fresh, failure := s.replace(ctx, g, needsLogin); failure == nil {
			try(fresh)
		} else if needsLogin { // otherwise the service's response stands
			_ = resp.Body.Close()
			return nil, failure
		}
	}
	return resp, err
}

// replace returns the successor of a token that the service has refused, or the same one if there is none.
// Only a patient caller waits for a slow login.
func (s *tokenSource) replace(ctx context.Context, refused *AccessToken, patient bool) (*AccessToken, error) {
	s.admitted.CompareAndSwap(refused, nil)
	s.mu.Lock()
	fellBack := s.fallback == refused // whatever has ended it may have ended the latest token too
	if fellBack {
		s.fallback = nil
	}
	if s.latest == refused || fellBack {
		s.keepUntil = time.Time{}
	}
	replaced := !fellBack && s.latest != refused && s.now().Before(s.latest.Expires) // in an outage, both may have expired
	var giveUp <-chan time.Time
	if !patient || isOutage(s.err) { // the nodes may hang
		giveUp = time.After(urgentPause)
	}
	s.mu.Unlock()
	if replaced {
		return s.token(ctx, false)
	}
	return s.await(ctx, s.poll(ctx, true), giveUp)
}

// accepted notes a token that the service's guard probably knows.
func (s *tokenSource) accepted(g *AccessToken) {
	if s.admitted.Load() != g {
		s.earlier.Store(s.admitted.Swap(g))
	}
}

// fallBack returns to the token that the service has last accepted, until the next login. A guard that reaches
// no node admits only tokens that it has seen, and an outage may begin just after a renewal.
func (s *tokenSource) fallBack(unknown *AccessToken) *AccessToken {
	known, now := s.admitted.Load(), s.now()
	if earlier := s.earlier.Load(); known == unknown && earlier != nil {
		known = earlier // the last one has only reached public paths, or a node without a lease has admitted it
	}
	if known == nil || known == unknown {
		return unknown
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fallback = known
	// If the guard's trouble is brief, the next login must come before this token expires.
	if left := known.Expires.Sub(now); left > 0 {
		s.due = now.Add(min(s.due.Sub(now), max(left-urgentPause, minPause)))
	}
	return known
}
