package guard

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"jeton/client"
	"jeton/cmd/internal/forward"
	"jeton/internal/system/machine"
)

// upstreamIdleTimeout is shorter than the keep-alive of common servers, such as gunicorn's two seconds and
// Node's five.
const upstreamIdleTimeout = 900 * time.Millisecond

// upstreamWindow is narrow, because the service is near, and anybody may be slow to read its public responses.
const upstreamWindow = 256 << 10

// proxy is the handler behind the Guard. It passes requests on to the upstream.
type proxy struct {
	upstream  atomic.Pointer[upstream] // nil until it is known
	transport *forward.Transport
	forward   *forward.Handler
	reach     forward.Reachability
	log       *slog.Logger
	responded atomic.Pointer[upstream] // the last upstream that has responded, and so has the right scheme
	logged    atomic.Int64             // the Unix second of the last log line
}

// newProxy takes the upstream of --upstream, or nil.
func newProxy(ctx context.Context, on machine.Machine, o options, given *upstream, log *slog.Logger) (*proxy, error) {
	if err := checkServerName(o.upstreamName, given); err != nil {
		return nil, err
	}
	cas, err := forward.FollowCAs(ctx, on, o.upstreamCA, log)
	if err != nil {
		return nil, err
	}
	p, socket := &proxy{log: log}, ""
	if p.upstream.Store(given); given != nil {
		socket = given.socket
	}
	p.transport = forward.NewTransport(on, forward.TransportOptions{Own: o.listen, Socket: socket, IdleTimeout: upstreamIdleTimeout, Window: upstreamWindow, CAs: cas, ServerName: o.upstreamName})
	p.forward = forward.NewHandler(forward.Options{Transport: p, Fail: p.fail, Log: log})
	go p.reach.Probe(ctx, p.transport, p.target)
	return p, nil
}

// target returns nil until the upstream is known.
func (p *proxy) target() *url.URL {
	if u := p.upstream.Load(); u != nil {
		return &url.URL{Scheme: u.scheme, Host: u.host}
	}
	return nil
}

// ServeHTTP implements http.Handler.
func (p *proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	x := exchangeOf(r)
	caller, _ := client.CallerFrom(r.Context())
	x.admitted(caller.Name)
	if p.upstream.Load() == nil {
		http.Error(w, "the guard is starting", http.StatusServiceUnavailable)
		return
	}
	x.unfinished = true // stays so after a panic
	p.forward.ServeHTTP(w, r)
	x.unfinished = false
}

// RoundTrip implements http.RoundTripper.
func (p *proxy) RoundTrip(r *http.Request) (*http.Response, error) {
	x, upstream := exchangeOf(r), p.upstream.Load()
	r.URL.Scheme, r.URL.Host = upstream.scheme, upstream.host
	x.origin.replaceHeaders(r.Header)
	response, err := p.transport.RoundTrip(r)
	p.reach.Observe(err)
	if err != nil {
		return nil, err
	}
	if p.responded.Load() != upstream { // most requests need not write
		p.responded.Store(upstream)
	}
	delete(response.Header, forward.UndecidedHeader)
	if response.StatusCode == http.StatusSwitchingProtocols { // is sent without WriteHeader
		x.status.CompareAndSwap(0, http.StatusSwitchingProtocols)
	}
	if response.StatusCode == http.StatusBadRequest && response.Close && upstream.scheme == "http" && upstream.socket == "" {
		response.Body = badRequestBody{response.Body, p.adviseTLS}
	}
	return response, nil
}

func (p *proxy) adviseTLS() {
	if p.mayLog() {
		p.log.Warn("the service responds that it expects TLS; change the upstream to https://" + p.upstream.Load().host)
	}
}

func (p *proxy) fail(w http.ResponseWriter, r *http.Request, err error) {
	if errors.Is(err, forward.ErrMalformedBody) {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	p.reach.FailToConnect(p.target(), err)
	switch {
	case errors.Is(err, forward.ErrOwnAddress): // a service's record may name it for the sake of a proxy in front
		err = errors.New("the upstream is the guard's own address: give that of the service with --upstream")
	default:
		err = fmt.Errorf("%w%s", err, p.upstream.Load().advice(err, p.responded.Load()))
	}
	if p.mayLog() {
		p.log.Error("no response from the upstream, responding with 502", "upstream", p.upstream.Load().String(), "error", exchangeOf(r).secrets().redact(err.Error()))
	}
	http.Error(w, http.StatusText(http.StatusBadGateway), http.StatusBadGateway)
}

// mayLog allows one line about the upstream in each second.
func (p *proxy) mayLog() bool {
	now := time.Now().Unix()
	return p.logged.Swap(now) != now
}
