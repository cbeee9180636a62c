package client

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"time"
)

// WrapTransport returns wrap(base) in a form that [Client.Transport] can use for a service with tls: auto. It is
// for middleware such as tracing. base is an [*http.Transport], or nil for [http.DefaultTransport].
//
// wrap is called again for each copy of base that verifies the service. Its result must send every request with
// the transport that it was given.
func WrapTransport(base http.RoundTripper, wrap func(http.RoundTripper) http.RoundTripper) http.RoundTripper {
	if base == nil {
		base = http.DefaultTransport
	}
	return &wrappedTransport{wrap(base), base, wrap}
}

type wrappedTransport struct {
	http.RoundTripper
	base http.RoundTripper
	wrap func(http.RoundTripper) http.RoundTripper
}

// CloseIdleConnections goes straight to the base, because middleware rarely passes the call on.
func (t *wrappedTransport) CloseIdleConnections() { closeIdle(t.base) }

// cloneWithTLS returns a transport like base that shares no connection with it, and makes every handshake with config.
func cloneWithTLS(base http.RoundTripper, config *tls.Config) (http.RoundTripper, error) {
	switch base := base.(type) {
	case *wrappedTransport:
		clone, err := cloneWithTLS(base.base, config)
		if err != nil {
			return nil, err
		}
		return WrapTransport(clone, base.wrap), nil
	case *http.Transport:
		clone := base.Clone()
		clone.TLSClientConfig = config
		clone.DialTLS, clone.DialTLSContext = nil, nil //nolint:staticcheck // the deprecated field would skip verification too
		// The functions in TLSNextProto lead to the HTTP/2 pool of base.
		clone.TLSNextProto, clone.ForceAttemptHTTP2 = nil, base.TLSNextProto["h2"] != nil
		if clone.IdleConnTimeout <= 0 {
			clone.IdleConnTimeout = 90 * time.Second // as in http.DefaultTransport
		}
		return clone, nil
	}
	return nil, fmt.Errorf("jeton: the service has tls: auto, and a %T cannot be given its root: use an *http.Transport as the base, and add middleware with client.WrapTransport", base)
}
