package guards_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const (
	guardedName        = "shop/orders"
	admitsEveryAccount = `{"allow":{"all":{"accounts":["*/*"]}}}`
)

var asForm = nodetest.Header("Content-Type", "application/x-www-form-urlencoded")

// guarded is a Service behind the middleware. Each response begins with the caller's name.
type guarded struct {
	*client.Guard
	t *testing.T
	c *nodetest.Cluster
	guardtest.Site
	// cut has a bit for each node, in the guard's order, whose messages are lost.
	cut *atomic.Uint32
}

// accountToken creates an account, unless it exists, and returns a new token of it.
func accountToken(t *testing.T, c *nodetest.Cluster, account, name string) string {
	t.Helper()
	story.Must(t, c.Leader(), http.MethodPut, "/_security/service/"+account, `{"roles":["superuser"]}`)
	return story.BearerOf(t, story.Must(t, c.Leader(), http.MethodPost, tokenPathOf(account, name), ""))
}

func tokenPathOf(account, name string) string {
	return "/_security/service/" + account + "/credential/token/" + name
}

var guardTokens atomic.Int32

// startGuard returns once a guard of an existing service has a session at the first of the nodes.
func startGuard(t *testing.T, c *nodetest.Cluster, service string, nodes ...*nodetest.Node) *guarded {
	t.Helper()
	transport := &lossyTransport{Transport: testkit.Transport(t)}
	for _, n := range nodes {
		transport.urls = append(transport.urls, n.URL())
	}
	g := startGuardWith(t, c, service, client.Config{URL: strings.Join(transport.urls, ","), Transport: transport})
	g.cut = &transport.cut
	if len(nodes) > 1 { // on the real clock, the first measurement may be wrong
		g.await("a session at the nearest node", func(s client.GuardStatus) bool { return s.Node == nodes[0].URL() })
	}
	return g
}

func startGuardWith(t *testing.T, c *nodetest.Cluster, service string, config client.Config) *guarded {
	t.Helper()
	config.Token = client.Static(accountToken(t, c, service, fmt.Sprint("guard", guardTokens.Add(1))))
	g := guardWith(t, c, newClient(t, config), service)
	g.await("a session", func(s client.GuardStatus) bool { return s.Err == nil })
	return g
}

func newClient(t *testing.T, config client.Config) *client.Client {
	t.Helper()
	config.Dialer = testkit.Machine(t)
	cluster, err := client.New(config)
	if err != nil {
		t.Fatal(err)
	}
	return cluster
}

// guardWith does not wait for a session.
func guardWith(t *testing.T, c *nodetest.Cluster, cluster *client.Client, service string) *guarded {
	t.Helper()
	over := make(chan struct{})
	guard, err := cluster.Guard(service, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller, _ := client.CallerFrom(r.Context())
		fmt.Fprintln(w, caller.Name)
		guardtest.Service(over).ServeHTTP(w, r)
	}), client.GuardOptions{Clock: testkit.Machine(t).Clock, Logger: slog.New(slog.NewTextHandler(testkit.Output(t, "a guard"), nil))})
	if err != nil {
		t.Fatal(err)
	}
	server := testkit.Serve(t, guard)
	g := &guarded{Guard: guard, t: t, c: c, Site: guardtest.Site{T: t, URL: server.URL}}
	t.Cleanup(func() {
		close(over)
		server.Close()
		g.Close()
	})
	return g
}

// lossyTransport loses the requests to some nodes, and their responses. It makes the first node the nearest.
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
	if r.URL.Path == "/readyz" && !strings.HasPrefix(r.URL.String(), l.urls[0]+"/") {
		time.Sleep(50 * time.Millisecond)
	}
	response, err := l.Transport.RoundTrip(r)
	if err == nil && lost() {
		response.Body.Close()
		return nil, r.Context().Err()
	}
	return response, err
}

func (g *guarded) await(what string, condition func(client.GuardStatus) bool) {
	g.t.Helper()
	g.c.Eventually("the guard has "+what, func() error {
		if status := g.Status(); !condition(status) {
			return fmt.Errorf("its status is %+v", status)
		}
		return nil
	})
}

// learn repeats a request until the guard admits it without asking.
func (g *guarded) learn(method, path string, options ...nodetest.Option) {
	g.t.Helper()
	g.c.Eventually("the guard decides by itself", func() error {
		before := g.Status().Local
		if status := g.Call(method, path, options...); status != http.StatusOK || g.Status().Local == before {
			return fmt.Errorf("status %d, and the guard has %+v", status, g.Status())
		}
		return nil
	})
}
