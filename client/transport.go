package client

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"
)

const (
	loginTimeout = time.Minute
	// loginPause separates logins that nobody is waiting for, and those after a 401. A service
	// that refuses every token must not use up the account's 1,000 access tokens.
	loginPause = 5 * time.Second
)

// Transport returns an [http.RoundTripper] that adds an access token to each request, and sends
// it with base, or with [http.DefaultTransport] if base is nil.
//
// It logs in on the first request. After half of the token's lifetime, a request renews it
// in the background, so a short outage of Jeton goes unnoticed. After a 401 it logs in again, at
// most once in five seconds, and repeats the request if its body allows that.
//
// While no node can log it in, it keeps sending the last access token, even after its expiry. A service with an
// outage time accepts that.
//
// With [Login].Service, it sends the token in that service's token_header, if there is one.
//
// Every server that you call through it receives the token. A redirect gets it only while scheme,
// host and port stay the same.
func (c *Client) Transport(l Login, base http.RoundTripper) http.RoundTripper {
	if base == nil {
		base = http.DefaultTransport
	}
	return &loginTransport{base: base, toJeton: c.transport, login: func(ctx context.Context) (AccessToken, error) { return c.Login(ctx, l) }}
}

type loginTransport struct {
	base    http.RoundTripper
	toJeton http.RoundTripper
	login   func(context.Context) (AccessToken, error)

	mu        sync.Mutex
	current   *AccessToken // nil if there is none
	last      *AccessToken // the latest, even if it has expired or a service has refused it
	outage    bool         // no node could decide about the latest login
	renewAt   time.Time
	discarded time.Time     // when a 401 last made it give up a token
	pending   *pendingLogin // nil if no login is running
}

// pendingLogin is a login that all waiting requests share.
type pendingLogin struct {
	began time.Time
	done  chan struct{} // closed when the fields below are set
	token AccessToken
	err   error
}

func (t *loginTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if leftOrigin(req) {
		return t.base.RoundTrip(req)
	}
	token, err := t.token(req.Context(), !isStream(req))
	if err != nil {
		if req.Body != nil {
			_ = req.Body.Close()
		}
		return nil, err
	}
	resp, err := t.base.RoundTrip(withToken(req, token))
	if err != nil || resp.StatusCode != http.StatusUnauthorized || !t.discard(token) || isStream(req) {
		return resp, err
	}
	_ = resp.Body.Close()
	if token, err = t.token(req.Context(), false); err != nil {
		return nil, err
	}
	again := withToken(req, token)
	if req.GetBody != nil {
		if again.Body, err = req.GetBody(); err != nil {
			return nil, err
		}
	}
	return t.base.RoundTrip(again)
}

// CloseIdleConnections is called by [http.Client.CloseIdleConnections]. It also closes the idle
// connections to Jeton, which logins leave behind.
func (t *loginTransport) CloseIdleConnections() {
	for _, transport := range []http.RoundTripper{t.base, t.toJeton} {
		if closer, ok := transport.(interface{ CloseIdleConnections() }); ok {
			closer.CloseIdleConnections()
		}
	}
}

func withToken(req *http.Request, token *AccessToken) *http.Request {
	req = req.Clone(req.Context())
	if req.Header == nil {
		req.Header = http.Header{}
	}
	if token.TokenHeader != "" {
		req.Header.Set(token.TokenHeader, token.Value.Reveal())
	} else {
		req.Header.Set("Authorization", "Bearer "+token.Value.Reveal())
	}
	return req
}

// leftOrigin reports whether the redirects that led to req ever changed the origin. Another
// server must neither get the token nor choose where it is used.
func leftOrigin(req *http.Request) bool {
	for req.Response != nil {
		from := req.Response.Request
		if from == nil || from.URL.Scheme != req.URL.Scheme || !strings.EqualFold(from.URL.Host, req.URL.Host) {
			return true
		}
		req = from
	}
	return false
}

// token returns a valid access token, or in an outage the last one. It waits for a login only if there is none.
// If the request can be repeated after a 401, it stops waiting soon, because the nodes may hang.
func (t *loginTransport) token(ctx context.Context, repeatable bool) (*AccessToken, error) {
	t.mu.Lock()
	now, last := time.Now().Round(0), t.last // the monotonic clock may stand still while the machine sleeps
	usable := t.current != nil && now.Before(t.current.Expires) || t.outage && last != nil
	if t.pending == nil && (!usable || !now.Before(t.renewAt)) {
		t.pending = &pendingLogin{began: now, done: make(chan struct{})}
		go t.renew(context.WithoutCancel(ctx), t.pending) // other requests may still need it
	}
	pending := t.pending
	t.mu.Unlock()
	if usable {
		return last, nil
	}
	var impatient <-chan time.Time
	if repeatable && last != nil {
		impatient = time.After(time.Until(pending.began.Add(time.Second)))
	}
	select {
	case <-impatient:
		return last, nil
	case <-pending.done:
		if isOutage(pending.err) && last != nil {
			return last, nil
		}
		return &pending.token, pending.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// isOutage reports whether a login has failed without a node's refusal.
func isOutage(err error) bool {
	return errors.Is(err, ErrUnavailable) || errors.Is(err, ErrOutcomeUnknown) || errors.Is(err, context.DeadlineExceeded)
}

func (t *loginTransport) renew(ctx context.Context, p *pendingLogin) {
	defer close(p.done)
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	p.token, p.err = t.login(ctx)

	t.mu.Lock()
	defer t.mu.Unlock()
	t.pending, t.renewAt, t.outage = nil, time.Now().Add(loginPause), isOutage(p.err)
	if p.err == nil {
		t.current, t.last, t.renewAt = &p.token, &p.token, time.Now().Add(time.Until(p.token.Expires)/2)
	}
}

// discard gives up a token that a service has refused, and reports whether another is worth trying.
func (t *loginTransport) discard(refused *AccessToken) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.current != refused {
		return t.last != refused || !t.outage
	}
	if time.Since(t.discarded) < loginPause {
		return false
	}
	t.current, t.discarded, t.outage = nil, time.Now(), false // a node has decided, so a login may work again
	return true
}
