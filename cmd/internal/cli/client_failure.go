package cli

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	jetonclient "jeton/client"
	"jeton/client/dnscache"
	"jeton/internal/system/machine"
)

const outcomeUnknown = "the outcome is unknown: check whether the change was made before you repeat it"

// ErrNotExpected means that a response is not JSON, or has the wrong form.
var ErrNotExpected = errors.New("is not the expected JSON: is it a Jeton node?")

// Place is a node, and the way to it.
type Place struct {
	node  *url.URL
	proxy string // without its credentials; "" for none

	unattended bool   // see Client.Unattended
	remembered bool   // see Client.remembered
	enrolled   bool   // see ClientFlags.Enrolled
	urlFile    string // see Client.urlFile
	urlFromEnv bool   // see Client.URLFromEnv

	staleCAAdvice string // see Program.staleCAAdvice
}

func (at Place) String() string {
	node := at.node.Redacted()
	if at.urlFile != "" {
		node += " (from " + at.urlFile + ")"
	}
	if at.proxy != "" {
		return fmt.Sprintf("%s through the proxy %s (%s_proxy)", node, at.proxy, at.node.Scheme)
	}
	return node
}

// source names the file, variable or flag in which the user corrects the address.
func (at Place) source() string {
	switch {
	case at.urlFile != "":
		return at.urlFile
	case at.urlFromEnv:
		return "JETON_URL"
	}
	return "--url"
}

func (at Place) portAdvice() string {
	return "give the node's HTTP port, by default 9200, in " + at.source()
}

// addressAdvice is for an address that does not lead to a node's API.
func (at Place) addressAdvice() string {
	switch {
	case at.node.Port() == "":
		return "the address has no port, so unless it is a load balancer's, " + at.portAdvice()
	case at.node.Path != "":
		return fmt.Sprintf("remove the path %s from %s, unless a reverse proxy needs it", at.node.EscapedPath(), at.source())
	}
	return "check the host and the port in " + at.source()
}

// ClusterPortHint returns what to append to an error if the cluster port could cause it. That port answers HTTPS
// with a TLS alert. It hangs up on plain HTTP, but so does a node that crashes.
func (at Place) ClusterPortHint(err error) string {
	network, ok := errors.AsType[*net.OpError](err)
	alerted, hungUp := ok && network.Op == "remote error", errors.Is(err, io.EOF) || errors.Is(err, machine.ECONNRESET)
	if alerted || hungUp && at.node.Scheme == "http" {
		return "; if this is the cluster port, which only nodes use, " + at.portAdvice()
	}
	return ""
}

// Where returns the node that an error of c.API is about. For nil, it is the one that responded last.
func (c *Client) Where(err error) Place {
	at := Place{node: c.Base(), unattended: c.Unattended, remembered: c.remembered, enrolled: c.enrolled, urlFile: c.urlFile, urlFromEnv: c.URLFromEnv, staleCAAdvice: c.staleCAAdvice}
	if failed, ok := errors.AsType[*url.Error](err); ok {
		if i := slices.IndexFunc(c.Nodes, func(u *url.URL) bool { return u.String() == failed.URL }); i >= 0 {
			at.node = c.Nodes[i]
		} else if node, err := parseURL(failed.URL); err == nil && c.enrolled { // a directory's addresses change
			at.node = node
		}
	}
	if transport, ok := c.HTTP.Transport.(*http.Transport); ok && transport.Proxy != nil {
		if proxy, err := transport.Proxy(&http.Request{URL: at.node}); err == nil && proxy != nil {
			at.proxy = proxy.Scheme + "://" + proxy.Host
		}
	}
	return at
}

// Explained rewords an error of c.API for the command line. A status other than 2xx stays a
// *jetonclient.Error for errors.As.
func (c *Client) Explained(err error) error {
	if _, done := errors.AsType[*explainedError](err); done || err == nil {
		return err
	}
	if errors.Is(err, jetonclient.ErrOutcomeUnknown) { // the command may reword the error, and drop its type
		c.MarkChanged()
	}
	var each interface{ Unwrap() []error }
	var failures []error
	if errors.Is(err, jetonclient.ErrUnavailable) && errors.As(err, &each) {
		failures = each.Unwrap()
		err = failures[len(failures)-1]
		for _, failure := range failures { // a node that runs says more than one that is down
			if _, responded := errors.AsType[*jetonclient.Error](failure); responded {
				err = failure
			}
		}
	}
	refused, responded := errors.AsType[*jetonclient.Error](err)
	failed, unreachable := errors.AsType[*url.Error](err)
	at := c.Where(err)
	switch {
	case responded:
		return at.refusal(refused)
	case !unreachable: // report adds the prefix to every error
		return &explainedError{strings.TrimPrefix(err.Error(), "jeton: "), err}
	case errors.Is(err, jetonclient.ErrOutcomeUnknown):
		return &explainedError{fmt.Sprintf("the request was sent to %s, but no response arrived (%v); %s", at, failed.Err, outcomeUnknown) + at.ClusterPortHint(err), err}
	case len(failures) > 1:
		return Unavailable.Errorf("none of the %d nodes can answer; the last one: %w", len(failures), at.explain(failed))
	}
	return Unavailable.Errorf("%w", at.explain(failed))
}

// ExplainedStream is Explained for a list or a download, of which a part has arrived if begun is true.
func (c *Client) ExplainedStream(err error, begun bool) error {
	if lost, ok := errors.AsType[*url.Error](err); ok && begun {
		return Uncertain.Errorf("the response of %s was cut off: %w", c.Where(err), lost.Err)
	}
	return c.Explained(err)
}

// explainedError is an error of package client in the words of the command line.
type explainedError struct {
	message string
	cause   error
}

func (e *explainedError) Error() string { return e.message }

func (e *explainedError) Unwrap() error { return e.cause }

// refusal is the error for a response, which may come from a proxy.
func (at Place) refusal(e *jetonclient.Error) error {
	reason, location := Visible(Denial(e)), e.Response.Header.Get("Location")
	invalid, isInvalid := strings.CutPrefix(reason, "Validation Failed: 1: ") // Elasticsearch's encoding of a list
	switch advice := at.tooOld(e); {
	case advice != "" && at.node.Path != "":
		reason = fmt.Sprintf("%s does not know this request: %s; %s", at, at.addressAdvice(), UpgradeAdvice)
	case advice != "":
		reason = advice
	case e.Type == "response_too_large":
		return errors.New(reason)
	case e.Status/100 == 2 && e.Response.Header.Get("X-Elastic-Product") != "": // an old node can take a new route for another
		return fmt.Errorf("the response of %s %w (%s)", at, ErrNotExpected, UpgradeAdvice)
	case e.Status/100 == 2:
		return fmt.Errorf("the response of %s %w (%s)", at, ErrNotExpected, at.addressAdvice())
	case isInvalid:
		reason = ListFaults(splitFaults(invalid))
	case e.Status/100 == 3 && location != "":
		reason = fmt.Sprintf("the server redirects to %q, which this command does not follow: give the right address with --url", location)
	case e.Status == http.StatusBadRequest && strings.Contains(string(e.Body), "HTTP request to an HTTPS server"):
		reason = "the server speaks TLS: use https:// in " + at.source()
	case len(e.Body) > 0 && !json.Valid(e.Body) && (e.Status <= http.StatusMethodNotAllowed || e.Status == http.StatusNotImplemented):
		reason = fmt.Sprintf("%s does not respond like a Jeton node: %s", at, at.addressAdvice())
	}
	if e.Response.Header.Get("X-Elastic-Product") == "" {
		if at.proxy != "" {
			reason = "no response from " + at.String() + ": " + reason
		}
		if errors.Is(e, jetonclient.ErrOutcomeUnknown) && e.Status != http.StatusInternalServerError {
			reason += "; " + outcomeUnknown
		}
	}
	return &explainedError{fmt.Sprintf("%s (HTTP %d)", reason, e.Status), e}
}

const caAdvice = "give the cluster's CA, path.data/ca.crt of any node, with --cacert or JETON_CACERT"

// UntrustedError means that no trusted CA signed the certificate of the server.
type UntrustedError struct{ at Place }

func (e *UntrustedError) Error() string {
	if e.at.enrolled {
		return fmt.Sprintf("the certificate of %s is signed by an unknown authority, perhaps because this machine has missed a CA rotation: "+
			"get a string from 'jeton token rotate --enroll', and give it to 'jeton enroll' with the same directory", e.at)
	}
	if e.at.staleCAAdvice != "" {
		return fmt.Sprintf("the certificate of %s is signed by an unknown authority, perhaps because the CA was replaced since you signed in: %s", e.at, e.at.staleCAAdvice)
	}
	return fmt.Sprintf("the certificate of %s is signed by an unknown authority: %s", e.at, caAdvice)
}

// NoCAError means that the file with the trusted CAs does not exist.
type NoCAError struct{ Path string }

func (e *NoCAError) Error() string {
	return fmt.Sprintf("the CA file %s does not exist: %s", e.Path, caAdvice)
}

// explain turns a failure to reach a node into a message that says what to do.
func (at Place) explain(err *url.Error) error {
	var unknownAuthority x509.UnknownAuthorityError
	var wrongName x509.HostnameError
	var network *net.OpError
	switch {
	case errors.As(err, &network) && network.Op == "proxyconnect":
		return fmt.Errorf("cannot reach %s: the connection to the proxy failed: %w; correct the variable, or add %s to no_proxy", at, network.Err, at.node.Hostname())
	case dnscache.ResolverFailed(err):
		return fmt.Errorf("cannot reach %s: %w; check this machine's DNS name servers", at, err.Err)
	case errors.Is(err, machine.ECONNREFUSED) && at.remembered:
		return fmt.Errorf("cannot reach %s: connection refused; if the cluster has moved, sign in at its new address with --url", at)
	case errors.Is(err, machine.ECONNREFUSED) && at.node.Port() == "":
		return fmt.Errorf("cannot reach %s: connection refused; %s", at, at.addressAdvice())
	case errors.Is(err, machine.ECONNREFUSED) && at.urlFile != "":
		return fmt.Errorf("cannot reach %s: connection refused; the node is down, or has been replaced: if all nodes were, add a present node's address to that file", at)
	case errors.Is(err, machine.ECONNREFUSED) && at.unattended:
		return fmt.Errorf("cannot reach %s: connection refused; the node is down, or its address in --url or JETON_URL is wrong", at)
	case errors.Is(err, machine.ECONNREFUSED):
		return fmt.Errorf("cannot reach %s: connection refused; start a node with 'jeton start' or 'jeton dev', or give another address with --url or JETON_URL, as in 'jeton login --url URL'", at)
	case errors.Is(err, machine.ECONNRESET) && !at.unattended:
		return fmt.Errorf("cannot reach %s: connection reset; the node may be overloaded, so repeat the command, or give all nodes with --url%s", at, at.ClusterPortHint(err))
	case at.ClusterPortHint(err) != "":
		return fmt.Errorf("cannot reach %s: it closed the connection (%w)%s", at, err.Err, at.ClusterPortHint(err))
	case errors.As(err, &unknownAuthority):
		return &UntrustedError{at}
	case errors.As(err, &wrongName):
		return fmt.Errorf("the certificate of %s is for another address: %w; in %s, use an address that the certificate lists", at, wrongName, at.source())
	case errors.Is(err, http.ErrSchemeMismatch):
		return fmt.Errorf("%s speaks plain HTTP: use http:// in %s", at, at.source())
	case errors.As(err, new(tls.RecordHeaderError)):
		return fmt.Errorf("%s does not speak TLS: use http:// in %s, or check the port", at, at.source())
	case errors.Is(err, context.DeadlineExceeded) || err.Timeout():
		return fmt.Errorf("%s did not answer in time; %s", at, silenceAdvice)
	case network != nil && network.Op == "dial":
		return fmt.Errorf("cannot reach %s: %w; %s", at, err.Err, at.addressAdvice())
	}
	return fmt.Errorf("cannot reach %s: %w", at, err.Err)
}
