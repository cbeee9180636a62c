package guard

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"

	"jeton/client"
	"jeton/cmd/internal/forward"
	"jeton/internal/system/connlimit"
	"jeton/internal/system/localfile"
	"jeton/internal/system/machine"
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
	server := forward.NewServer(handler, log)
	server.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		if secure, ok := c.(*tls.Conn); ok {
			c = secure.NetConn()
		}
		return context.WithValue(client.ConnContext(ctx, c), connKey{}, c)
	}
	return server
}

// serve starts the server, and returns the address on which it listens.
func serve(on machine.Machine, server *http.Server, at forward.Address) (string, error) {
	tcp, err := on.Listen(string(at))
	if err != nil {
		return "", err
	}
	limited := listener{tcp, connlimit.New(maxStrangers), new(atomic.Int64)}
	if server.TLSConfig != nil {
		go func() { _ = server.ServeTLS(limited, "", "") }()
	} else {
		go func() { _ = server.Serve(limited) }()
	}
	return tcp.Addr().String(), nil
}

type listener struct {
	net.Listener
	strangers *connlimit.Limiter
	backlogs  *atomic.Int64
}

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	backlog := newBacklog(l.backlogs)
	place := l.strangers.Enter(connlimit.Source(c.RemoteAddr().String()), func() { _ = c.Close(); backlog.close() })
	return &conn{Conn: forward.NewConn(c, func() { place.Leave(); backlog.close() }), place: place, backlog: backlog}, nil
}

// conn counts as a stranger's connection until a caller has been admitted on it.
type conn struct {
	*forward.Conn
	place     *connlimit.Place
	backlog   *backlog
	hasCaller atomic.Bool
}

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	c.backlog.awaitRoom(&c.hasCaller)
	n, err := c.Conn.Read(p)
	c.backlog.add(n)
	return n, err
}

// followCertificate loads a certificate, and loads it again whenever one of its files changes.
func followCertificate(on machine.Machine, certFile, keyFile string, log *slog.Logger) (config *tls.Config, stop func(), err error) {
	var current atomic.Pointer[tls.Certificate]
	load := func() error {
		certificate, certErr := localfile.ReadPEM(certFile)
		key, keyErr := localfile.ReadPEM(keyFile)
		if err := errors.Join(certErr, keyErr); err != nil {
			return err
		}
		pair, err := tls.X509KeyPair(certificate, key)
		if err == nil {
			current.Store(&pair)
		}
		return err
	}
	if err := load(); err != nil {
		return nil, nil, fmt.Errorf("--tls-cert and --tls-key: %w", err)
	}
	reload := func([]byte) {
		if err := load(); err != nil {
			log.Warn("the previous certificate stays in use until --tls-cert and --tls-key are a valid pair", "error", err)
		}
	}
	certificates, keys := localfile.Follow(on, certFile, log, reload), localfile.Follow(on, keyFile, log, reload)
	config = &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return current.Load(), nil }}
	return config, func() { certificates.Close(); keys.Close() }, nil
}
