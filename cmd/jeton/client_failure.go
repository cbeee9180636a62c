package main

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"

	jetonclient "jeton/client"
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

// explained rewords an error of c.api for the command line. It also notes which node was asked
// last, so every result passes through it, including nil.
func (c *client) explained(err error) error {
	var each interface{ Unwrap() []error }
	var failures []error
	if errors.Is(err, jetonclient.ErrUnavailable) && errors.As(err, &each) {
		failures = each.Unwrap()
		err = failures[len(failures)-1]
	}
	refused, responded := errors.AsType[*jetonclient.Error](err)
	failed, unreachable := errors.AsType[*url.Error](err)
	switch {
	case responded:
		c.moveTo(c.api.URL())
		return c.refusal(refused)
	case err == nil:
		c.moveTo(c.api.URL())
		return nil
	case !unreachable:
		return unprefixedError{err}
	}
	c.moveTo(failed.URL)
	err = c.noResponse(errors.Is(err, jetonclient.ErrOutcomeUnknown), failed)
	if len(failures) > 1 {
		return fmt.Errorf("none of the %d nodes can answer; the last one: %w", len(failures), err)
	}
	return err
}

// unprefixedError leaves out the "jeton: " of package client, which report adds to every error.
type unprefixedError struct{ error }

func (e unprefixedError) Error() string { return strings.TrimPrefix(e.error.Error(), "jeton: ") }

func (e unprefixedError) Unwrap() error { return e.error }

func (c *client) moveTo(node string) {
	if u, err := url.Parse(node); err == nil && *u != *c.base {
		c.base = u
	}
}

// serverError is a response with a status other than 2xx.
type serverError struct {
	status int
	reason string
	body   []byte
	cause  error
}

func (e *serverError) Error() string { return fmt.Sprintf("%s (HTTP %d)", e.reason, e.status) }

func (e *serverError) Unwrap() error { return e.cause }

// refusal is the error for a response, which may come from a proxy.
func (c *client) refusal(cause *jetonclient.Error) error {
	e := &serverError{status: cause.Status, reason: visible(cause.Reason), body: cause.Body, cause: cause}
	location := cause.Response.Header.Get("Location")
	invalid, isInvalid := strings.CutPrefix(e.reason, "Validation Failed: 1: ")
	switch {
	case e.status/100 == 2:
		return fmt.Errorf("the response of %s %w", c.where(), errNotExpected)
	case isInvalid && !strings.Contains(invalid, ";2: "): // the only error needs no number
		e.reason = strings.TrimSuffix(invalid, ";")
	case e.status/100 == 3 && location != "":
		e.reason = fmt.Sprintf("the server redirects to %q, which this command does not follow: give the right address with --url", location)
	case e.status == http.StatusBadRequest && strings.Contains(string(e.body), "HTTP request to an HTTPS server"):
		e.reason = "the server speaks TLS: use https:// in --url"
	}
	if cause.Response.Header.Get("X-Elastic-Product") != "" {
		return e
	}
	if c.proxy() != "" {
		e.reason = "no response from " + c.where() + ": " + e.reason
	}
	if errors.Is(cause, jetonclient.ErrOutcomeUnknown) && e.status != http.StatusInternalServerError {
		e.reason += "; " + outcomeUnknown
	}
	return e
}

// noResponse is the error for a request whose response did not arrive. changeSent means that it
// may have changed something.
func (c *client) noResponse(changeSent bool, err error) error {
	if !changeSent {
		return c.explain(err)
	}
	return &lostResponseError{c.where(), withoutURL(err)}
}

func (c *client) cutOff(err error) error {
	return fmt.Errorf("the response of %s was cut off: %w", c.where(), err)
}

// lostResponseError means that a change was sent, and its response did not arrive.
type lostResponseError struct {
	at    string
	cause error
}

func (e *lostResponseError) Error() string {
	return fmt.Sprintf("the request was sent to %s, but no response arrived (%v); %s", e.at, e.cause, outcomeUnknown)
}

func (e *lostResponseError) Unwrap() []error { return []error{e.cause, jetonclient.ErrOutcomeUnknown} }

// untrustedError means that no trusted CA signed the certificate of the server.
type untrustedError struct{ at string }

func (e *untrustedError) Error() string {
	return fmt.Sprintf("the certificate of %s is signed by an unknown authority: give the cluster's CA, path.data/ca.crt of any node, with --cacert or JETON_CACERT", e.at)
}

// noCAError means that the file with the trusted CAs does not exist.
type noCAError struct{ path string }

func (e *noCAError) Error() string {
	return fmt.Sprintf("the CA file %s does not exist: give the cluster's CA, path.data/ca.crt of any node, with --cacert or JETON_CACERT", e.path)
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
