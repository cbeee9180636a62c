package node_test

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	jeton "jeton/client"
	"jeton/node/nodetest"
)

const guardedName = "shop/orders"

// guarded is a service behind a guard. Its path /stream responds and then hangs, without looking at its
// context. Each response has the caller's name, and the request's headers.
type guarded struct {
	*jeton.Guard
	t   *testing.T
	c   *nodetest.Cluster
	url string
	// cut has a bit for each node, in the guard's order, whose messages are lost.
	cut *atomic.Uint32
}

// accountToken creates an account, unless it exists, and returns a new token of it.
func accountToken(t *testing.T, c *nodetest.Cluster, account, name string) string {
	t.Helper()
	must(t, c.Leader(), http.MethodPut, "/_security/service/"+account, `{"roles":["superuser"]}`)
	return bearerOf(t, must(t, c.Leader(), http.MethodPost, tokenPathOf(account, name), ""))
}

func tokenPathOf(account, name string) string {
	return "/_security/service/" + account + "/credential/token/" + name
}

var guardTokens atomic.Int32

// startGuard returns once a guard of an existing service has a session at the first of the nodes.
func startGuard(t *testing.T, c *nodetest.Cluster, service string, nodes ...*nodetest.Node) *guarded {
	t.Helper()
	transport := &lossyTransport{Transport: new(http.Transport)}
	for _, n := range nodes {
		transport.urls = append(transport.urls, n.URL())
	}
	g := startGuardWith(t, c, service, jeton.Config{URL: strings.Join(transport.urls, ","), Transport: transport})
	g.cut = &transport.cut
	return g
}

func startGuardWith(t *testing.T, c *nodetest.Cluster, service string, config jeton.Config) *guarded {
	t.Helper()
	g := &guarded{t: t, c: c}
	config.Token = jeton.Static(accountToken(t, c, service, fmt.Sprint("guard", guardTokens.Add(1))))
	cluster, err := jeton.New(config)
	if err != nil {
		t.Fatal(err)
	}
	over := make(chan struct{})
	g.Guard, err = cluster.Guard(service, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller, _ := jeton.CallerFrom(r.Context())
		fmt.Fprintln(w, caller.Name)
		_ = r.Header.Write(w)
		if strings.HasSuffix(r.URL.Path, "/stream") {
			w.(http.Flusher).Flush()
			<-over
		}
	}), jeton.GuardOptions{Logger: slog.New(slog.NewTextHandler(t.Output(), nil))})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(g)
	g.url = server.URL
	t.Cleanup(func() {
		close(over)
		server.Close()
		g.Close()
	})
	g.await("a session", func(s jeton.GuardStatus) bool { return s.Err == nil })
	return g
}

// lossyTransport loses the requests to some nodes, and their responses.
type lossyTransport struct {
	*http.Transport
	urls []string
	cut  atomic.Uint32
}

func (l *lossyTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	lost := func() bool {
		for i, url := range l.urls {
			if l.cut.Load()&(1<<i) != 0 && strings.HasPrefix(r.URL.String(), url+"/") {
				<-r.Context().Done()
				return true
			}
		}
		return false
	}
	if lost() {
		return nil, r.Context().Err()
	}
	response, err := l.Transport.RoundTrip(r)
	if err == nil && lost() {
		response.Body.Close()
		return nil, r.Context().Err()
	}
	return response, err
}

func (g *guarded) await(what string, condition func(jeton.GuardStatus) bool) {
	g.t.Helper()
	g.c.Eventually("the guard has "+what, func() error {
		if status := g.Status(); !condition(status) {
			return fmt.Errorf("its status is %+v", status)
		}
		return nil
	})
}

func (g *guarded) send(method, path string, options ...nodetest.Option) *http.Response {
	g.t.Helper()
	r, err := http.NewRequest(method, g.url+path, nil)
	if err != nil {
		g.t.Fatal(err)
	}
	for _, option := range options {
		option(r)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		g.t.Fatal(err)
	}
	return response
}

// call returns the status of a request.
func (g *guarded) call(method, path string, options ...nodetest.Option) int {
	g.t.Helper()
	response := g.send(method, path, options...)
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body)
	return response.StatusCode
}

// learn repeats a request until the guard admits it without asking.
func (g *guarded) learn(method, path string, options ...nodetest.Option) {
	g.t.Helper()
	g.c.Eventually("the guard decides by itself", func() error {
		before := g.Status().Local
		if status := g.call(method, path, options...); status != http.StatusOK || g.Status().Local == before {
			return fmt.Errorf("status %d, and the guard has %+v", status, g.Status())
		}
		return nil
	})
}

// stream is a response in progress. The channel gets the error with which it ends.
type stream chan error

func (g *guarded) stream(method, below string, options ...nodetest.Option) stream {
	g.t.Helper()
	open, status := g.tryStream(method, below, options...)
	if open == nil {
		g.t.Fatalf("the stream begins with status %d", status)
	}
	return open
}

// tryStream returns nil if the request is refused.
func (g *guarded) tryStream(method, below string, options ...nodetest.Option) (stream, int) {
	g.t.Helper()
	response := g.send(method, below+"/stream", options...)
	if response.StatusCode != http.StatusOK {
		response.Body.Close()
		return nil, response.StatusCode
	}
	ended := make(stream, 1)
	go func() {
		defer response.Body.Close()
		_, err := io.Copy(io.Discard, response.Body)
		ended <- err
	}()
	return ended, http.StatusOK
}

func (s stream) isAborted(t *testing.T) {
	t.Helper()
	select {
	case err := <-s:
		if err == nil {
			t.Error("the stream has ended like a complete response")
		}
	case <-time.After(nodetest.Patience):
		t.Error("the stream is still open")
	}
}

// severalRechecks is time enough for a guard to close a stream by mistake.
const severalRechecks = time.Second

func (s stream) staysOpen(t *testing.T, d time.Duration) {
	t.Helper()
	select {
	case err := <-s:
		t.Errorf("the stream has ended with %v", err)
	case <-time.After(d):
	}
}
