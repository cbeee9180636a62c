package main

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"syscall"
)

const outcomeUnknown = "the outcome is unknown: check whether the change was made before you repeat it"

// proxy returns the address of the proxy for the node, without its credentials, or "".
func (c *client) proxy() string {
	transport, ok := c.http.Transport.(*http.Transport)
	if !ok || transport.Proxy == nil {
		return ""
	}
	proxy, err := transport.Proxy(&http.Request{URL: c.base})
	if err != nil || proxy == nil {
		return ""
	}
	return proxy.Scheme + "://" + proxy.Host
}

// where names the node, and the proxy if there is one.
func (c *client) where() string {
	if proxy := c.proxy(); proxy != "" {
		return fmt.Sprintf("%s through the proxy %s (%s_proxy)", c.base.Redacted(), proxy, c.base.Scheme)
	}
	return c.base.Redacted()
}

// refusal is the error for a status other than 2xx, which may come from a proxy.
func (c *client) refusal(r request, resp *http.Response, body []byte) *serverError {
	e := newServerError(resp, body)
	if resp.Header.Get("X-Elastic-Product") != "" {
		return e
	}
	if c.proxy() != "" {
		e.reason = "no response from " + c.where() + ": " + e.reason
	}
	if r.changes() && (e.status == http.StatusBadGateway || e.status == http.StatusGatewayTimeout) {
		e.reason += "; " + outcomeUnknown
	}
	return e
}

// noResponse is the error for a request that was sent, and whose response did not arrive.
func (c *client) noResponse(r request, err error) error {
	if !r.changes() {
		return c.explain(err)
	}
	return fmt.Errorf("the request was sent to %s, but no response arrived (%w); %s", c.where(), withoutURL(err), outcomeUnknown)
}

// explain turns a failure to reach a node into a message that says what to do.
func (c *client) explain(err error) error {
	var unknownAuthority x509.UnknownAuthorityError
	var wrongName x509.HostnameError
	var network *net.OpError
	at := c.where()
	switch {
	case errors.As(err, &network) && network.Op == "proxyconnect":
		return fmt.Errorf("cannot reach %s: the connection to the proxy failed: %w; correct the variable, or add %s to no_proxy", at, network.Err, c.base.Hostname())
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("cannot reach %s: connection refused; start a node with 'jeton start' or 'jeton dev', or give another address with --url or JETON_URL", at)
	case errors.As(err, &unknownAuthority):
		return &untrustedError{at}
	case errors.As(err, &wrongName):
		return fmt.Errorf("the certificate of %s is for another address: %w", at, wrongName)
	case errors.Is(err, http.ErrSchemeMismatch):
		return fmt.Errorf("%s speaks plain HTTP: use http:// in --url", at)
	case errors.Is(err, context.DeadlineExceeded) || isTimeout(err):
		return fmt.Errorf("%s did not answer in time", at)
	}
	return fmt.Errorf("cannot reach %s: %w", at, withoutURL(err))
}

// withoutURL removes the method and the address that net/http adds to an error.
func withoutURL(err error) error {
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return failed.Err
	}
	return err
}

func isTimeout(err error) bool {
	var t interface{ Timeout() bool }
	return errors.As(err, &t) && t.Timeout()
}
