package guard

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"jeton/internal/cli"
)

const (
	// upstreamIdleTimeout is shorter than the keep-alive of common servers, such as gunicorn's two seconds
	// and Node's five. A POST cannot be repeated if the server closes its connection just as it is sent.
	upstreamIdleTimeout = 900 * time.Millisecond
	// grpcIdleTimeout can be long, because an HTTP/2 server says which requests it has not read.
	grpcIdleTimeout = 90 * time.Second
)

// upstream is the address of the service.
type upstream struct {
	scheme, host string
	socket       string // the path of a Unix socket, which is dialed instead of host
}

func (u *upstream) String() string {
	if u.socket != "" {
		return "unix:" + u.socket
	}
	return u.scheme + "://" + u.host
}

// parseUpstream does not repeat the URL in its error, because it may contain a password.
func parseUpstream(text string) (*upstream, error) {
	u, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || *u != (url.URL{Scheme: u.Scheme, Host: u.Host}) {
		return nil, cli.UsageErrorf("the upstream must have only a scheme, a host and a port, such as http://127.0.0.1:8080; --upstream also takes unix:PATH")
	}
	return &upstream{scheme: u.Scheme, host: u.Host}, nil
}

// parseUpstreamFlag also accepts a Unix socket. A service's record cannot name one, because whoever may
// change the record could then reach the sockets of the guard's machine.
func parseUpstreamFlag(text string) (*upstream, error) {
	path, isSocket := strings.CutPrefix(text, "unix:")
	if path = strings.TrimPrefix(path, "//"); !isSocket || path == "" {
		return parseUpstream(text)
	}
	return &upstream{scheme: "http", host: "localhost", socket: path}, nil
}

// newTransport ignores the environment's proxy, which would see and could forge the caller's identity.
func (p *proxy) newTransport(idleTimeout time.Duration) *http.Transport {
	protocols := new(http.Protocols)
	protocols.SetHTTP2(true)
	return &http.Transport{
		Protocols:             protocols,
		DialContext:           p.dial,
		TLSHandshakeTimeout:   10 * time.Second,
		ExpectContinueTimeout: time.Second, // so that the service can refuse an upload before it is sent
		MaxIdleConnsPerHost:   256,
		IdleConnTimeout:       idleTimeout,
		DisableCompression:    true,
		HTTP2:                 &http.HTTP2Config{MaxReceiveBufferPerStream: 256 << 10}, // for a client that reads slowly
	}
}

// dial refuses the guard's own address, which a service's record may name for the sake of a proxy in front.
func (p *proxy) dial(ctx context.Context, network, address string) (net.Conn, error) {
	dialer := net.Dialer{Timeout: 10 * time.Second}
	if socket := p.upstream.Load().socket; socket != "" {
		return dialer.DialContext(ctx, "unix", socket)
	}
	c, err := dialer.DialContext(ctx, network, address)
	if err == nil && p.own.accepts(c) {
		_ = c.Close()
		return nil, errors.New("the upstream is the guard's own address: give that of the service with --upstream")
	}
	return c, err
}
