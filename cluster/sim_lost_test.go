package cluster

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

// Members lose their disks, and new nodes replace them. More runs: TestSimulation
// -sim.profile=disks.
func TestSimulationOfLostDisks(t *testing.T) {
	testkit.Long(t)
	withoutRaceDetector(t)
	t.Parallel()
	replaced := 0
	for seed := uint64(1); seed <= 12; seed++ {
		failures, retired := simulateRetired(t, seed)
		if retired {
			replaced++
		}
		for _, f := range failures {
			t.Errorf("seed %d: %s", seed, f)
		}
	}
	if replaced == 0 {
		t.Error("no node was replaced: nothing was tested")
	}
	t.Logf("replaced in %d of 12 runs", replaced)
}

// simulateRetired is simulate. It also reports whether the lost node was retired.
func simulateRetired(t *testing.T, seed uint64) (failures []string, retired bool) {
	synctest.Test(t, func(t *testing.T) {
		w := newSimWorld(seed, profileNamed("disks", seed))
		failures = w.run()
		retired = w.replaced
	})
	return failures, retired
}

func (w *simWorld) lostNode() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lost
}

// holdersOfTheName returns the member whose name a new node wants.
func (w *simWorld) holdersOfTheName() []peer.Node {
	if lost := w.lostNode(); lost != "" {
		return []peer.Node{{ID: lost, Name: lost}}
	}
	return nil
}

// loseDisk destroys a voter, once in a run. A node with another id takes over its name, like
// one that has the join secret: it repeats its request to the leader.
func loseDisk(w *simWorld, rng *rand.Rand, _ time.Duration) {
	if w.lostNode() != "" {
		sleepUntil(w.over, simSpan)
		return
	}
	gone := w.nodes[rng.IntN(simVoters)]
	w.mu.Lock()
	w.lost = gone.id
	n := w.newNode(len(w.nodes))
	w.mu.Unlock()
	gone.crash()
	n.start()
	for taken := false; !taken && !w.isOver(); sleepUntil(w.over, 40*time.Millisecond) {
		for _, id := range w.leaders() {
			w.byID(id).at(time.Second, func(ctx context.Context, c *Cluster) {
				r, ok := c.leading()
				taken = ok && c.admission.freeName(ctx, r, peer.Node{ID: n.id, Name: gone.id}) == nil && c.membership.remove(ctx, gone.id) == nil && !c.inCluster(gone.id)
			})
			if taken {
				w.replaced = true
				w.addServer(id, n.id, true)
				break
			}
		}
	}
}
