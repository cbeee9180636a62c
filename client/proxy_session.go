package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"net/http"
	"net/url"
	"time"
)

// ProxyConfig configures a [ProxySession]. Target and Logger are optional.
type ProxyConfig struct {
	// Login must name a Service.
	Login Login
	// GetToken calls [Client.Login] with a timeout, and may reject the token. Its calls never overlap.
	// In an outage, its error must match [ErrUnavailable], [ErrOutcomeUnknown] or [context.DeadlineExceeded].
	GetToken func(Login) (AccessToken, error)
	// Transport sends the requests for a service without tls: auto.
	Transport http.RoundTripper
	// NewTLSTransport returns a transport for a service with tls: auto. That transport must use the
	// configuration for every handshake, and must have an idle timeout.
	NewTLSTransport func(*tls.Config) http.RoundTripper
	// Target is set if the proxy sends requests to a fixed address instead of the service's url.
	Target *url.URL
	// AllowPlainHTTP is as in [Config].
	AllowPlainHTTP bool
	Logger         *slog.Logger
}

// A ProxySession keeps an access token for a proxy that forwards requests to one service, as `jeton proxy` does.
// It chooses tokens and verifies the service like [Client.Transport], which most programs should use instead.
// It is safe for concurrent use.
type ProxySession struct {
	config      ProxyConfig
	tokens      *tokenSource
	nextRecheck time.Time // guarded by tokens.mu
}

// ProxySessionState is the result of a session's logins so far.
type ProxySessionState struct {
	LoggedIn   bool     // some login has succeeded
	Expired    bool     // the latest token has expired
	Refused    bool     // the service has refused the latest token
	Err        error    // of the last login
	ServiceURL *url.URL // nil until a login has named it; must not be modified
}

// NewProxySession returns a session that has not logged in yet.
func NewProxySession(config ProxyConfig) *ProxySession {
	tokens := &tokenSource{now: wallClock, log: cmp.Or(config.Logger, slog.New(slog.DiscardHandler))}
	tokens.destination.Store(new(destination))
	tokens.setLogin(config.Login, func(_ context.Context, l Login) (AccessToken, error) { return config.GetToken(l) })
	if config.Login.Session != nil { // no outage time admits a person
		tokens.state.mayOutlast = false
	}
	return &ProxySession{config: config, tokens: tokens}
}

// State returns the session's state without starting a login.
func (p *ProxySession) State() ProxySessionState {
	s := p.tokens
	st := s.snapshot()
	return ProxySessionState{LoggedIn: st.latest != nil, Expired: st.expired(s.now()), Refused: st.refused, Err: st.err, ServiceURL: s.destination.Load().url}
}

// Poll starts a login in the background if one is due, and returns the state from before that login. Call it every
// second, because a token outlasts an outage only if it is valid when the outage begins.
func (p *ProxySession) Poll() ProxySessionState {
	state := p.State()
	p.tokens.poll(context.Background())
	return state
}

// Refresh logs in ahead of time, and waits a few seconds for the result. Such logins are rate-limited unless
// the credential has changed.
func (p *ProxySession) Refresh(ctx context.Context, credentialChanged bool) {
	s := p.tokens
	if credentialChanged {
		s.awaitLogin(ctx, urgentPause) // a login in progress may have read the previous credential
		s.mu.Lock()
		s.state.makeLoginDue(s.now())
		s.mu.Unlock()
	}
	_, _ = s.handle(ctx, s.state.refreshRequested)
}

// Wait returns when the login in progress has finished, or ctx ends.
func (p *ProxySession) Wait(ctx context.Context) {
	p.tokens.awaitLogin(ctx, untilLoginEnds)
}

// UpdateService records the service's url and root from a token, and reports whether the service has tls: auto.
// The session does this after each successful login. GetToken can call it before rejecting a token, so that
// a new root also applies to earlier tokens.
func (p *ProxySession) UpdateService(token AccessToken) (autoTLS bool, err error) {
	err = p.tokens.learn(token.ServiceURL, token.ServiceRoot)
	return p.tokens.destination.Load().root != "", err
}

// Token returns a valid access token, or the last token during an outage. The token must not be modified.
func (p *ProxySession) Token(ctx context.Context) (*AccessToken, error) {
	return p.tokens.token(ctx, false)
}

// Send calls attempt to send a request, at first with a token from [ProxySession.Token]. If the request is
// retryable, Send calls attempt again when a different token, url or root may succeed. It never retries a request
// that a guard has passed on to the service.
//
// attempt must use the given transport, and send to the Target or else to serviceURL.
func (p *ProxySession) Send(ctx context.Context, token *AccessToken, retryable bool,
	attempt func(token *AccessToken, serviceURL *url.URL, transport http.RoundTripper) (*http.Response, error),
) (*http.Response, error) {
	s := p.tokens
	send := func(token *AccessToken) (*http.Response, error) {
		return s.deliver(ctx, retryable, func(to *destination) (*http.Response, error) {
			transport, err := p.transportTo(to)
			if err != nil {
				return nil, err
			}
			return attempt(token, to.url, transport)
		})
	}
	before := s.destination.Load()
	resp, err := s.roundTrip(ctx, token, retryable, send)
	if p.config.Target != nil || !mayHaveMoved(resp, err) || before.mayBeOutdated(err) { // deliver has handled the last case
		return resp, err
	}
	p.recheck(ctx)
	if failedOperation(err) == "dial" && retryable && s.awaitDestination(ctx) != before {
		return s.roundTrip(ctx, s.snapshot().latest, retryable, send)
	}
	return resp, err
}

// transportTo returns the transport that verifies the service.
func (p *ProxySession) transportTo(to *destination) (http.RoundTripper, error) {
	target := cmp.Or(p.config.Target, to.url) // nil if no login has named a url
	if to.root == "" {
		return p.config.Transport, CheckEncrypted(target, p.config.AllowPlainHTTP || target == nil)
	}
	return to.transport(target.Scheme, func(config *tls.Config) (http.RoundTripper, error) {
		return p.config.NewTLSTransport(config), nil
	})
}

// recheck logs in to look for a new url, at most once in lookUpEvery. Unlike an urgent login, it does not delay
// the login that a 401 needs.
func (p *ProxySession) recheck(ctx context.Context) {
	s := p.tokens
	s.mu.Lock()
	if now := time.Now(); !now.Before(p.nextRecheck) {
		p.nextRecheck = now.Add(lookUpEvery)
		if s.state.err == nil { // otherwise the next attempt is already scheduled
			s.state.makeLoginDue(s.now())
		}
	}
	s.mu.Unlock()
	s.poll(ctx)
}

// mayHaveMoved reports whether nobody has responded at a service's address, or only a gateway that lacks the service.
func mayHaveMoved(resp *http.Response, err error) bool {
	if err != nil {
		return true
	}
	if resp.StatusCode == http.StatusBadRequest {
		return resp.Proto == "HTTP/1.0" // a guard that has switched to TLS responds to plain HTTP like this
	}
	return resp.StatusCode >= http.StatusBadGateway && resp.StatusCode <= http.StatusGatewayTimeout && resp.Header[undecidedHeader] == nil
}
