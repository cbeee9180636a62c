package cli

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
func (c *Client) proxy() string {
	transport, ok := c.HTTP.Transport.(*http.Transport)
	if !ok || transport.Proxy == nil {
		return ""
	}
	proxy, err := transport.Proxy(&http.Request{URL: c.Base})
	if err != nil || proxy == nil {
		return ""
	}
	return proxy.Scheme + "://" + proxy.Host
}

// Where names the node, and the proxy if there is one.
func (c *Client) Where() string {
	if proxy := c.proxy(); proxy != "" {
		return fmt.Sprintf("%s through the proxy %s (%s_proxy)", c.Base.Redacted(), proxy, c.Base.Scheme)
	}
	return c.Base.Redacted()
}

// Explained rewords an error of c.API for the command line. It also notes which node was asked
// last, so every result passes through it, including nil.
func (c *Client) Explained(err error) error {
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
		c.moveTo(c.API.URL())
		return c.refusal(refused)
	case err == nil:
		c.moveTo(c.API.URL())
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

func (c *Client) moveTo(node string) {
	if u, err := url.Parse(node); err == nil && *u != *c.Base {
		c.Base = u
	}
}

// ServerError is a response with a status other than 2xx.
type ServerError struct {
	Status int
	Reason string
	Body   []byte
	cause  error
}

func (e *ServerError) Error() string { return fmt.Sprintf("%s (HTTP %d)", e.Reason, e.Status) }

func (e *ServerError) Unwrap() error { return e.cause }

// refusal is the error for a response, which may come from a proxy.
func (c *Client) refusal(cause *jetonclient.Error) error {
	e := &ServerError{Status: cause.Status, Reason: Visible(cause.Reason), Body: cause.Body, cause: cause}
	location := cause.Response.Header.Get("Location")
	invalid, isInvalid := strings.CutPrefix(e.Reason, "Validation Failed: 1: ")
	switch {
	case e.Status/100 == 2:
		return fmt.Errorf("the response of %s %w", c.Where(), ErrNotExpected)
	case isInvalid && !strings.Contains(invalid, ";2: "): // the only error needs no number
		e.Reason = strings.TrimSuffix(invalid, ";")
	case e.Status/100 == 3 && location != "":
		e.Reason = fmt.Sprintf("the server redirects to %q, which this command does not follow: give the right address with --url", location)
	case e.Status == http.StatusBadRequest && strings.Contains(string(e.Body), "HTTP request to an HTTPS server"):
		e.Reason = "the server speaks TLS: use https:// in --url"
	}
	if cause.Response.Header.Get("X-Elastic-Product") != "" {
		return e
	}
	if c.proxy() != "" {
		e.Reason = "no response from " + c.Where() + ": " + e.Reason
	}
	if errors.Is(cause, jetonclient.ErrOutcomeUnknown) && e.Status != http.StatusInternalServerError {
		e.Reason += "; " + outcomeUnknown
	}
	return e
}

// noResponse is the error for a request whose response did not arrive. changeSent means that it
// may have changed something.
func (c *Client) noResponse(changeSent bool, err error) error {
	if !changeSent {
		return c.explain(err)
	}
	return &lostResponseError{c.Where(), withoutURL(err)}
}

func (c *Client) cutOff(err error) error {
	return fmt.Errorf("the response of %s was cut off: %w", c.Where(), err)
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

// UntrustedError means that no trusted CA signed the certificate of the server.
type UntrustedError struct{ at string }

func (e *UntrustedError) Error() string {
	return fmt.Sprintf("the certificate of %s is signed by an unknown authority: give the cluster's CA, path.data/ca.crt of any node, with --cacert or JETON_CACERT", e.at)
}

// NoCAError means that the file with the trusted CAs does not exist.
type NoCAError struct{ Path string }

func (e *NoCAError) Error() string {
	return fmt.Sprintf("the CA file %s does not exist: give the cluster's CA, path.data/ca.crt of any node, with --cacert or JETON_CACERT", e.Path)
}

// explain turns a failure to reach a node into a message that says what to do.
func (c *Client) explain(err error) error {
	var unknownAuthority x509.UnknownAuthorityError
	var wrongName x509.HostnameError
	var network *net.OpError
	at := c.Where()
	switch {
	case errors.As(err, &network) && network.Op == "proxyconnect":
		return fmt.Errorf("cannot reach %s: the connection to the proxy failed: %w; correct the variable, or add %s to no_proxy", at, network.Err, c.Base.Hostname())
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("cannot reach %s: connection refused; start a node with 'jeton start' or 'jeton dev', or give another address with --url or JETON_URL", at)
	case errors.As(err, &unknownAuthority):
		return &UntrustedError{at}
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
