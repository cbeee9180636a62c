package releases

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestGuardsProxiesAndCommandsOfTheLatestReleaseWorkThroughoutARollingUpgrade(t *testing.T) {
	old, next := release(t, latestRelease), current(t)
	nodes := newCluster(t, old)
	first := nodes[0]
	first.others = nodes[1:]
	g, token := startGuardAt(t, first, old)
	c := &clients{program: old, guard: g, proxyURL: startAutoTLS(first, old).wantCalledThrough(old, token)}

	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { c.callThroughProxy(ctx) })
	running.Go(func() { c.createAndRevoke(ctx) })

	upgradeNodeByNode(t, old, next, nodes, func(*node) { c.waitForProgress() })
	first.waitUpgraded()
	c.waitForProgress()
	t.Logf("%d calls through the proxy, and %d revocations at the guard", c.calls.Load(), c.revocations.Load())
}

// clients are the commands, guards and proxy of one release. They know all nodes, and are never restarted.
type clients struct {
	program            string
	guard              *guard
	proxyURL           string // leads to a second guard, over automatic TLS
	calls, revocations atomic.Int64
}

// callThroughProxy fails the test at the first call that does not reach the service. It never retries.
func (c *clients) callThroughProxy(ctx context.Context) {
	for pace := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-pace {
		if status, seen := send(nil, "", http.MethodGet, c.proxyURL, ""); seen != "shop/web over https" {
			c.guard.T.Errorf("a call through the proxy: %d %s", status, seen)
			return
		}
		c.calls.Add(1)
	}
}

// createAndRevoke checks that the guard admits each token that the command creates, until the command revokes it.
// A command may fail while the leader changes, so waitForProgress checks that commands succeed.
func (c *clients) createAndRevoke(ctx context.Context) {
	n := c.guard.node
	for i := 0; ctx.Err() == nil; i++ {
		name := fmt.Sprint("shop/web/by-command", i)
		token, stderr, err := n.tryCommand(c.program, "token", "create", name)
		if err == nil {
			c.wantAtGuard(http.StatusOK, name, token)
			_, stderr, err = n.tryCommand(c.program, "token", "revoke", name)
		}
		if err != nil {
			n.t.Logf("a command for %s: %v\n%s", name, err, stderr)
			continue
		}
		c.wantAtGuard(http.StatusUnauthorized, name, token)
		c.revocations.Add(1)
	}
}

func (c *clients) wantAtGuard(want int, name, token string) {
	if status, text := send(nil, "Bearer "+token, http.MethodGet, c.guard.URL+"/orders", ""); status != want {
		c.guard.T.Errorf("%s at the guard: %d %s, want %d", name, status, text, want)
	}
}

// waitForProgress waits until the guard has a lease, and then for further calls and revocations.
func (c *clients) waitForProgress() {
	n := c.guard.node
	n.until("lends to the guard", func() bool { return c.guard.session().HasLease })
	calls, revocations := c.calls.Load()+3, c.revocations.Load()+3
	n.until("has served more calls and commands", func() bool {
		return n.t.Failed() || (c.calls.Load() >= calls && c.revocations.Load() >= revocations)
	})
}
