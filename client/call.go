package client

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
	"strconv"
	"strings"
	"time"
)

// maxValue bounds a response, or one element of a list, in bytes.
const maxValue = 16 << 20

// An option changes a request before it is sent.
type option func(*http.Request)

// repeatable marks a POST that changes nothing, so that another node may be asked.
func repeatable(req *http.Request) { req.Header["Idempotency-Key"] = nil }

// open sends body, unless it is nil, as JSON.
func (c *Client) open(ctx context.Context, method, path string, body any, options ...option) (*response, error) {
	var data []byte
	if body != nil {
		var err error
		if data, err = json.Marshal(body); err != nil {
			return nil, invalidf("%v", err)
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, path, bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Accept", "application/json")
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	for _, apply := range options {
		apply(req)
	}
	resp, err := c.Do(req)
	if err != nil {
		return nil, err
	}
	return c.newResponse(req, resp), nil
}

// result is a response's JSON. It is complete if it has what only Jeton would send: a proxy's
// login page also comes with status 200, but confirms nothing.
type result interface{ complete() bool }

// call sends a request and decodes the response.
func (c *Client) call(ctx context.Context, method, path string, body any, into result, options ...option) error {
	r, err := c.open(ctx, method, path, body, options...)
	if err != nil {
		return err
	}
	return r.whole(into)
}

// fetch is call for a response that is complete if it has the form of T.
func fetch[T any](ctx context.Context, c *Client, method, path string, body any, options ...option) (v T, err error) {
	r, err := c.open(ctx, method, path, body, options...)
	if err != nil {
		return v, err
	}
	defer r.close()
	err = r.value(&v)
	return v, err
}

// change sends a request that any JSON object confirms.
func (c *Client) change(ctx context.Context, method, path string, body any) error {
	_, err := fetch[struct{}](ctx, c, method, path, body)
	return err
}

// probe sends a GET of which only the status counts.
func (c *Client) probe(ctx context.Context, path string) (*http.Response, error) {
	r, err := c.open(ctx, http.MethodGet, path, nil)
	if err != nil {
		return nil, err
	}
	r.close()
	return r.Response, nil
}

// putResponse is the response to a PUT.
type putResponse struct {
	Created  *bool
	Warnings []string
	// Elasticsearch nests the responses for these kinds.
	Role        struct{ Created *bool }
	RoleMapping struct{ Created *bool } `json:"role_mapping"`
}

func (r *putResponse) complete() bool {
	return cmp.Or(r.Created, r.Role.Created, r.RoleMapping.Created) != nil
}

func (r *putResponse) created() bool {
	return *cmp.Or(r.Created, r.Role.Created, r.RoleMapping.Created)
}

// found is the response to a DELETE.
type found struct{ Found bool }

func (r *found) complete() bool { return r.Found }

func (c *Client) delete(ctx context.Context, path, what string) error {
	return reworded(c.call(ctx, http.MethodDelete, path, nil, &found{}), ErrNotFound, "there is no "+what)
}

// response reads JSON piece by piece.
type response struct {
	*http.Response
	method, node string
	change       bool
	decoder      *json.Decoder
	left         int   // bytes that the current value may still have
	broken       error // of the connection

	received bytes.Buffer // what decoder has read after the first passed bytes
	passed   int64
	last     []byte // the JSON of the latest value; valid until the next read
}

func (c *Client) newResponse(req *http.Request, resp *http.Response) *response {
	r := &response{Response: resp, method: req.Method, node: c.URL(), change: isChange(req), left: maxValue}
	r.decoder = json.NewDecoder(io.TeeReader(r, &r.received))
	return r
}

func (r *response) Read(p []byte) (int, error) {
	if r.left <= 0 {
		return 0, io.EOF
	}
	n, err := r.Body.Read(p[:min(len(p), r.left)])
	if r.left -= n; err != nil && err != io.EOF {
		r.broken = err
	}
	return n, err
}

// unreadable returns the error for a response that was cut off or has the wrong form.
func (r *response) unreadable() error {
	if r.broken != nil {
		err := &url.Error{Op: r.method, URL: r.node, Err: r.broken}
		if r.change {
			return unknownError{err}
		}
		return &unavailableError{err}
	}
	e := newError(r.Response)
	e.Reason = "the response is not the expected JSON: is " + r.node + " a Jeton node?"
	if r.left <= 0 {
		e.Type, e.Reason = "response_too_large", fmt.Sprintf("the response of %s is larger than %d bytes", r.node, maxValue)
	}
	if r.change {
		e.kind = ErrOutcomeUnknown
	}
	return e
}

// close reads to the end first, so that the connection can be used again.
func (r *response) close() {
	_, _ = io.CopyN(io.Discard, r.Body, 512)
	_ = r.Body.Close()
}

func (r *response) whole(into result) error {
	defer r.close()
	if r.value(into) != nil || !into.complete() {
		return r.unreadable()
	}
	return nil
}

// A selfReader reads its value from a response in its own way.
type selfReader interface{ read(*response) error }

func (r *response) value(into any) error {
	if own, ok := into.(selfReader); ok {
		return own.read(r)
	}
	r.left = maxValue
	r.decoded()
	err := r.decoder.Decode(into)
	r.last = bytes.TrimLeft(r.decoded(), ",: \t\r\n")
	if err != nil {
		return r.unreadable()
	}
	return nil
}

// decoded returns the text that the decoder has passed since the previous call.
func (r *response) decoded() []byte {
	from := r.passed
	r.passed = r.decoder.InputOffset()
	return r.received.Next(int(r.passed - from))
}

// each calls read for each member of the object or array that begins here. read must consume the
// value. The elements of an array have no key.
func (r *response) each(read func(key string) error) error {
	open, err := r.decoder.Token()
	if err != nil || open != json.Delim('{') && open != json.Delim('[') {
		return r.unreadable()
	}
	for r.decoder.More() {
		var key string
		if open == json.Delim('{') {
			token, err := r.decoder.Token()
			if err != nil {
				return r.unreadable()
			}
			key, _ = token.(string)
		}
		if err := read(key); err != nil {
			return err
		}
	}
	if _, err := r.decoder.Token(); err != nil {
		return r.unreadable()
	}
	return nil
}

// eachIn is each for one member of the object that begins here. It decodes those that
// others has a target for, and skips the rest.
func (r *response) eachIn(member string, others members, read func(key string) error) error {
	seen := false
	err := r.each(func(key string) error {
		if target, ok := others[key]; ok {
			return r.value(target)
		}
		if key != member {
			return r.value(new(json.RawMessage))
		}
		seen = true
		return r.each(read)
	})
	if err == nil && !seen {
		return r.unreadable()
	}
	return err
}

var errStopped = errors.New("the caller stopped the iteration")

// list iterates over the response of a GET, or over one of its members if member is not empty.
// convert receives each value in its wire form W, with its key.
func list[W, T any](ctx context.Context, c *Client, path, member string, convert func(W, string) T) iter.Seq2[T, error] {
	return listWith(ctx, c, path, member, nil, convert)
}

// listWith is like list, and also decodes other members of the response.
func listWith[W, T any](ctx context.Context, c *Client, path, member string, others members, convert func(W, string) T, options ...option) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var zero T
		r, err := c.open(ctx, http.MethodGet, path, nil, options...)
		if err != nil {
			yield(zero, err)
			return
		}
		defer r.close()
		var wire, empty W // one allocation for the whole list
		read := func(key string) error {
			wire = empty
			if err := r.value(&wire); err != nil {
				return err
			}
			if !yield(convert(wire, key), nil) {
				return errStopped
			}
			return nil
		}
		if member == "" {
			err = r.each(read)
		} else {
			err = r.eachIn(member, others, read)
		}
		if err != nil && !errors.Is(err, errStopped) {
			yield(zero, err)
		}
	}
}

// itself converts the values of a list that have no other form.
func itself[T any](v T, _ string) T { return v }

// failed returns a list that has only an error.
func failed[T any](err error) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) { yield(*new(T), err) }
}

// only returns the element of a list that matches. what names it in an error.
func only[T any](all iter.Seq2[T, error], what string, matches func(T) bool) (T, error) {
	var zero T
	for v, err := range all {
		switch {
		case errors.Is(err, ErrNotFound):
		case err != nil:
			return zero, err
		case matches(v):
			return v, nil
		}
	}
	return zero, fmt.Errorf("%w: %s", ErrNotFound, printable(what))
}

// segment escapes a name for a path. Routes are matched before they are unescaped, so it also
// escapes what makes a name look like a word of a route, such as _rotate, or like "..".
func segment(name string) string {
	escaped := url.PathEscape(name)
	if strings.HasPrefix(name, "_") || name == "." || name == ".." {
		return fmt.Sprintf("%%%X", name[0]) + escaped[1:]
	}
	return escaped
}

// nonEmpty returns a query with those parameters that have a value.
func nonEmpty(parameters map[string]string) url.Values {
	query := url.Values{}
	for name, value := range parameters {
		if value != "" {
			query.Set(name, value)
		}
	}
	return query
}

// timeValue formats a duration as the API reads it, in the largest unit that is exact.
func timeValue(d time.Duration) string {
	for _, unit := range []struct {
		length time.Duration
		suffix string
	}{{24 * time.Hour, "d"}, {time.Hour, "h"}, {time.Minute, "m"}, {time.Second, "s"}, {time.Millisecond, "ms"}} {
		if d%unit.length == 0 {
			return strconv.FormatInt(int64(d/unit.length), 10) + unit.suffix
		}
	}
	return strconv.FormatInt(int64(d), 10) + "nanos"
}

// millis is a time in the API: Unix milliseconds, or 0 for none.
type millis int64

func (m millis) time() time.Time {
	if m == 0 {
		return time.Time{}
	}
	return time.UnixMilli(int64(m))
}
