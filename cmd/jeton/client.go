package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"strings"
	"time"

	jetonclient "jeton/client"
	"jeton/internal/shell"
)

const (
	clientTimeout = time.Minute // above the server's own request.timeout
	maxAnswer     = 16 << 20    // bytes
)

// client is how a command reaches a cluster. Package jeton/client sends the requests and fails
// over. This type adds the command's credentials and timeouts, and errors that name its flags.
type client struct {
	api           *jetonclient.Client // pass its errors to explained; its typed calls ignore changes to a copy of this struct
	nodes         int
	base          *url.URL // the node that was asked last
	http          *http.Client
	authorization string // header; "" for none
	noCA          bool   // the node on this machine has no CA yet
	flags         string // by which the user chose the cluster and the credentials
}

// to returns a copy of c for other nodes.
func (c client) to(nodes ...*url.URL) (*client, error) {
	addresses := make([]string, len(nodes))
	for i, node := range nodes {
		addresses[i] = node.String()
	}
	var err error
	c.nodes, c.base = len(nodes), nodes[0]
	c.api, err = jetonclient.New(jetonclient.Config{URL: strings.Join(addresses, ","), Transport: &c})
	return &c, err
}

// at returns a client for another node of the cluster, at host:port.
func (c *client) at(address string) *client {
	other, _ := c.to(&url.URL{Scheme: c.base.Scheme, Host: address}) // its requests report an invalid address
	return other
}

// senderKey is the context key of the copy of a client that sends a request.
type senderKey struct{}

// sentWith returns a context whose requests have the credentials of c, and are sent by h.
func (c *client) sentWith(ctx context.Context, h *http.Client) context.Context {
	return context.WithValue(ctx, senderKey{}, &client{http: h, authorization: c.authorization})
}

// RoundTrip sends a request to one node, for c.api.
func (c *client) RoundTrip(req *http.Request) (*http.Response, error) {
	if sender, ok := req.Context().Value(senderKey{}).(*client); ok {
		c = sender
	}
	req = req.Clone(req.Context())
	if c.authorization != "" {
		req.Header.Set("Authorization", c.authorization)
	}
	if condition, ok := req.Context().Value(conditionKey{}).(string); ok && req.Method == http.MethodPut {
		req.URL.RawQuery = condition
	}
	return c.http.Do(req)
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
	resp, err := c.open(ctx, c.http, r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer+1))
	switch {
	case err != nil:
		return nil, c.noResponse(r.changes(), err)
	case len(data) > maxAnswer:
		return nil, fmt.Errorf("the response of %s is larger than %d bytes", c.base.Redacted(), maxAnswer)
	}
	return data, nil
}

// open returns the response of the first node that decides. A status other than 2xx is a
// *serverError.
func (c *client) open(ctx context.Context, h *http.Client, r request) (*http.Response, error) {
	if c.api == nil {
		return nil, fmt.Errorf("%q is not the address of a node", c.base.Host)
	}
	req, err := newRequest(c.sentWith(ctx, h), r)
	if err != nil {
		return nil, err
	}
	resp, err := c.api.Do(req)
	return resp, c.explained(err)
}

// ask is like open, but returns a response of any status.
func (c *client) ask(ctx context.Context, h *http.Client, r request) (*http.Response, error) {
	resp, err := c.open(ctx, h, r)
	if refused, ok := errors.AsType[*jetonclient.Error](err); ok {
		refused.Response.Body = io.NopCloser(bytes.NewReader(refused.Body))
		return refused.Response, nil
	}
	return resp, err
}

func newRequest(ctx context.Context, r request) (*http.Request, error) {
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
	req, err := http.NewRequestWithContext(ctx, r.method, r.path, body)
	if err != nil {
		return nil, err
	}
	if body != nil {
		req.Header.Set("Content-Type", contentType)
	}
	req.Header.Set("Accept", cmp.Or(r.accept, "application/json"))
	if r.reads {
		req.Header["Idempotency-Key"] = nil // another node may be asked
	}
	return req, nil
}

// streamTimeout bounds a download or an upload. A node stops them earlier.
const streamTimeout = 6 * time.Minute

// streaming returns an HTTP client for a download or an upload.
func (c *client) streaming() *http.Client {
	h := *c.http
	h.Timeout = streamTimeout
	return &h
}

// each passes the elements of a list of c.api to yield, as they arrive.
func each[T any](ctx context.Context, c *client, list func(context.Context) iter.Seq2[T, error], yield func(T) error) error {
	begun := false
	for v, err := range list(c.sentWith(ctx, c.streaming())) {
		if lost, ok := errors.AsType[*url.Error](err); ok && begun {
			c.moveTo(lost.URL)
			return c.cutOff(lost.Err)
		}
		if err != nil {
			return c.explained(err)
		}
		if err := yield(v); err != nil {
			return err
		}
		begun = true
	}
	return c.explained(nil)
}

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
	resp, err := c.open(ctx, c.streaming(), r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	failing := &failingReader{from: resp.Body}
	err = take(failing)
	switch {
	case failing.err != nil && r.changes():
		return c.noResponse(true, failing.err)
	case failing.err != nil:
		return c.cutOff(failing.err)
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
