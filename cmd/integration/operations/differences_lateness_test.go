package operations_test

import (
	"math"
	"net/http"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

func TestEveryNodeWarnsOfALateNodeUntilItHasCaughtUp(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "every node is really late at times")
	testkit.Virtual(t, func(t *testing.T) {
		var round atomic.Int64
		w := start(t, 3, func(name string, o *node.Options) {
			if name == "node0" {
				o.Machine.Yield = func() { time.Sleep(time.Duration(round.Load())) }
			}
		})
		w.measures(w.Nodes[0], "jeton_stalled_seconds_total", 0, 0)

		round.Store(int64(200 * time.Millisecond))
		for _, n := range w.Nodes {
			w.prints(n, "status", "is green", "warning: node0 has been late for", "recently by up to 200ms")
		}
		w.measures(w.Nodes[0], "jeton_lateness_seconds", 0.2, 0.2)
		w.measures(w.Nodes[0], "jeton_stalled_seconds_total", 4, math.MaxFloat64)
		w.measures(w.Nodes[1], "jeton_lateness_seconds", 0, 0)

		round.Store(0)
		w.prints(w.Nodes[1], "status -o json", `"attention": []`)
		w.measures(w.Nodes[0], "jeton_lateness_seconds", 0, 0)
	})
}

func TestALateNodeLogsWhoseWorkItSheds(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var round atomic.Int64
		w := start(t, 1, func(_ string, o *node.Options) {
			o.Machine.Yield = func() { time.Sleep(time.Duration(round.Load())) }
		})
		round.Store(int64(time.Second))
		w.measures(w.Nodes[0], "jeton_lateness_seconds", 0.05, math.MaxFloat64)

		var flood sync.WaitGroup
		for range 32 * runtime.GOMAXPROCS(0) { // the share of eight rounds
			flood.Go(func() { _, _ = w.Nodes[0].Try(http.MethodGet, "/livez", "", nodetest.Bearer("unknown")) })
		}
		flood.Wait()
		round.Store(0)
		w.logs(w.Nodes[0], "class=probe from=127.0.0.1")
	})
}
