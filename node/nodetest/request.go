package nodetest

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptrace"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
)

// Answer is a node's answer to a request.
type Answer struct {
	Status int
	Header http.Header
	Body   string
}

// JSON decodes the body.
func (a Answer) JSON(t testing.TB) map[string]any {
	t.Helper()
	var v map[string]any
	if err := json.Unmarshal([]byte(a.Body), &v); err != nil {
		t.Fatalf("not a JSON object: %v in %q", err, a.Body)
	}
	return v
}

// Option changes a request.
type Option func(*http.Request)

// Bearer presents a token instead of elastic's password.
func Bearer(value string) Option {
	return func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+value) }
}

// Header sets a header; with an empty value it removes it.
func Header(name, value string) Option {
	return func(r *http.Request) {
		if r.Header.Del(name); value != "" {
			r.Header.Set(name, value)
		}
	}
}

// OnceSent calls f when the request has been written to the connection.
func OnceSent(f func()) Option {
	return func(r *http.Request) {
		trace := &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) { f() }}
		*r = *r.WithContext(httptrace.WithClientTrace(r.Context(), trace))
	}
}

// Try sends a request to the node as elastic, and does not send it again.
func (n *Node) Try(method, path, body string, options ...Option) (Answer, error) {
	r, err := http.NewRequest(method, n.URL()+path, strings.NewReader(body))
	if err != nil {
		return Answer{}, err
	}
	r.GetBody = nil
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	r.SetBasicAuth("elastic", n.c.Password)
	for _, o := range options {
		o(r)
	}
	res, err := n.c.http.Do(r)
	if err != nil {
		return Answer{}, err
	}
	defer res.Body.Close()
	data, err := io.ReadAll(res.Body)
	return Answer{Status: res.StatusCode, Header: res.Header, Body: string(data)}, err
}

// Do is Try for requests that must be answered.
//
// A 503 means that nothing happened. On the real clock, a busy machine causes one even at a node that
// can reach a majority, so Do asks again, except at /readyz. Use Try to see such a 503. In virtual
// time, every 503 has a cause in the story, and Do returns it.
func (n *Node) Do(method, path, body string, options ...Option) Answer {
	n.c.t.Helper()
	for deadline := time.Now().Add(Patience); ; time.Sleep(10 * time.Millisecond) {
		again := !testkit.IsVirtual(n.c.t) && n.reachesMajority() && !strings.HasPrefix(path, "/readyz") && time.Now().Before(deadline)
		a, err := n.Try(method, path, body, options...)
		if err != nil {
			n.c.t.Fatalf("%s %s at %s: %v", method, path, n.Name, err)
		}
		if !again || a.Status != http.StatusServiceUnavailable {
			return a
		}
	}
}

// reachesMajority reports whether most nodes run, and this one is not cut off from the leader.
func (n *Node) reachesMajority() bool {
	cut := slices.ContainsFunc(n.c.Nodes, func(n *Node) bool { return n.gate != nil && n.gate.isShut() })
	return 2*len(n.c.Running()) > len(n.c.Nodes) && (!cut || n.Leads())
}
