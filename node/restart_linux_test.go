package node_test

import (
	"fmt"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// The next start loads a state, and the machine may not have room for two.
func TestANodeReleasesItsStateBeforeItStartsAgain(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "the snapshot could arrive before the test has seen the state")
	disktest.WithFaults(t, func(t *testing.T, faults *disktest.Faults) {
		testkit.Virtual(t, func(t *testing.T) {
			c := nodetest.StartWith(t, 3, nodetest.Options{Tune: func(_ string, o *node.Options) {
				o.Timing.SnapshotThreshold, o.Timing.TrailingLogs = 1, 1
			}})
			n := c.Follower()
			n.KeepAddress()
			n.Stop()
			for i := range 20 {
				story.Create(t, c.Leader(), fmt.Sprint("token", i))
				time.Sleep(time.Second)
			}
			var renamed atomic.Bool
			snapshots := filepath.Join(story.DataDir(n), "raft", "snapshots")
			faults.Fail(func(call disktest.Call) bool {
				if call.Op == disktest.Rename && filepath.Dir(call.Path) == snapshots {
					renamed.Store(true)
				}
				return renamed.Load() && call.Op == disktest.Fsync && call.Path == snapshots
			})
			n.Restart()
			previous := node.WeakState(n.Node)
			testkit.Eventually(t, "the state to be released", func() bool {
				runtime.GC()
				return previous.Value() == nil
			})
			faults.Heal()
			c.WaitReady()
		})
	})
}
