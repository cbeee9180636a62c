package client

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"strings"
)

// Transport returns an [http.RoundTripper] that adds an access token to each request, and sends
// it with base, or with [http.DefaultTransport] if base is nil.
//
// It logs in on the first request. After half of the token's lifetime, a request renews it
// in the background, so a short outage of Jeton goes unnoticed. After a 401 it logs in again, at
// most once in five seconds, and repeats the request if its body allows that. It never repeats a request
// that a [Guard] has passed on, and that the service itself has answered with 401.
//
// While its credential is refused, a request that needs a login gets the last login's error. The transport
// then tries again about every five seconds.
//
// While no node can log it in, it keeps sending the last access token, even after its expiry. A service with an
// outage time accepts that. If its guard cannot decide about a token that was just renewed, the request is
// repeated with the previous one.
//
// With [Login].Service, it sends the token in that service's token_header, if there is one. It also asks
// for a token that lives for twice the service's outage time, so it passes in an outage if the service has
// admitted it within that time. For that, a request waits up to a second for a renewal that is overdue.
//
// If that service has tls: auto, the token goes only over https, and only to a server that the service's root
// verifies for the host of the service's url, whichever address you request. Requests then use a copy of base
// without its TLS settings, so base must be nil, an [*http.Transport], or from [WrapTransport]. After a failed
// verification it logs in again to look for a new root, and retries the request if its body allows that.
// Jeton gives the root only to a caller that the service admits, so all this begins with the first such login.
//
// Otherwise, every server that you call through it receives the token. A redirect gets the token only while
// scheme, host and port stay the same. Beyond loopback, a request needs https or [Config].AllowPlainHTTP.
func (c *Client) Transport(l Login, base http.RoundTripper) http.RoundTripper {
	if base == nil {
		base = http.DefaultTransport
	}
	tokens := newOnDemandSource()
	tokens.setLogin(l, c.Login)
	if l.Service != "" {
		tokens.destination.Store(new(destination))
	}
	return &loginTransport{base, c.transport, tokens, !c.nodes.allowPlainHTTP}
}

type loginTransport struct {
	base, toJeton http.RoundTripper
	tokens        *tokenSource
	needsTLS      bool // beyond loopback
}

// newOnDemandSource returns a tokenSource whose logins get the values of the context of the request that starts them.
func newOnDemandSource() *tokenSource {
	return &tokenSource{now: wallClock, log: slog.New(slog.DiscardHandler), state: tokenState{onDemand: true}}
}

func (t *loginTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if leftOrigin(req) {
		return t.base.RoundTrip(req)
	}
	if err := CheckEncrypted(req.URL, !t.needsTLS); err != nil {
		if req.Body != nil {
			_ = req.Body.Close()
		}
		return nil, err
	}
	token, err := t.tokens.token(req.Context(), !isStream(req))
	if err != nil {
		if req.Body != nil {
			_ = req.Body.Close()
		}
		return nil, err
	}
	sent := false
	send := func(token *AccessToken, to *destination) (_ *http.Response, err error) {
		out := withToken(req, token)
		if sent && req.GetBody != nil {
			if out.Body, err = req.GetBody(); err != nil {
				return nil, err
			}
		}
		sent = true
		return t.send(out, to)
	}
	return t.tokens.roundTrip(req.Context(), token, !isStream(req), func(token *AccessToken) (*http.Response, error) {
		return t.tokens.deliver(req.Context(), !isStream(req), func(to *destination) (*http.Response, error) { return send(token, to) })
	})
}

// send sends a request that has its token.
func (t *loginTransport) send(req *http.Request, to *destination) (*http.Response, error) {
	if to == nil || to.root == "" {
		return t.base.RoundTrip(req)
	}
	pool, err := to.transport(req.URL.Scheme, func(config *tls.Config) (http.RoundTripper, error) { return cloneWithTLS(t.base, config) })
	if err != nil {
		if req.Body != nil {
			_ = req.Body.Close()
		}
		return nil, err
	}
	return pool.RoundTrip(req)
}

// CloseIdleConnections is called by [http.Client.CloseIdleConnections]. It also closes the idle
// connections to Jeton, which logins leave behind.
func (t *loginTransport) CloseIdleConnections() {
	closeIdle(t.base)
	closeIdle(t.toJeton)
	if to := t.tokens.destination.Load(); to != nil {
		to.closeIdleConnections()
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

// isOutage reports whether a login has failed without a node's refusal.
func isOutage(err error) bool {
	return errors.Is(err, ErrUnavailable) || errors.Is(err, ErrOutcomeUnknown) || errors.Is(err, context.DeadlineExceeded)
}
