package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"
)

// Client.Transport and jeton proxy share this file.

// Each login that looks for a service's new url or root uses up an access token. Failed verifications cause
// lookUpBurst logins at once, and then one in each lookUpEvery.
const lookUpBurst, lookUpEvery = 10, 30 * time.Second

var errNeedsHTTPS = errors.New("the service has tls: auto, so it gets no token over http")

// A destination is a service's url and root, with the connections that this root has verified. It is no part of a
// grant, so that an older token cannot bring back an older root.
type destination struct {
	url  *url.URL // nil until a login has named it
	root string   // PEM; empty without tls: auto

	mu      sync.Mutex
	pool    http.RoundTripper // nil until a request needs it
	expires time.Time         // of the first certificate in pool to expire; zero before any handshake

	issuer     string // of the certificate that has caused the last look-up
	pause      time.Duration
	nextLookUp time.Time // for the same issuer
	refilled   time.Time // when a whole burst is allowed again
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
	}
	return nil
}

// transport returns a pool that trusts only the root. newPool must return a transport with an idle timeout.
// A pool is retired when a certificate in it expires, because a busy connection would never be verified again.
func (d *destination) transport(scheme string, newPool func(*tls.Config) (http.RoundTripper, error)) (_ http.RoundTripper, err error) {
	if scheme != "https" {
		return nil, fmt.Errorf("%w: call it with https, as in its url %s", errNeedsHTTPS, d.url)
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

// deliver sends a request to the latest destination. After a failed verification it logs in, and retries a
// repeatable request if the destination has changed.
func (s *tokenSource) deliver(ctx context.Context, repeatable bool, send func(*destination) (*http.Response, error)) (*http.Response, error) {
	d := s.destination.Load()
	resp, err := send(d)
	if d == nil || err == nil {
		return resp, err
	}
	if !isUnverified(err) {
		return nil, d.explain(err)
	}
	s.mu.Lock()
	// In an outage, the next login is at most urgentPause away.
	if s.running == nil && !isOutage(s.err) && s.destination.Load() == d && d.mayLookUp(err) {
		s.due = s.now()
	}
	s.mu.Unlock()
	if next := s.awaitDestination(ctx); next != d && repeatable {
		resp, err = send(next)
		return resp, next.explain(err)
	} else if next != d {
		return nil, fmt.Errorf("%w; the service's url or root has just changed, so retry the request", err)
	}
	return nil, d.explain(err)
}

// awaitDestination waits for a login that is due or in progress, but only briefly, because the nodes may hang.
func (s *tokenSource) awaitDestination(ctx context.Context) *destination {
	st := s.poll(ctx, false)
	_, _ = s.await(ctx, st, time.After(st.began.Add(loginPatience).Sub(s.now())))
	return s.destination.Load()
}

// isUnverified reports whether a request was not sent, because the server has not proved that it is the service.
func isUnverified(err error) bool {
	var plain tls.RecordHeaderError // it has a Conn only at the start of a handshake
	return errors.As(err, new(*tls.CertificateVerificationError)) || errors.As(err, &plain) && plain.Conn != nil || errors.Is(err, errNeedsHTTPS)
}

// mayLookUp reports whether a failed verification may cause a login. A lasting wrong certificate backs off to
// maxPause. That leaves room in the burst for a certificate from a new issuer, which is how a new root appears.
func (d *destination) mayLookUp(err error) bool {
	issuer := ""
	if failed := new(tls.CertificateVerificationError); errors.As(err, &failed) && len(failed.UnverifiedCertificates) > 0 {
		issuer = string(failed.UnverifiedCertificates[0].RawIssuer)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	used := max(d.refilled.Sub(now), 0) + lookUpEvery
	if used > lookUpBurst*lookUpEvery || issuer == d.issuer && now.Before(d.nextLookUp) {
		return false
	}
	if issuer != d.issuer || now.Sub(d.nextLookUp) > maxPause {
		d.issuer, d.pause = issuer, 0
	}
	d.pause = min(max(2*d.pause, minPause), maxPause)
	d.nextLookUp, d.refilled = now.Add(d.pause), now.Add(used)
	return true
}

// explain adds a remedy to the error of a failed handshake.
func (d *destination) explain(err error) error {
	var invalid x509.CertificateInvalidError
	var alert *net.OpError
	switch {
	case d.root != "" && errors.As(err, &alert) && alert.Op == "remote error":
		return fmt.Errorf("%w; the guard may have no valid certificate, so check its log and 'jeton status'", err)
	case d.root == "" && errors.As(err, new(x509.UnknownAuthorityError)):
		return fmt.Errorf("%w; if the guard runs with --tls auto, the service needs a rule for this caller, and 'jeton service update --tls auto' by an administrator", err)
	case d.root == "", !isUnverified(err), errors.Is(err, errNeedsHTTPS):
		return err
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return fmt.Errorf("%w; check this machine's clock, and with 'jeton status' that the guard can replace its certificate", err)
	}
	return fmt.Errorf("%w; the service has tls: auto, so check that its own guard listens at this address with --tls auto, and that guard and caller both reach a node", err)
}
