package cli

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
	ClientTimeout = time.Minute // above the server's own request.timeout
	MaxAnswer     = 16 << 20    // bytes
)

// Client is how a command reaches a cluster. Package jeton/client sends the requests and fails
// over. This type adds the command's credentials and timeouts, and errors that name its flags.
type Client struct {
	API           *jetonclient.Client // pass its errors to explained; its typed calls ignore changes to a copy of this struct
	Nodes         int
	Base          *url.URL // the node that was asked last
	HTTP          *http.Client
	Authorization string // header; "" for none
	NoCA          bool   // the node on this machine has no CA yet
	flags         string // by which the user chose the cluster and the credentials
}

// to returns a copy of c for other nodes.
func (c Client) to(nodes ...*url.URL) (*Client, error) {
	addresses := make([]string, len(nodes))
	for i, node := range nodes {
		addresses[i] = node.String()
	}
	var err error
	c.Nodes, c.Base = len(nodes), nodes[0]
	c.API, err = jetonclient.New(jetonclient.Config{URL: strings.Join(addresses, ","), Transport: &c})
	return &c, err
}

// At returns a client for another node of the cluster, at host:port.
func (c *Client) At(address string) *Client {
	other, _ := c.to(&url.URL{Scheme: c.Base.Scheme, Host: address}) // its requests report an invalid address
	return other
}

// senderKey is the context key of the copy of a client that sends a request.
type senderKey struct{}

// sentWith returns a context whose requests have the credentials of c, and are sent by h.
func (c *Client) sentWith(ctx context.Context, h *http.Client) context.Context {
	return context.WithValue(ctx, senderKey{}, &Client{HTTP: h, Authorization: c.Authorization})
}

// RoundTrip sends a request to one node, for c.API.
func (c *Client) RoundTrip(req *http.Request) (*http.Response, error) {
	if sender, ok := req.Context().Value(senderKey{}).(*Client); ok {
		c = sender
	}
	req = req.Clone(req.Context())
	if c.Authorization != "" {
		req.Header.Set("Authorization", c.Authorization)
	}
	if condition, ok := req.Context().Value(ConditionKey{}).(string); ok && req.Method == http.MethodPut {
		req.URL.RawQuery = condition
	}
	return c.HTTP.Do(req)
}

// Command returns a command for copying that reaches the same cluster as this client.
func (c *Client) Command(command, flags string, operands ...string) string {
	return shell.CommandWithFlags(command, strings.TrimSpace(flags+" "+c.flags), operands...)
}

// Segment escapes a name for a path. Routes are matched before they are unescaped, so it also
// escapes what makes a name look like a word of a route, such as _password, or like "..".
func Segment(name string) string {
	escaped := url.PathEscape(name)
	if strings.HasPrefix(name, "_") || name == "." || name == ".." {
		return fmt.Sprintf("%%%X", name[0]) + escaped[1:]
	}
	return escaped
}

// Request is one call of the API.
type Request struct {
	Method string
	Path   string    // escaped
	Accept string    // "" for plain JSON
	Body   any       // sent as JSON; nil for none
	stream io.Reader // sent as it is read, instead of body
	Reads  bool      // it changes nothing, although its method is not GET
}

func (r Request) changes() bool { return r.Method != http.MethodGet && !r.Reads }

// Do sends the request and decodes the JSON response into answer, unless that is nil. A
// status other than 2xx is a *ServerError.
func (c *Client) Do(ctx context.Context, r Request, answer any) error {
	data, err := c.send(ctx, r)
	if err != nil || answer == nil && !r.changes() {
		return err
	}
	if answer == nil {
		answer = &struct{}{} // a login page also comes with status 200, but confirms nothing
	}
	if err := json.Unmarshal(data, answer); err != nil {
		return fmt.Errorf("the response of %s %w", c.Where(), ErrNotExpected)
	}
	return nil
}

func (c *Client) send(ctx context.Context, r Request) ([]byte, error) {
	resp, err := c.open(ctx, c.HTTP, r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(io.LimitReader(resp.Body, MaxAnswer+1))
	switch {
	case err != nil:
		return nil, c.noResponse(r.changes(), err)
	case len(data) > MaxAnswer:
		return nil, fmt.Errorf("the response of %s is larger than %d bytes", c.Base.Redacted(), MaxAnswer)
	}
	return data, nil
}

// open returns the response of the first node that decides. A status other than 2xx is a
// *ServerError.
func (c *Client) open(ctx context.Context, h *http.Client, r Request) (*http.Response, error) {
	if c.API == nil {
		return nil, fmt.Errorf("%q is not the address of a node", c.Base.Host)
	}
	req, err := newRequest(c.sentWith(ctx, h), r)
	if err != nil {
		return nil, err
	}
	resp, err := c.API.Do(req)
	return resp, c.Explained(err)
}

// Ask is like open, but returns a response of any status.
func (c *Client) Ask(ctx context.Context, h *http.Client, r Request) (*http.Response, error) {
	resp, err := c.open(ctx, h, r)
	if refused, ok := errors.AsType[*jetonclient.Error](err); ok {
		refused.Response.Body = io.NopCloser(bytes.NewReader(refused.Body))
		return refused.Response, nil
	}
	return resp, err
}

func newRequest(ctx context.Context, r Request) (*http.Request, error) {
	var body io.Reader
	contentType := "application/json"
	switch {
	case r.stream != nil:
		body, contentType = io.NopCloser(r.stream), "application/x-ndjson"
	case r.Body != nil:
		data, err := json.Marshal(r.Body)
		if err != nil {
			return nil, err
		}
		body = bytes.NewReader(data)
	}
	req, err := http.NewRequestWithContext(ctx, r.Method, r.Path, body)
	if err != nil {
		return nil, err
	}
	if body != nil {
		req.Header.Set("Content-Type", contentType)
	}
	req.Header.Set("Accept", cmp.Or(r.Accept, "application/json"))
	if r.Reads {
		req.Header["Idempotency-Key"] = nil // another node may be asked
	}
	return req, nil
}

// streamTimeout bounds a download or an upload. A node stops them earlier.
const streamTimeout = 6 * time.Minute

// streaming returns an HTTP client for a download or an upload.
func (c *Client) streaming() *http.Client {
	h := *c.HTTP
	h.Timeout = streamTimeout
	return &h
}

// Each passes the elements of a list of c.API to yield, as they arrive.
func Each[T any](ctx context.Context, c *Client, list func(context.Context) iter.Seq2[T, error], yield func(T) error) error {
	begun := false
	for v, err := range list(c.sentWith(ctx, c.streaming())) {
		if lost, ok := errors.AsType[*url.Error](err); ok && begun {
			c.moveTo(lost.URL)
			return c.cutOff(lost.Err)
		}
		if err != nil {
			return c.Explained(err)
		}
		if err := yield(v); err != nil {
			return err
		}
		begun = true
	}
	return c.Explained(nil)
}

// Upload sends the text as it is read, and decodes the JSON response into answer.
func (c *Client) Upload(ctx context.Context, path string, text io.Reader, answer any) error {
	return c.Download(ctx, Request{Method: http.MethodPost, Path: path, stream: text}, func(body io.Reader) error {
		data, err := io.ReadAll(io.LimitReader(body, MaxAnswer))
		if err != nil {
			return err
		}
		return json.Unmarshal(data, answer)
	})
}

// Download passes the response to take as it arrives. A status other than 2xx is a
// *ServerError.
func (c *Client) Download(ctx context.Context, r Request, take func(io.Reader) error) error {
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

// ConditionKey is the context key of the query that Client.RoundTrip gives to a PUT.
type ConditionKey struct{}
