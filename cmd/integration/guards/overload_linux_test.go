package guards_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// minChecks is how many checks a client always allows in each of its two queues.
const minChecks = 4

// busyNodes is a transport to nodes that are slow, late or overloaded. It counts what the client asks of them.
type busyNodes struct {
	*http.Transport
	held       atomic.Pointer[hold]
	late, shed atomic.Bool // all responses say that the node is late; all renewals are shed

	sessions, checks, canceled atomic.Int32
}

// A hold delays some requests and their responses until it is closed.
type hold struct {
	applies func(*http.Request) bool
	over    chan struct{}
}

func everything(*http.Request) bool { return true }

func (n *busyNodes) hold(applies func(*http.Request) bool) (resume func()) {
	h := &hold{applies, make(chan struct{})}
	n.held.Store(h)
	return sync.OnceFunc(func() { close(h.over) })
}

func (n *busyNodes) await(r *http.Request) error {
	if h := n.held.Load(); h != nil && h.applies(r) {
		select {
		case <-h.over:
		case <-r.Context().Done():
			n.canceled.Add(1)
			return r.Context().Err()
		}
	}
	return nil
}

func (n *busyNodes) RoundTrip(r *http.Request) (*http.Response, error) {
	renewal := r.Header["X-Jeton-Session"] != nil
	switch {
	case r.URL.Path == "/_jeton/auth":
		n.checks.Add(1)
	case strings.HasSuffix(r.URL.Path, "/_lease") && !renewal:
		n.sessions.Add(1)
	case renewal && n.shed.Load():
		header := http.Header{"X-Jeton-Overloaded": {"true"}, "Retry-After": {"1"}}
		return &http.Response{StatusCode: http.StatusServiceUnavailable, Header: header, Body: io.NopCloser(http.NoBody)}, nil
	}
	if err := n.await(r); err != nil {
		return nil, err
	}
	response, err := n.Transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if err := n.await(r); err != nil {
		response.Body.Close()
		return nil, err
	}
	if n.late.Load() {
		response.Header.Set("X-Jeton-Late", "200")
	}
	return response, nil
}

func busyConfig(t *testing.T, c *nodetest.Cluster) (*busyNodes, client.Config) {
	nodes := &busyNodes{Transport: testkit.Transport(t)}
	var urls []string
	for _, n := range c.Nodes {
		urls = append(urls, n.URL())
	}
	return nodes, client.Config{URL: strings.Join(urls, ","), Transport: nodes}
}

// startBusyGuard returns a guard that knows the callers. The counts begin afterwards.
func startBusyGuard(t *testing.T, c *nodetest.Cluster, callers ...nodetest.Option) (*guarded, *busyNodes) {
	nodes, config := busyConfig(t, c)
	nodes.late.Store(true) // so that the guard does not move to a better node
	g := startGuardWith(t, c, guardedName, config)
	for _, caller := range callers {
		g.learn(http.MethodGet, "/", caller)
	}
	nodes.sessions.Store(0)
	nodes.checks.Store(0)
	return g, nodes
}

// crowd starts calls from an address, and returns a function that waits for them and counts their statuses.
func crowd(ctx context.Context, h http.Handler, calls int, from string, credential func(int) nodetest.Option) func() map[int]int {
	statuses := make(chan int, calls)
	for i := range calls {
		r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil)
		r.RemoteAddr = from + ":1234"
		credential(i)(r)
		go func() {
			w := httptest.NewRecorder()
			h.ServeHTTP(w, r)
			statuses <- w.Code
		}()
	}
	return func() map[int]int {
		counts := map[int]int{}
		for range calls {
			counts[<-statuses]++
		}
		return counts
	}
}

func always(credential nodetest.Option) func(int) nodetest.Option {
	return func(int) nodetest.Option { return credential }
}

func withoutLease(s client.GuardStatus) bool { return !s.Lease }

func TestAPauseOfAllNodesCostsAGuardNeitherItsSessionNorManyChecks(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 3, admitsEveryAccount)
		g, nodes := startBusyGuard(t, c, web)

		resume := nodes.hold(everything)
		g.await("the lease to expire", withoutLease)
		waiting := crowd(t.Context(), g, 300, "192.0.2.1", always(web))
		time.Sleep(2500 * time.Millisecond) // the renewal has now waited for over 3 s
		if checks := nodes.checks.Load(); checks > minChecks+2 {
			t.Errorf("the paused nodes have got %d checks, and not just the minimum with one copy for each other node", checks)
		}
		resume()
		if got := waiting(); got[http.StatusOK] != 300 {
			t.Errorf("the waiting calls get %v", got)
		}
		if sessions, canceled := nodes.sessions.Load(), nodes.canceled.Load(); sessions+canceled > 0 {
			t.Errorf("the guard has opened %d sessions, and lost the connections of %d requests", sessions, canceled)
		}
	})
}

func TestOneRenewalAnswersTheWaitingCallersButNotARevokedOne(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, admitsEveryAccount)
		kept := nodetest.Bearer(accountToken(t, c, "shop/web", "kept"))
		g, nodes := startBusyGuard(t, c, web, kept)

		resume := nodes.hold(everything)
		g.await("the lease to expire", withoutLease)
		time.Sleep(2 * time.Second) // the lease in the held response has ended too
		revokeWeb(t, c.Nodes[0])
		// These checks reach no node until the end, and leave no turn for the other calls.
		early := crowd(t.Context(), g, minChecks, "192.0.2.1", always(kept))
		testkit.Eventually(t, "the checks", func() bool { return nodes.checks.Load() >= minChecks })
		ofRevoked, ofKept := crowd(t.Context(), g, 50, "192.0.2.1", always(web)), crowd(t.Context(), g, 50, "192.0.2.1", always(kept))

		resumeChecks := nodes.hold(func(r *http.Request) bool { return r.URL.Path == "/_jeton/auth" })
		resume()
		if got := ofKept(); got[http.StatusOK] != 50 || nodes.checks.Load() > minChecks+1 { // with one copy
			t.Errorf("the valid caller gets %v, after %d checks", got, nodes.checks.Load())
		}
		resumeChecks()
		if got := ofRevoked(); got[http.StatusUnauthorized] != 50 || nodes.checks.Load() < minChecks+50 {
			t.Errorf("the revoked caller gets %v, after %d checks", got, nodes.checks.Load())
		}
		early()
	})
}

func TestAGuardLeavesASilentNodeOnlyForOneThatIsNotLate(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 3, admitsEveryAccount)
		g, nodes := startBusyGuard(t, c, web)
		silent := g.Status().Node
		defer nodes.hold(func(r *http.Request) bool { return strings.HasPrefix(r.URL.String(), silent+"/") })()

		time.Sleep(7 * time.Second)
		if s := g.Status(); s.Node != silent || s.Cached != 1 || s.Lease || s.Err != nil {
			t.Errorf("while the other nodes are late, the guard has %+v", s)
		}
		g.wantStatus(http.StatusOK, "/", web)

		nodes.late.Store(false)
		time.Sleep(3 * time.Second)
		if s := g.Status(); s.Node == silent {
			t.Errorf("once the other nodes have caught up, the guard has %+v", s)
		}
		g.awaitLease()
	})
}

func TestAGuardFindsTheOnlyNodeThatIsNotSilent(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 3, admitsEveryAccount)
		g, nodes := startBusyGuard(t, c)
		own := slices.IndexFunc(c.Nodes, func(n *nodetest.Node) bool { return n.URL() == g.Status().Node })
		probedLast := c.Nodes[(own+2)%3].URL()
		defer nodes.hold(func(r *http.Request) bool { return !strings.HasPrefix(r.URL.String(), probedLast+"/") })()
		nodes.late.Store(false)

		time.Sleep(10 * time.Second) // after 15 s, the guard would leave its node anyway
		if s := g.Status(); s.Node == c.Nodes[own].URL() {
			t.Errorf("the guard has stayed with its silent node: %+v", s)
		}
		g.awaitLease()
	})
}

func TestAGuardSaysThatAllNodesAreSilentUntilOneResponds(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 2, admitsEveryAccount)
		g, nodes := startBusyGuard(t, c)
		resume := nodes.hold(everything)
		g.await("the reason", func(s client.GuardStatus) bool {
			return s.Err != nil && strings.Contains(s.Err.Error(), "no other node is ready")
		})
		resume()
		g.await("a lease", func(s client.GuardStatus) bool { return s.Lease && s.Err == nil })
	})
}

func TestAGuardKeepsItsSessionWhileItsRenewalsAreShed(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, admitsEveryAccount)
		g, nodes := startBusyGuard(t, c, web)
		nodes.shed.Store(true)
		g.await("the lease to expire", withoutLease)
		nodes.shed.Store(false)
		g.awaitLease()
		g.wantStatus(http.StatusOK, "/", web)
		if sessions, checks := nodes.sessions.Load(), nodes.checks.Load(); sessions+checks > 0 {
			t.Errorf("the guard has needed %d sessions and %d checks", sessions, checks)
		}
	})
}

func protectBusy(t *testing.T, c *nodetest.Cluster) (http.Handler, *busyNodes) {
	nodes, config := busyConfig(t, c)
	return newClient(t, config).Protect(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), "account=shop/*"), nodes
}

func TestGuessesAndImpatientCallersDoNotMultiplyTheChecksOfProtect(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, admitsEveryAccount)
		protected, nodes := protectBusy(t, c)
		crowd(t.Context(), protected, 1, "192.0.2.1", always(web))()

		defer nodes.hold(func(r *http.Request) bool { return strings.Contains(r.Header.Get("Authorization"), "guess") })()
		for range 5 {
			impatient, hangUp := context.WithTimeout(t.Context(), 100*time.Millisecond)
			crowd(impatient, protected, 50, "192.0.2.1", func(i int) nodetest.Option { return nodetest.Bearer(fmt.Sprint("guess", i)) })()
			hangUp()
		}
		if got := crowd(t.Context(), protected, 1, "192.0.2.1", always(web))(); got[http.StatusOK] != 1 {
			t.Errorf("a known caller gets %v", got)
		}
		if checks, canceled := nodes.checks.Load(), nodes.canceled.Load(); checks > 2+minChecks+1 || canceled > 0 {
			t.Errorf("the node has got %d checks, of which %d have lost their connections", checks, canceled)
		}
	})
}

func TestProtectLeavesANodeThatHangsWithoutLosingACall(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 3, admitsEveryAccount)
		protected, nodes := protectBusy(t, c)
		crowd(t.Context(), protected, 300, "192.0.2.1", always(web))() // raises the limit
		last := c.Nodes[2].URL()
		defer nodes.hold(func(r *http.Request) bool { return !strings.HasPrefix(r.URL.String(), last+"/") })()
		if got := crowd(t.Context(), protected, 300, "192.0.2.1", always(web))(); got[http.StatusOK] != 300 {
			t.Errorf("the calls get %v", got)
		}
	})
}

func TestRequestsThatNoNodeCanDecideDoNotBlockThoseThatOneCan(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.OnlyVirtual(t, "auth.timeout is longer than a guard waits")
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 3, `{"outage":"1h","allow":{"all":{"accounts":["*/*"]}}}`)
		g, nodes := startBusyGuard(t, c)
		nodes.late.Store(false)
		g.awaitLease()
		time.Sleep(6 * time.Second) // every node has recorded its horizon
		survivor := c.Nodes[0].URL()
		defer nodes.hold(func(r *http.Request) bool { return !strings.HasPrefix(r.URL.String(), survivor+"/") })()
		c.Nodes[1].Drop()
		c.Nodes[2].Drop()
		time.Sleep(10 * time.Second)

		guesses := crowd(t.Context(), g, 2*minChecks, "192.0.2.1", func(i int) nodetest.Option { return nodetest.Bearer(fmt.Sprint("a-wrong-key-with-the-number-", i)) })
		time.Sleep(100 * time.Millisecond)
		if got := crowd(t.Context(), g, 1, "192.0.2.2", always(web))(); got[http.StatusOK] != 1 {
			t.Errorf("a caller that the survivor knows gets %v", got)
		}
		guesses()
	})
}

func TestProtectGetsPastAFrozenNodeBehindItsOnlyAddress(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, admitsEveryAccount)
		protected, nodes := protectBusy(t, c)
		defer nodes.hold(func(*http.Request) bool { return nodes.checks.Load() <= minChecks })()
		if got := crowd(t.Context(), protected, 20, "192.0.2.1", always(web))(); got[http.StatusOK] < 20-minChecks {
			t.Errorf("the calls get %v", got)
		}
	})
}
