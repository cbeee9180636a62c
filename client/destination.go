package client

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"
)

// ErrNeedsHTTPS means that a request was not sent, because it uses http and its service has tls: auto.
var ErrNeedsHTTPS = errors.New("the service has tls: auto, so it gets no token over http")

// A destination is a service's url and root, with the connections that this root has verified. It is stored
// separately from tokens, so that an older token cannot bring back an older root.
type destination struct {
	url  *url.URL // nil until a login has named it
	root string   // PEM; empty without tls: auto

	mu      sync.Mutex
	pool    http.RoundTripper // nil until a request needs it
	expires time.Time         // of the first certificate in pool to expire; zero before any handshake

	lookUps lookUpLimiter // guarded by tokenSource.mu
}

// learn records the url and the root from a login. A login without a url changes nothing, because an owner who
// removes a rule must not turn verification off.
func (s *tokenSource) learn(serviceURL, root string) error {
	u, err := url.Parse(serviceURL)
	if serviceURL == "" || err != nil {
		return err
	}
	if old := s.destination.Load(); old.url == nil || *old.url != *u || old.root != root {
		s.destination.Store(&destination{url: u, root: root})
		go old.closeIdleConnections() // closing can block; busy connections end by their idle timeout
		if old.url != nil {
			s.log.Info("the service has a new url or root", "url", serviceURL, "auto_tls", root != "")
		}
	}
	return nil
}

// transport returns a pool that trusts only the root. newPool must return a transport with an idle timeout.
// A pool is retired when a certificate in it expires, because a busy connection would never be verified again.
func (d *destination) transport(scheme string, newPool func(*tls.Config) (http.RoundTripper, error)) (_ http.RoundTripper, err error) {
	if scheme != "https" {
		return nil, fmt.Errorf("%w: call it with https, as in its url %s", ErrNeedsHTTPS, d.url)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.pool == nil || !d.expires.IsZero() && time.Now().After(d.expires) {
		go closeIdle(d.pool)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(d.root)) // an invalid root verifies nothing
		d.expires = time.Time{}
		d.pool, err = newPool(&tls.Config{RootCAs: roots, ServerName: d.url.Hostname(), MinVersion: tls.VersionTLS12, VerifyConnection: d.noteExpiry})
	}
	return d.pool, err
}

// noteExpiry runs after Go's ordinary verification has succeeded.
func (d *destination) noteExpiry(state tls.ConnectionState) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if expires := state.PeerCertificates[0].NotAfter; d.expires.IsZero() || expires.Before(d.expires) {
		d.expires = expires
	}
	return nil
}

func (d *destination) closeIdleConnections() {
	d.mu.Lock()
	pool := d.pool
	d.mu.Unlock()
	closeIdle(pool)
}

func closeIdle(transport http.RoundTripper) {
	if closer, ok := transport.(interface{ CloseIdleConnections() }); ok {
		closer.CloseIdleConnections()
	}
}
