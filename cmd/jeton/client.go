package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strings"
	"time"

	"jeton/internal/shell"
)

const (
	clientTimeout = time.Minute // above the server's own request.timeout
	maxAnswer     = 16 << 20    // bytes
)

// client sends requests to one node. It follows no redirects, which could take the
// credentials to another server.
type client struct {
	base          *url.URL
	others        []*url.URL // the next ones to try if base does not answer
	http          *http.Client
	authorization string // header; "" for none
	noCA          bool   // the node on this machine has no CA yet
	flags         string // by which the user chose the cluster and the credentials
}

// command returns a command for copying that reaches the same cluster as this client.
func (c *client) command(command, flags string, operands ...string) string {
	return shell.CommandWithFlags(command, strings.TrimSpace(flags+" "+c.flags), operands...)
}

// segment escapes a name for a path. Routes are matched before they are unescaped, so it also
// escapes what makes a name look like a word of a route, such as _password, or like "..".
func segment(name string) string {
	escaped := url.PathEscape(name)
	if strings.HasPrefix(name, "_") || name == "." || name == ".." {
		return fmt.Sprintf("%%%X", name[0]) + escaped[1:]
	}
	return escaped
}

// request is one call of the API.
type request struct {
	method string
	path   string    // escaped
	accept string    // "" for plain JSON
	body   any       // sent as JSON; nil for none
	stream io.Reader // sent as it is read, instead of body
	reads  bool      // it changes nothing, although its method is not GET
}

func (r request) changes() bool { return r.method != http.MethodGet && !r.reads }

// do sends the request and decodes the JSON response into answer, unless that is nil. A
// status other than 2xx is a *serverError.
func (c *client) do(ctx context.Context, r request, answer any) error {
	data, err := c.send(ctx, r)
	if err != nil || answer == nil && !r.changes() {
		return err
	}
	if answer == nil {
		answer = &struct{}{} // a login page also comes with status 200, but confirms nothing
	}
	if err := json.Unmarshal(data, answer); err != nil {
		return fmt.Errorf("the response of %s %w", c.where(), errNotExpected)
	}
	return nil
}

func (c *client) send(ctx context.Context, r request) ([]byte, error) {
	resp, err := c.ask(ctx, c.http, r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer+1))
	switch {
	case err != nil:
		return nil, c.noResponse(r, err)
	case len(data) > maxAnswer:
		return nil, fmt.Errorf("the response of %s is larger than %d bytes", c.base.Redacted(), maxAnswer)
	case resp.StatusCode/100 != 2:
		return nil, c.refusal(r, resp, data)
	}
	return data, nil
}

// ask returns the response of the first node that gives one. Later requests go to the same node.
func (c *client) ask(ctx context.Context, h *http.Client, r request) (*http.Response, error) {
	for left := len(c.others); ; left-- {
		resp, nothingHappened, err := c.askOne(ctx, h, r)
		switch {
		case !nothingHappened || ctx.Err() != nil || len(c.others) == 0:
			return resp, err
		case left == 0 && err != nil:
			return nil, fmt.Errorf("none of the %d nodes can answer; the last one: %w", len(c.others)+1, err)
		case left == 0:
			return resp, nil
		case err == nil:
			resp.Body.Close()
		}
		c.base, c.others = c.others[0], append(slices.Clone(c.others[1:]), c.base)
	}
}

// askOne asks the node at base. nothingHappened means that another node can be asked: the request
// was not sent, only reads, or was refused with a 503, which a node sends only if it changed nothing.
func (c *client) askOne(ctx context.Context, h *http.Client, r request) (resp *http.Response, nothingHappened bool, err error) {
	sent := false
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { sent = true }})
	req, err := c.newRequest(ctx, r)
	if err != nil {
		return nil, false, err
	}
	resp, err = h.Do(req)
	switch {
	case err != nil && sent:
		return nil, !r.changes(), c.noResponse(r, err)
	case err != nil:
		return nil, true, c.explain(err)
	}
	return resp, resp.StatusCode == http.StatusServiceUnavailable && r.stream == nil, nil
}

func (c *client) newRequest(ctx context.Context, r request) (*http.Request, error) {
	var body io.Reader
	contentType := "application/json"
	switch {
	case r.stream != nil:
		body, contentType = io.NopCloser(r.stream), "application/x-ndjson"
	case r.body != nil:
		data, err := json.Marshal(r.body)
		if err != nil {
			return nil, err
		}
		body = bytes.NewReader(data)
	}
	req, err := http.NewRequestWithContext(ctx, r.method, c.base.String()+r.path, body)
	if err != nil {
		return nil, err
	}
	if body != nil {
		req.Header.Set("Content-Type", contentType)
	}
	req.Header.Set("Accept", cmp.Or(r.accept, "application/json"))
	if c.authorization != "" {
		req.Header.Set("Authorization", c.authorization)
	}
	return req, nil
}

// at returns a client for another node of the cluster, at host:port.
func (c *client) at(address string) *client {
	other := *c
	other.base, other.others = &url.URL{Scheme: c.base.Scheme, Host: address}, nil
	return &other
}

// streamTimeout bounds a download or an upload. A node stops them earlier.
const streamTimeout = 6 * time.Minute

// upload sends the text as it is read, and decodes the JSON response into answer.
func (c *client) upload(ctx context.Context, path string, text io.Reader, answer any) error {
	return c.download(ctx, request{method: http.MethodPost, path: path, stream: text}, func(body io.Reader) error {
		data, err := io.ReadAll(io.LimitReader(body, maxAnswer))
		if err != nil {
			return err
		}
		return json.Unmarshal(data, answer)
	})
}

// download passes the response to take as it arrives. A status other than 2xx is a
// *serverError.
func (c *client) download(ctx context.Context, r request, take func(io.Reader) error) error {
	h := *c.http
	h.Timeout = streamTimeout
	resp, err := c.ask(ctx, &h, r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode/100 != 2 {
		data, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
		if err != nil {
			return c.noResponse(r, err)
		}
		return c.refusal(r, resp, data)
	}
	failing := &failingReader{from: resp.Body}
	err = take(failing)
	switch {
	case failing.err != nil && r.changes():
		return c.noResponse(r, failing.err)
	case failing.err != nil:
		return fmt.Errorf("the response of %s was cut off: %w", c.where(), failing.err)
	}
	return err
}

// failingReader remembers that the connection failed. The consumer of the text only sees
// that it is too short.
type failingReader struct {
	from io.Reader
	err  error
}

func (r *failingReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if err != nil && err != io.EOF {
		r.err = err
	}
	return n, err
}

// serverError is a response with a status other than 2xx.
type serverError struct {
	status int
	reason string
	body   []byte
}

func (e *serverError) Error() string { return fmt.Sprintf("%s (HTTP %d)", e.reason, e.status) }

func newServerError(resp *http.Response, body []byte) *serverError {
	e := &serverError{status: resp.StatusCode, body: body, reason: errorReason(body)}
	location := resp.Header.Get("Location")
	switch {
	case e.status/100 == 3 && location != "":
		e.reason = fmt.Sprintf("the server redirects to %q, which this command does not follow: give the right address with --url", location)
	case e.status == http.StatusBadRequest && strings.Contains(string(body), "HTTP request to an HTTPS server"):
		e.reason = "the server speaks TLS: use https:// in --url"
	}
	return e
}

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

// errorReason finds the reason in Elasticsearch's error envelope, whose error is an object or
// a string.
func errorReason(body []byte) string {
	var envelope struct{ Error json.RawMessage }
	var object struct{ Reason string }
	var text string
	if json.Unmarshal(body, &envelope) == nil {
		if json.Unmarshal(envelope.Error, &object) == nil && object.Reason != "" {
			reason, invalid := strings.CutPrefix(object.Reason, "Validation Failed: 1: ")
			if invalid && !strings.Contains(reason, ";2: ") { // the only error needs no number
				return visible(strings.TrimSuffix(reason, ";"))
			}
			return visible(object.Reason)
		}
		if json.Unmarshal(envelope.Error, &text) == nil && text != "" {
			return visible(text)
		}
	}
	return "the server refused the request"
}
