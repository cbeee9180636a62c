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
	// earlyResponseTime bounds the reading of a response that has already arrived.
	earlyResponseTime = 500 * time.Millisecond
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
	if socket := p.upstream.Load().socket; socket != "" {
		network, address = "unix", socket
	}
	c, err := (&net.Dialer{Timeout: 10 * time.Second}).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	if network != "unix" && p.own.accepts(c) {
		_ = c.Close()
		return nil, errors.New("the upstream is the guard's own address: give that of the service with --upstream")
	}
	open, closed := context.WithCancel(context.Background())
	return &upstreamConn{c.(halfCloser), open, closed}, nil
}

// halfCloser is a TCP or Unix connection. The proxy passes on a WebSocket's half-close.
type halfCloser interface {
	net.Conn
	CloseWrite() error
}

// upstreamConn keeps a response that arrives during an upload. A server such as gunicorn sends its 413 and
// closes the connection, and net/http would report the failed write without reading that response.
type upstreamConn struct {
	halfCloser
	open   context.Context
	closed context.CancelFunc
}

// Write reports an error only after the transport has had time to read the response and close the connection.
func (c *upstreamConn) Write(p []byte) (int, error) {
	n, err := c.halfCloser.Write(p)
	if err != nil {
		cli.Pause(c.open, earlyResponseTime)
	}
	return n, err
}

// Close implements net.Conn.
func (c *upstreamConn) Close() error {
	c.closed()
	return c.halfCloser.Close()
}
