package guard

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"jeton/client"
	"jeton/internal/connlimit"
	"jeton/internal/localfile"
)

const (
	// maxStrangers limits both the connections and the passed requests that have no caller. Callers do not
	// count, so strangers can push out only each other.
	maxStrangers = 1024
	// maxUndecided limits the HTTP/2 requests that wait for a decision. It is higher, because a gRPC client
	// opens all of its streams at once when it reconnects.
	maxUndecided = 4096
	// maxStreams is high, because a gRPC client keeps one connection, and queues further calls without a word.
	maxStreams = 10_000
	// idleTimeout must outlast that of a load balancer in front, which would otherwise send requests into
	// connections that are being closed. Google's keep theirs for ten minutes.
	idleTimeout = time.Hour
	// lingerTime bounds how long the rest of an upload is discarded.
	lingerTime = 30 * time.Second
)

type connKey struct{}

func newServer(handler http.Handler, log *slog.Logger) *http.Server {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	return &http.Server{
		Handler:           handler,
		Protocols:         protocols,
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    32 << 10,
		HTTP2:             &http.HTTP2Config{MaxConcurrentStreams: maxStreams, MaxReadFrameSize: 16 << 10, MaxReceiveBufferPerStream: 64 << 10},
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug), // strangers cause these
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			if secure, ok := c.(*tls.Conn); ok {
				c = secure.NetConn()
			}
			return context.WithValue(client.ConnContext(ctx, c), connKey{}, c)
		},
	}
}

// serve starts the server, and returns the address on which it listens.
func serve(server *http.Server, at address) (string, error) {
	tcp, err := net.Listen("tcp", string(at))
	if err != nil {
		return "", err
	}
	limited := listener{tcp, connlimit.New(maxStrangers)}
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
}

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &conn{TCPConn: c.(*net.TCPConn), place: l.strangers.Accept(c).Place}, nil
}

// conn has the methods of TCP, because the Guard resets the connection of a revoked caller.
type conn struct {
	*net.TCPConn
	place     *connlimit.Place
	hasCaller atomic.Bool
	mayUpload atomic.Bool // its latest HTTP/1 request has a body
}

// SetLinger precedes a reset, which must not wait for anything.
func (c *conn) SetLinger(seconds int) error {
	c.mayUpload.Store(false)
	return c.TCPConn.SetLinger(seconds)
}

// Close implements net.Conn. If the client may still be sending, it discards that in the background first.
// Otherwise the client would see a broken pipe instead of an early response, such as the service's 413.
func (c *conn) Close() error {
	if c.mayUpload.Swap(false) && c.CloseWrite() == nil && c.SetReadDeadline(time.Now().Add(lingerTime)) == nil {
		go func() {
			_, _ = io.Copy(io.Discard, c.TCPConn)
			_ = c.Close()
		}()
		return nil
	}
	c.place.Leave()
	return c.TCPConn.Close()
}

// followCertificate loads a certificate, and loads it again whenever one of its files changes.
func followCertificate(certFile, keyFile string, log *slog.Logger) (config *tls.Config, stop func(), err error) {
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
	certificates, keys := localfile.Follow(certFile, log, reload), localfile.Follow(keyFile, log, reload)
	config = &tls.Config{GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return current.Load(), nil }}
	return config, func() { certificates.Close(); keys.Close() }, nil
}
