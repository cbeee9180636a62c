package guard

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync/atomic"
	"unicode"

	"jeton/client"
	"jeton/cmd/internal/cli"
	"jeton/cmd/internal/forward"
	"jeton/internal/system/machine"
	"jeton/internal/system/sockets"
)

const (
	// maxStrangers limits both the connections and the passed requests that have no caller. Callers do not
	// count, so strangers can push out only each other.
	maxStrangers = 1024
	// maxUndecided limits the HTTP/2 requests that wait for a decision. It is higher, because a gRPC client
	// opens all of its streams at once when it reconnects.
	maxUndecided = 4096
)

type connKey struct{}

func newServer(handler http.Handler, log *slog.Logger) *http.Server {
	server := forward.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor > 1 {
			r.Context().Value(connKey{}).(*conn).handled()
		}
		handler.ServeHTTP(w, r)
	}), log)
	forward.Widen(server) // each conn narrows the windows again, until it has a caller
	server.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		return context.WithValue(client.ConnContext(ctx, c.(*conn).socket), connKey{}, c)
	}
	return server
}

// serve starts the server, and returns the address on which it listens.
func serve(on machine.Machine, server *http.Server, at forward.Address, trusted cli.TrustedProxies) (string, error) {
	tcp, err := on.Listen(string(at))
	if err != nil {
		return "", err
	}
	l := listener{tcp, sockets.NewLimiter(maxStrangers), server.TLSConfig, trusted}
	go func() { _ = server.Serve(l) }()
	return tcp.Addr().String(), nil
}

// listener adds TLS by itself, so that a windowConn can lie above it. net/http then recognizes HTTP/2 by its preface.
type listener struct {
	net.Listener
	strangers *sockets.Limiter
	tls       *tls.Config // nil without TLS
	trusted   cli.TrustedProxies
}

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	accepted, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	place := l.strangers.Accept(accepted).Place
	socket := forward.NewConn(accepted, place.Leave)
	peer, _ := netip.ParseAddrPort(accepted.RemoteAddr().String()) // that of a TCP connection
	c := &conn{socket: socket, secure: l.tls != nil, shared: l.trusted.Contains(peer.Addr()), place: place}
	c.Conn, c.window, c.unhandled = socket, narrowConnectionWindow, make(chan struct{}, maxUnhandled)
	c.unlimited = make(chan struct{})
	if c.secure {
		c.Conn = tls.Server(socket, l.tls)
	}
	if c.shared {
		c.window, c.unhandled = sharedConnectionWindow, nil
	}
	return c, nil
}

// conn counts as a stranger's connection until a caller has been admitted on it.
type conn struct {
	windowConn
	socket    *forward.Conn // below TLS
	secure    bool
	shared    bool // it comes from a trusted proxy
	place     *sockets.Place
	hasCaller atomic.Bool
}

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	n, err := c.windowConn.Read(p)
	if e, ok := errors.AsType[tls.RecordHeaderError](err); ok && e.Conn != nil && unicode.IsUpper(rune(e.RecordHeader[0])) {
		_, _ = io.WriteString(e.Conn, "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n") // as net/http does
		_ = e.Conn.Close()
	}
	return n, err
}

// CloseWrite passes on a half-close.
func (c *conn) CloseWrite() error { return c.Conn.(interface{ CloseWrite() error }).CloseWrite() }

// NetConn lets the Guard reset a hijacked connection.
func (c *conn) NetConn() net.Conn { return c.socket }
