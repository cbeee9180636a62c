// Package clientport serves a node's HTTP port: it limits clients, reloads the configured TLS files, and
// lets open requests finish when the node stops.
package clientport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"jeton/httpapi"
	"jeton/internal/overload"
	"jeton/internal/system/machine"
	"jeton/node/settings"
)

// OwnCertificate is the node's certificate from the cluster's CA, or why it has none yet.
type OwnCertificate func() (*tls.Certificate, error)

// Port is the HTTP port.
type Port struct {
	machine  machine.Machine
	settings settings.Settings
	listener net.Listener
	server   *http.Server
	drain    drain
	limits   *clientLimits
	given    atomic.Pointer[tls.Certificate] // from the configured files; nil without them
	// The configured TLS files; nil without them.
	pairFiles, caFiles *tlsFiles
}

// New takes over the listener.
func New(on machine.Machine, s settings.Settings, l net.Listener) *Port {
	return &Port{machine: on, settings: s, listener: l, limits: newClientLimits()}
}

// Serve starts to serve clients.
func (p *Port) Serve(handler *httpapi.Handler, gate *overload.Gate, own OwnCertificate, log *slog.Logger) error {
	p.server = &http.Server{
		Handler:           p.limits.limit(p.drain.last(handler)),
		ReadHeaderTimeout: p.settings.HTTPReadHeaderTimeout,
		IdleTimeout:       p.settings.HTTPIdleTimeout,
		WriteTimeout:      httpapi.MaxTimeout + time.Minute, // until the answer begins
		MaxHeaderBytes:    maxClientHeader,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams:          maxClientStreams,
			MaxReceiveBufferPerConnection: clientBuffer,
			MaxReceiveBufferPerStream:     clientBuffer,
			WriteByteTimeout:              answerTime,
		},
		ConnContext: connContext,
		ConnState:   p.drain.track,
		ErrorLog:    slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
	listener := limitedListener{p.listener, p.limits.connections, gate}
	if !p.settings.HTTPTLS() {
		go func() { _ = p.server.Serve(listener) }()
		return nil
	}
	config, err := p.tlsConfig(own, log)
	if err != nil {
		return err
	}
	limitHandshakes(config, gate)
	p.server.TLSConfig = config
	go func() { _ = p.server.ServeTLS(listener, "", "") }()
	return nil
}

// tlsConfig uses the configured certificate, else the node's own from the cluster's CA.
// Configured files are reloaded when they change; if a new one is invalid, the old one
// stays in use.
func (p *Port) tlsConfig(own OwnCertificate, log *slog.Logger) (*tls.Config, error) {
	config := &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			if cert := p.Given(); cert != nil {
				return cert, nil
			}
			return own()
		},
	}
	if p.settings.HTTPSSLCertificate != "" {
		var err error
		if p.pairFiles, err = followTLS(p.machine, "certificate and key", p.loadGiven, tlsFilesGrace, log, p.settings.HTTPSSLCertificate, p.settings.HTTPSSLKey); err != nil {
			return nil, err
		}
	}
	paths := p.settings.HTTPSSLCertificateAuthorities
	if len(paths) == 0 {
		return config, nil
	}
	return p.withClientCAs(config, log, paths)
}

// withClientCAs verifies client certificates against the configured CAs. Clients without a
// certificate are accepted.
func (p *Port) withClientCAs(config *tls.Config, log *slog.Logger, paths []string) (*tls.Config, error) {
	var pool atomic.Pointer[x509.CertPool]
	load := func() error {
		cas := x509.NewCertPool()
		for _, path := range paths {
			data, err := readPEM(path)
			if err != nil {
				return fmt.Errorf("setting [xpack.security.http.ssl.certificate_authorities]: %w", err)
			}
			if !cas.AppendCertsFromPEM(data) {
				return fmt.Errorf("setting [xpack.security.http.ssl.certificate_authorities]: no PEM certificate in %s", path)
			}
		}
		pool.Store(cas)
		return nil
	}
	var err error
	if p.caFiles, err = followTLS(p.machine, "certificate authorities", load, tlsFilesGrace, log, paths...); err != nil {
		return nil, err
	}
	// A resumed session would bring a certificate that was verified against earlier CAs.
	config.SessionTicketsDisabled = true
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		current := config.Clone()
		current.GetConfigForClient = nil
		current.ClientCAs, current.ClientAuth = pool.Load(), tls.VerifyClientCertIfGiven
		return current, nil
	}
	return config, nil
}

func (p *Port) loadGiven() error {
	certificate, err := readPEM(p.settings.HTTPSSLCertificate)
	key, keyErr := readPEM(p.settings.HTTPSSLKey)
	pair := tls.Certificate{}
	if err = errors.Join(err, keyErr); err == nil {
		pair, err = tls.X509KeyPair(certificate, key)
	}
	if err != nil {
		return fmt.Errorf("settings [xpack.security.http.ssl.certificate] and [xpack.security.http.ssl.key]: %w", err)
	}
	p.given.Store(&pair)
	return nil
}

// Given is the certificate of the configured files; nil without them.
func (p *Port) Given() *tls.Certificate { return p.given.Load() }

// PairHealth reports whether the configured certificate and key are invalid now, and how often that was reported.
func (p *Port) PairHealth() (bad bool, failures uint64) { return p.pairFiles.health() }

// CAHealth is PairHealth for the configured certificate authorities.
func (p *Port) CAHealth() (bad bool, failures uint64) { return p.caFiles.health() }

// Announce makes /readyz and every answer say that the node is stopping. The node still
// serves clients.
func (p *Port) Announce() { p.drain.stopping.Store(true) }

// Stopping reports whether Announce was called.
func (p *Port) Stopping() bool { return p.drain.stopping.Load() }

// Shed closes each connection after its next response, for as long as on is true.
func (p *Port) Shed(on bool) { p.drain.unready.Store(on) }

// Close finishes open requests for as long as ctx allows.
func (p *Port) Close(ctx context.Context) error {
	p.Announce()
	var errs []error
	errs = append(errs, p.listener.Close())
	if p.server != nil {
		p.drain.wait(ctx)
		errs = append(errs, p.shutdown(ctx))
	}
	p.pairFiles.close()
	p.caFiles.close()
	return errors.Join(errs...)
}

// AwaitHandlers reports whether all handlers have returned within the timeout. Close does not wait for the handler
// of a request whose connection is closed.
func (p *Port) AwaitHandlers(timeout time.Duration) bool {
	for began := time.Now(); p.drain.handlers.Load() > 0; time.Sleep(drainPoll) {
		if time.Since(began) > timeout {
			return false
		}
	}
	return true
}

func (p *Port) shutdown(ctx context.Context) error {
	err := p.server.Shutdown(ctx)
	if err != nil && !errors.Is(err, net.ErrClosed) { // Close has closed the listener
		return errors.Join(fmt.Errorf("open requests were cut off: %w", err), p.server.Close())
	}
	return nil
}

// drain tracks which of a server's connections have a request in progress.
// http.Server.Shutdown drops requests whose header has not been read yet, so there must be
// none when it is called.
type drain struct {
	stopping atomic.Bool
	unready  atomic.Bool  // set by Shed
	handlers atomic.Int64 // that are running
	mu       sync.Mutex
	open     map[net.Conn]http.ConnState
}

// track is the server's ConnState hook.
func (d *drain) track(c net.Conn, s http.ConnState) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch s {
	case http.StateNew, http.StateActive, http.StateIdle:
		if d.open == nil {
			d.open = map[net.Conn]http.ConnState{}
		}
		d.open[c] = s
	default:
		delete(d.open, c)
	}
}

// last adds "Connection: close" to every answer while the node is stopping. Without it the
// server might close a connection that carries the next request already, and the client
// could not know whether that was processed.
func (d *drain) last(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		d.handlers.Add(1)
		defer d.handlers.Add(-1)
		if d.stopping.Load() || d.unready.Load() {
			w.Header().Set("Connection", "close")
		}
		next.ServeHTTP(w, r)
	})
}

const (
	// idleGrace is how long to wait for the next request on idle connections: the answer
	// can then say that the connection closes.
	idleGrace = 500 * time.Millisecond
	drainPoll = 5 * time.Millisecond
)

// wait returns when no request is in progress and none is likely to arrive, or when ctx
// ends. The listener must be closed.
func (d *drain) wait(ctx context.Context) {
	began := time.Now()
	for d.busy(time.Since(began) < idleGrace) && ctx.Err() == nil {
		time.Sleep(drainPoll)
	}
}

func (d *drain) busy(countIdle bool) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, s := range d.open {
		if s == http.StateActive || countIdle {
			return true
		}
	}
	return false
}
