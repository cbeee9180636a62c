package client

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	cryptorand "crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/url"
	"time"
)

// replaceEvery is the longest time for which a Guard that reaches a node uses one key.
const replaceEvery = 10 * time.Minute

var (
	errNoAutoTLS     = errors.New("jeton: the guard requests no certificate: set GuardOptions.AutoTLS")
	errNoCertificate = errors.New("jeton: the guard has no valid certificate")
)

// GetCertificate returns the certificate of a Guard with [GuardOptions].AutoTLS. It is for a [tls.Config]:
//
//	server := &http.Server{Addr: ":8443", Handler: guard, ConnContext: client.ConnContext}
//	server.TLSConfig = &tls.Config{GetCertificate: guard.GetCertificate}
//	err := server.ListenAndServeTLS("", "")
//
// It also returns a certificate that has expired, so that the caller's error names the cause.
func (g *Guard) GetCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case g.certificate == nil:
		return nil, errNoAutoTLS
	case g.certificate.current == nil:
		return nil, errNoCertificate
	}
	return g.certificate.current, nil
}

// certificateState keeps a Guard's certificate across sessions. Like guardState, it does no I/O, and its events run
// under Guard.mu. Certificate requests are part of lease requests, so a failed request is retried with the next renewal.
type certificateState struct {
	current      *tls.Certificate // nil before the first
	profile      string           // of current
	due, expires instant

	// nextKey is the key of the pending request. Each certificate has a new key, so a stolen key expires with its
	// certificate.
	nextKey *ecdsa.PrivateKey
	failure error // of the latest request
}

// request returns the TLS part of the next message.
func (c *certificateState) request(now instant) (_ *certificateRequest, err error) {
	if now.before(c.due) {
		return new(certificateRequest), nil
	}
	if c.nextKey == nil {
		if c.nextKey, err = ecdsa.GenerateKey(elliptic.P256(), cryptorand.Reader); err != nil {
			return nil, err
		}
	}
	public, err := x509.MarshalPKIXPublicKey(c.nextKey.Public())
	return &certificateRequest{Key: public, Replaces: now.before(c.expires)}, err
}

// received applies the TLS part of a response, and logs a failure once.
func (c *certificateState) received(r *certificateResponse, now instant) (e effects) {
	previous := c.failure
	switch c.failure = c.apply(r, now); {
	case c.failure == nil && previous != nil:
		e.log(slog.LevelInfo, "the cluster now issues certificates to this guard")
	case c.failure == nil, previous != nil && previous.Error() == c.failure.Error():
	case now.before(c.expires):
		e.log(slog.LevelWarn, "this guard cannot replace its certificate, and keeps trying", "expires", c.current.Leaf.NotAfter, "reason", c.failure.Error())
	default:
		e.log(slog.LevelError, "this guard has no valid certificate, so callers cannot connect; it keeps trying", "reason", c.failure.Error())
	}
	return e
}

func (c *certificateState) apply(r *certificateResponse, now instant) error {
	switch {
	case r == nil:
		return errors.New("the response ignores the request for a certificate: check that the address is that of a node")
	case r.Refusal != "":
		return errors.New(r.Refusal)
	case r.DER != nil:
		return c.install(r, now)
	case r.Profile != c.profile:
		c.due = instant{}
	}
	return nil
}

func (c *certificateState) install(r *certificateResponse, now instant) error {
	leaf, err := x509.ParseCertificate(r.DER)
	if err != nil {
		return fmt.Errorf("cannot read the certificate that the node has sent: %w", err)
	}
	if c.nextKey == nil || !c.nextKey.PublicKey.Equal(leaf.PublicKey) {
		return errors.New("the node has sent a certificate for a different key")
	}
	c.current = &tls.Certificate{Certificate: [][]byte{r.DER}, PrivateKey: c.nextKey, Leaf: leaf}
	c.profile, c.nextKey = r.Profile, nil
	// The lifetime is relative, so a wrong clock at the Guard does no harm. Guards that started together drift apart.
	lifetime := time.Duration(r.Lifetime) * time.Millisecond
	c.due, c.expires = now.add(min(lifetime, replaceEvery-rand.N(replaceEvery/10))), now.add(lifetime)
	return nil
}

// addTo completes a status. A Guard without a valid certificate is not ready.
func (c *certificateState) addTo(status *GuardStatus, now instant) {
	if c.current != nil {
		status.CertificateExpires = c.current.Leaf.NotAfter
	}
	if status.Err != nil || now.before(c.expires) {
		return
	}
	if status.Err = errNoCertificate; c.failure != nil {
		status.Err = fmt.Errorf("%w: %w", errNoCertificate, c.failure)
	}
}

// exchangeWithCertificate is exchange for a message that opens or renews a session.
func (g *Guard) exchangeWithCertificate(ctx context.Context, node *url.URL, message leaseRequest) (r leaseResponse, err error) {
	if g.certificate == nil {
		return g.exchange(ctx, node, message)
	}
	g.step(func(now instant) { message.TLS, err = g.certificate.request(now) })
	if err != nil {
		return r, err
	}
	if r, err = g.exchange(ctx, node, message); err == nil && !r.Ended {
		g.handle(func(now instant) effects { return g.certificate.received(r.TLS, now) })
	}
	return r, err
}
