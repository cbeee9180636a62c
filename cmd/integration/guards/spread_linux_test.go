package guards_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// startGuards starts so many guards that chance leaves none of three nodes without one.
func startGuards(t *testing.T, c *nodetest.Cluster, transport http.RoundTripper) (guards []*guarded) {
	t.Helper()
	var urls []string
	for _, n := range c.Nodes {
		urls = append(urls, n.URL())
	}
	cluster := newClient(t, client.Config{URL: strings.Join(urls, ","), Transport: transport, Token: client.Static(accountToken(t, c, guardedName, "many"))})
	for range 40 {
		guards = append(guards, guardWith(t, c, cluster, guardedName))
	}
	return guards
}

// awaitLenders waits until each guard has a session, and exactly these nodes have guards.
func awaitLenders(c *nodetest.Cluster, guards []*guarded, nodes ...*nodetest.Node) {
	c.Eventually("the guards spread", func() error {
		at := map[string]int{}
		for _, g := range guards {
			at[g.Status().Node]++
		}
		if len(at) != len(nodes) || slices.ContainsFunc(nodes, func(n *nodetest.Node) bool { return at[n.URL()] == 0 }) {
			return fmt.Errorf("they are at %q", slices.Sorted(maps.Keys(at)))
		}
		return nil
	})
}

// network calls before with the URL of a request's node, and then sends the request.
func network(t *testing.T, before func(node string, r *http.Request)) roundTripper {
	transport := testkit.Transport(t)
	return func(r *http.Request) (*http.Response, error) {
		before(r.URL.Scheme+"://"+r.URL.Host, r)
		return transport.RoundTrip(r)
	}
}

func TestGuardsSpreadOverTheNodesAndReturnToOneThatHasRestarted(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 3, admitsEveryAccount)
		guards := startGuards(t, c, nil)
		awaitLenders(c, guards, c.Nodes...)

		restarted := c.Follower()
		restarted.Stop()
		awaitLenders(c, guards, c.Running()...)
		restarted.RestartAtSameAddress()
		awaitLenders(c, guards, c.Nodes...)
	})
}

func TestGuardsAvoidADistantNodeAlsoIfItIsListedFirst(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.OnlyVirtual(t, "a near node can seem distant")
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 3, admitsEveryAccount)
		distant := c.Nodes[0].URL()
		guards := startGuards(t, c, network(t, func(node string, _ *http.Request) {
			if node == distant {
				time.Sleep(100 * time.Millisecond)
			}
		}))
		awaitLenders(c, guards, c.Nodes[1:]...)
	})
}

func TestGuardsThatNeverMoveAvoidADistantNodeFromTheStart(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.OnlyVirtual(t, "a near node can seem distant")
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 3, outlastsAnHour)
		guards := startGuards(t, c, network(t, func(node string, _ *http.Request) {
			if node == c.Nodes[0].URL() {
				time.Sleep(30*time.Millisecond + rand.N(10*time.Millisecond))
			}
		}))
		awaitLenders(c, guards, c.Nodes[1:]...)
	})
}

// contacts records the nodes that one guard has sent anything to.
type contacts struct {
	mu    sync.Mutex
	nodes map[string]int
}

// add returns how many requests the node has got.
func (c *contacts) add(node string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes[node]++
	return c.nodes[node]
}

func (c *contacts) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.nodes)
}

// Each further node would cost a handshake, and nodes are busiest when many guards start together.
func TestAGuardConnectsToOnlyOneNodeUnlessThatIsDistant(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.OnlyVirtual(t, "a near node can seem distant")
	for name, delays := range map[string][]time.Duration{
		"an idle node":                         nil,
		"a busy node":                          {600 * time.Millisecond, 300 * time.Millisecond, 150 * time.Millisecond},
		"a node that is swamped by handshakes": {2 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				c, _ := withService(t, 3, admitsEveryAccount)
				contacted := contacts{nodes: map[string]int{}}
				urls := []string{c.Nodes[0].URL(), c.Nodes[1].URL(), c.Nodes[2].URL()}
				g := startGuardWith(t, c, guardedName, client.Config{URL: strings.Join(urls, ","), Transport: network(t, func(node string, _ *http.Request) {
					if n := contacted.add(node); n <= len(delays) {
						time.Sleep(delays[n-1])
					}
				})})
				g.awaitLease()
				time.Sleep(time.Minute)
				if n := contacted.count(); n != 1 {
					t.Errorf("the guard has connected to %d nodes", n)
				}
			})
		})
	}
}

func TestGuardsLeaveADistantNodeThatWasTooBusyToBeMeasured(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.OnlyVirtual(t, "a near node can seem distant")
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 2, admitsEveryAccount)
		calm := time.Now().Add(time.Second)
		guards := startGuards(t, c, network(t, func(node string, _ *http.Request) {
			if node == c.Nodes[0].URL() {
				time.Sleep(100*time.Millisecond + 2*max(0, time.Until(calm)))
			}
		}))
		awaitLenders(c, guards, c.Nodes...)
		time.Sleep(2 * time.Minute)
		awaitLenders(c, guards, c.Nodes[1])
	})
}

func TestAGuardAsksANodeThatHangsForNoSession(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 3, admitsEveryAccount)
		urls := []string{c.Nodes[0].URL(), c.Nodes[1].URL(), c.Nodes[2].URL()}
		var hangs, asked atomic.Bool
		g := startGuardWith(t, c, guardedName, client.Config{URL: strings.Join(urls, ","), Transport: network(t, func(node string, r *http.Request) {
			switch {
			case node != urls[2] && hangs.Load():
				asked.CompareAndSwap(false, node == urls[1] && r.Method == http.MethodPost)
				<-r.Context().Done()
			case r.URL.Path == "/readyz":
				time.Sleep(time.Duration(slices.Index(urls, node)) * 200 * time.Millisecond)
			}
		})})
		g.await("a lease from the nearest node", func(s client.GuardStatus) bool { return s.Lease && s.Node == urls[0] })

		hangs.Store(true)
		g.await("a session at the last node", func(s client.GuardStatus) bool { return s.Node == urls[2] })
		if asked.Load() {
			t.Error("the guard has waited for a session at the second node")
		}
	})
}

// The outage begins at the worst moment: when the guard asks the better node for a session, if it ever does.
func TestABetterNodeCostsNoGuardItsOutageTime(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 2, outlastsAnHour)
		near, far := c.Nodes[0].URL(), c.Nodes[1].URL()
		var hidden, cut atomic.Bool
		hidden.Store(true)
		g := startGuardWith(t, c, guardedName, client.Config{URL: near + "," + far, Transport: network(t, func(node string, r *http.Request) {
			if node == near && !hidden.Load() && r.Method == http.MethodPost {
				cut.Store(true)
			}
			switch {
			case cut.Load() || node == near && hidden.Load():
				<-r.Context().Done()
			case node == far && r.URL.Path == "/readyz":
				time.Sleep(50 * time.Millisecond)
			}
		})})
		hourly := nodetest.Bearer(accountToken(t, c, "shop/hourly", "t"))
		g.learn(http.MethodGet, "/", hourly)
		open := g.Stream(http.MethodGet, "", web)

		hidden.Store(false)
		open.StaysOpen(t, 10*time.Second) // long enough for two surveys
		cut.Store(true)
		g.awaitOutage()
		g.wantStatus(http.StatusOK, "/", hourly)
		open.StaysOpen(t, guardtest.SeveralRechecks)
	})
}

// A busy guard always has such checks. If they drew it back, it would ask a node that lends it nothing.
func TestALateCheckDoesNotDrawAGuardBackToItsPreviousNode(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 3, admitsEveryAccount)
		var left atomic.Value // the node that no longer renews the lease
		held, moved := make(chan struct{}, len(c.Nodes)), make(chan struct{})
		transport := testkit.Transport(t)
		urls := []string{c.Nodes[0].URL(), c.Nodes[1].URL(), c.Nodes[2].URL()}
		g := startGuardWith(t, c, guardedName, client.Config{URL: strings.Join(urls, ","), Transport: roundTripper(func(r *http.Request) (*http.Response, error) {
			response, err := transport.RoundTrip(r)
			if r.Header.Get("X-Forwarded-Uri") == "/late" {
				held <- struct{}{}
				<-moved
			} else if err == nil && r.Method == http.MethodPost && left.Load() == "http://"+r.URL.Host {
				_ = response.Body.Close()
				return nil, errors.New("the connection was reset")
			}
			return response, err
		})})
		g.awaitLease()
		previous := g.Status().Node
		left.Store(previous)
		time.Sleep(time.Second) // the node is about to respond to the renewal
		var late sync.WaitGroup
		late.Go(func() { g.wantStatus(http.StatusOK, "/late", web) })
		<-held
		g.await("a lease from another node", func(s client.GuardStatus) bool { return s.Lease && s.Node != previous })
		close(moved)
		late.Wait()

		g.wantStatus(http.StatusOK, "/", web)
		if cached := g.Status().Cached; cached != 1 {
			t.Errorf("the guard knows %d callers", cached)
		}
	})
}

// That happens to all guards of a node when those of a failed node arrive.
func TestAGuardKeepsItsSessionIfOneRenewalOutlastsItsLease(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, admitsEveryAccount)
		var late atomic.Bool
		g := startGuardWith(t, c, guardedName, client.Config{URL: c.Nodes[0].URL(), Transport: network(t, func(_ string, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/_lease") && late.Swap(false) {
				time.Sleep(2 * time.Second)
			}
		})})
		g.learn(http.MethodGet, "/", web)

		late.Store(true)
		g.await("the end of the lease", func(s client.GuardStatus) bool { return !s.Lease })
		g.awaitLease()
		if cached := g.Status().Cached; cached != 1 {
			t.Errorf("the guard knows %d callers", cached)
		}
	})
}

// A guard that left a slow node would add handshakes to its load, and so would every other guard.
func TestAGuardStaysAtANodeThatIsOnlySlow(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 1, admitsEveryAccount)
		var slow atomic.Bool
		var renewals atomic.Int32 // slow ones, in the current session
		g := startGuardWith(t, c, guardedName, client.Config{URL: c.Nodes[0].URL(), Transport: network(t, func(_ string, r *http.Request) {
			var message struct{ Session string }
			if body, err := r.GetBody(); err != nil || json.NewDecoder(body).Decode(&message) != nil || message.Session == "" {
				renewals.Store(0)
			} else if slow.Load() {
				renewals.Add(1)
				time.Sleep(2 * time.Second) // longer than what is left of a lease
			}
		})})
		g.awaitLease()

		slow.Store(true)
		g.await("a session that outlasts slow renewals", func(client.GuardStatus) bool { return renewals.Load() >= 4 })
	})
}
