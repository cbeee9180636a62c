package forward

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"jeton/internal/system/machine"
	"jeton/internal/system/sockets"
)

const (
	// grpcIdleTimeout can be long, because an HTTP/2 server says which requests it has not read.
	grpcIdleTimeout = 90 * time.Second
	// earlyResponseTime bounds the reading of a response that has already arrived.
	earlyResponseTime = 500 * time.Millisecond
	// An HTTP/2 connection gets a ping after pingAfter without a frame, and is closed pingTimeout later.
	pingAfter, pingTimeout = 10 * time.Second, 15 * time.Second
)

// ErrOwnAddress means that the upstream is the address at which the request has arrived.
var ErrOwnAddress = errors.New("the request would go round in a circle")

// Transport sends requests to an upstream. It ignores the environment's proxy, which would see credentials
// and could forge a caller's identity.
type Transport struct {
	TransportOptions
	dialer machine.Dialer
	config *tls.Config // if set, it overrides CAs and ServerName
	pools  atomic.Pointer[pools]
}

// pools hold the connections that one set of CAs has verified.
type pools struct {
	roots       *x509.CertPool
	plain, grpc *http.Transport
}

// TransportOptions say how a Transport connects.
type TransportOptions struct {
	// Own is the address at which requests arrive. The Transport refuses to connect to it.
	Own Address
	// Socket, if set, is a Unix socket to which it connects instead of a URL's host.
	Socket string
	// IdleTimeout must be shorter than the upstream's keep-alive. A POST cannot be repeated if the server closes
	// its connection just as it is sent.
	IdleTimeout time.Duration
	// Window is how much of an HTTP/2 response it buffers for a client that reads slowly, in bytes.
	Window int
	CAs    *CAs
	// ServerName, if set, is the name that the upstream's certificate must have, instead of a URL's host.
	ServerName string
}

// NewTransport returns a Transport.
func NewTransport(on machine.Machine, o TransportOptions) *Transport {
	t := &Transport{TransportOptions: o, dialer: on.Dialer(10 * time.Second)}
	t.pools.Store(t.newPools(o.CAs.roots.Load()))
	return t
}

// WithTLS returns a Transport that shares no connection with t, and makes every handshake with config.
func (t *Transport) WithTLS(config *tls.Config) *Transport {
	clone := &Transport{TransportOptions: t.TransportOptions, dialer: t.dialer, config: config}
	clone.CAs = new(CAs)
	clone.pools.Store(clone.newPools(nil))
	return clone
}

// CloseIdleConnections leaves open requests alone.
func (t *Transport) CloseIdleConnections() {
	pools := t.pools.Load()
	pools.plain.CloseIdleConnections()
	pools.grpc.CloseIdleConnections()
}

// currentPools replaces the pools after a change of the CAs. Open requests keep their connections, which get no
// further request and end by their idle timeout.
func (t *Transport) currentPools() *pools {
	if p, roots := t.pools.Load(), t.CAs.roots.Load(); p.roots != roots {
		t.pools.CompareAndSwap(p, t.newPools(roots))
	}
	return t.pools.Load()
}

func (t *Transport) newPools(roots *x509.CertPool) *pools {
	p := &pools{roots, t.newPool(roots, t.IdleTimeout), t.newPool(roots, grpcIdleTimeout)}
	p.plain.Protocols.SetHTTP1(true)
	// gRPC gets no pings: its servers close a connection, with all streams, after three within five minutes.
	p.plain.HTTP2.SendPingTimeout, p.plain.HTTP2.PingTimeout = pingAfter, pingTimeout
	p.grpc.Protocols.SetUnencryptedHTTP2(true)
	return p
}

func (t *Transport) newPool(roots *x509.CertPool, idleTimeout time.Duration) *http.Transport {
	protocols := new(http.Protocols)
	protocols.SetHTTP2(true)
	return &http.Transport{
		Protocols:             protocols,
		DialContext:           t.dial,
		TLSClientConfig:       cmp.Or(t.config.Clone(), &tls.Config{RootCAs: roots, ServerName: t.ServerName, MinVersion: tls.VersionTLS12}),
		TLSHandshakeTimeout:   10 * time.Second,
		ExpectContinueTimeout: time.Second, // so that the service can refuse an upload before it is sent
		MaxIdleConnsPerHost:   256,
		IdleConnTimeout:       idleTimeout,
		DisableCompression:    true,
		HTTP2:                 &http.HTTP2Config{MaxReceiveBufferPerStream: t.Window},
	}
}

// IsGRPC does not count gRPC-Web, which is ordinary HTTP.
func IsGRPC(r *http.Request) bool {
	kind := r.Header.Get("Content-Type")
	return r.ProtoMajor == 2 && strings.HasPrefix(kind, "application/grpc") && !strings.HasPrefix(kind, "application/grpc-web")
}

// RoundTrip implements http.RoundTripper. gRPC needs HTTP/2, which only TLS can negotiate.
func (t *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	pools := t.currentPools()
	pool := pools.plain
	if IsGRPC(r) {
		pool = pools.grpc
	}
	response, err := pool.RoundTrip(r)
	if _, untrusted := errors.AsType[x509.UnknownAuthorityError](err); untrusted && t.config == nil {
		err = fmt.Errorf("%w; put the service's CA into the file of --upstream-cacert, because --cacert is only for the nodes", err)
	}
	return response, err
}

func (t *Transport) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if t.Socket != "" {
		network, address = "unix", t.Socket
	}
	c, err := t.dialer.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	if network != "unix" && t.Own.accepts(c) {
		_ = c.Close()
		return nil, ErrOwnAddress
	}
	open, closed := context.WithCancel(context.Background())
	context.AfterFunc(open, sockets.FailIfVanished(c, func() { _ = c.SetDeadline(time.Now()) }))
	return &upstreamConn{sockets.WrapRaw(c).(halfCloser), open, closed}, nil
}

// halfCloser is a TCP or Unix connection. A Handler passes on a WebSocket's half-close.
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
		select {
		case <-c.open.Done():
		case <-time.After(earlyResponseTime):
		}
	}
	return n, err
}

// Close implements net.Conn.
func (c *upstreamConn) Close() error {
	c.closed()
	return c.halfCloser.Close()
}
