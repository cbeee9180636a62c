package guards_test

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

func TestANodeThatHasLostItsMarkStillWaitsForTheLeasesOfItsGuards(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Tune: func(_ string, o *node.Options) {
			o.Timing.Heartbeat = 100 * time.Millisecond // so that it leads again within the lease
		}})
		n := c.Nodes[0]
		story.Must(t, n, http.MethodPut, guardedPath, admitsEveryAccount)
		web := nodetest.Bearer(accountToken(t, c, "shop/web", "t"))
		g := startGuard(t, c, guardedName, n)
		g.learn(http.MethodGet, "/", web)
		g.cut.Store(1) // so that the guard does not notice the crash
		n.Drop()
		if err := os.Remove(filepath.Join(story.DataDir(n), "lent")); err != nil {
			t.Fatal(err)
		}

		n.RestartAtSameAddress()
		revokeWeb(t, n)
		if status := g.Status(); status.Lease {
			t.Errorf("the revocation was acknowledged while the guard has %+v", status)
		}
	})
}

func TestARepairCostsNoCallAndLeavesNoWarning(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 3, outlastsAnHour)
		lender := c.Follower()
		id := lender.ID()
		g := startGuard(t, c, guardedName, lender, c.Leader())
		g.learn(http.MethodGet, "/", web)
		open := g.Stream(http.MethodGet, "", web)

		if err := os.Remove(story.LogFile(lender)); err != nil {
			t.Fatal(err)
		}
		testkit.Eventually(t, "the repair", func() bool {
			g.wantStatus(http.StatusOK, "/", web)
			return lender.ID() != id
		})
		open.StaysOpen(t, guardtest.SeveralRechecks)
		story.Healthy(t, c, "green", 1)
		wantPending(t, c.Leader(), http.MethodDelete, tokenPathOf("shop/web", "t"), "")
		g.wantStatus(http.StatusUnauthorized, "/", web)
	})
}

func TestTheGuardsOfADivergedNodeGiveUpTheirOutageTime(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Tune: func(_ string, o *node.Options) {
			o.Timing.SnapshotThreshold, o.Timing.SnapshotInterval = 2, 100*time.Millisecond
		}})
		story.Must(t, c.Leader(), http.MethodPut, story.ClusterSettings, `{"persistent":{"autopilot.repair":false}}`)
		story.Must(t, c.Leader(), http.MethodPut, guardedPath, `{"outage":"1h","allow":{"shop":{"accounts":["shop/api"]}}}`)
		web := nodetest.Bearer(accountToken(t, c, "shop/web", "t"))
		n := c.Follower()
		index, _ := c.Leader().Fingerprint()
		testkit.Eventually(t, "a snapshot and a comparison", func() bool {
			_, end := story.NewestSnapshot(n)
			return end >= index && story.HasAgreed(n, c.Nodes)
		})
		n.Stop()
		story.Diverge(t, n, `"shop/api"`, `"shop/web"`)
		n.RestartAtSameAddress()
		g := startGuard(t, c, guardedName, n)
		g.learn(http.MethodGet, "/", web) // wrongly

		g.await("lost its session", func(s client.GuardStatus) bool { return s.Err != nil })
		g.wantStatus(http.StatusServiceUnavailable, "/", web)
		n.Stop()
	})
}
