package node_test

import (
	"bufio"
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

// guarded is a service behind a guard. Its path /stream responds with one line and then hangs, without
// looking at its context. Other paths respond with the caller's name.
type guarded struct {
	*jeton.Guard
	t   *testing.T
	c   *nodetest.Cluster
	url string
	// cut has a bit for each node, in the guard's order, whose messages are lost.
	cut atomic.Uint32
}

// accountToken creates an account, unless it exists, and returns a new token of it.
func accountToken(t *testing.T, c *nodetest.Cluster, account, name string) string {
	t.Helper()
	must(t, c.Leader(), http.MethodPut, "/_security/service/"+account, `{"roles":[]}`)
	created := must(t, c.Leader(), http.MethodPost, tokenPathOf(account, name), "").JSON(t)
	return created["token"].(map[string]any)["value"].(string)
}

func tokenPathOf(account, name string) string {
	return "/_security/service/" + account + "/credential/token/" + name
}

var guardTokens atomic.Int32

// startGuard returns once a guard of an existing service has a session at the first of the nodes.
func startGuard(t *testing.T, c *nodetest.Cluster, service string, nodes ...*nodetest.Node) *guarded {
	t.Helper()
	g := &guarded{t: t, c: c}
	var urls []string
	for _, n := range nodes {
		urls = append(urls, n.URL())
	}
	transport := &lossyTransport{Transport: new(http.Transport), urls: urls, cut: &g.cut}
	token := accountToken(t, c, service, fmt.Sprint("guard", guardTokens.Add(1)))
	cluster, err := jeton.New(jeton.Config{URL: strings.Join(urls, ","), Token: jeton.Static(token), Transport: transport})
	if err != nil {
		t.Fatal(err)
	}
	over := make(chan struct{})
	g.Guard, err = cluster.Guard(service, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller, _ := jeton.CallerFrom(r.Context())
		fmt.Fprintln(w, caller.Name)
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
		transport.CloseIdleConnections()
	})
	g.await("a session", func(s jeton.GuardStatus) bool { return s.Err == nil })
	return g
}

// lossyTransport loses the requests to some nodes, and their responses.
type lossyTransport struct {
	*http.Transport
	urls []string
	cut  *atomic.Uint32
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
	response := g.send(method, below+"/stream", options...)
	body := bufio.NewReader(response.Body)
	if _, err := body.ReadString('\n'); err != nil || response.StatusCode != http.StatusOK {
		g.t.Fatalf("the stream begins with status %d and %v", response.StatusCode, err)
	}
	ended := make(stream, 1)
	go func() {
		defer response.Body.Close()
		_, err := io.Copy(io.Discard, body)
		ended <- err
	}()
	return ended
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

// staysOpen gives the guard several chances to close the stream.
func (s stream) staysOpen(t *testing.T, d time.Duration) {
	t.Helper()
	select {
	case err := <-s:
		t.Errorf("the stream has ended with %v", err)
	case <-time.After(d):
	}
}

func TestAGuardDecidesByItselfUntilARevocation(t *testing.T) {
	t.Parallel()
	c := nodetest.Start(t, 3)
	must(t, c.Leader(), http.MethodPut, "/_jeton/service/"+guardedName, admitsEveryAccount)
	for i, lender := range []*nodetest.Node{c.Leader(), c.Follower()} {
		name := fmt.Sprint("token", i)
		revoked, kept := nodetest.Bearer(accountToken(t, c, "shop/web", name)), nodetest.Bearer(accountToken(t, c, "shop/web", name+"-kept"))
		g := startGuard(t, c, guardedName, lender)
		g.learn(http.MethodGet, "/", revoked)
		g.learn(http.MethodGet, "/", kept)
		ofRevoked, ofKept := g.stream(http.MethodGet, "", revoked), g.stream(http.MethodGet, "", kept)

		must(t, c.Follower(), http.MethodDelete, tokenPathOf("shop/web", name), "")
		if status := g.call(http.MethodGet, "/", revoked); status != http.StatusUnauthorized {
			t.Errorf("the revoked token gets status %d", status)
		}
		ofRevoked.isAborted(t)
		ofKept.staysOpen(t, time.Second)
		if status := g.Status(); status.Revoked != 1 || status.Dropped != 0 || status.Refused != 1 {
			t.Errorf("the guard has %+v", status)
		}
	}
}
