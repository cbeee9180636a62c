//go:build linux

package ageing

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"jeton/internal/testing/testkit"
)

func TestAFloodOfEditsHarmsNoOtherTeam(t *testing.T) {
	t.Parallel()
	c := startCluster(t, readChart(t))
	greedy, other := &flood{team: c.newTeam("greedy")}, c.newTeam("shop")
	edits := length(36, 5000)

	for _, writers := range []int{1, 4 * len(c.nodes)} {
		began, slowest := time.Now(), time.Duration(0)
		done := make(chan error, 1)
		go func() { done <- greedy.repeat(edits/2, writers) }()
		for ; len(done) == 0; time.Sleep(250 * time.Millisecond) {
			round := time.Now()
			other.work()
			slowest = max(slowest, time.Since(round))
			must(t, c.checkBound(floodBound))
		}
		must(t, <-done)
		t.Logf("%d edits, %d at a time, took %.0f s with %d refusals; the other team's slowest round of work took %.2f s",
			edits/2, writers, time.Since(began).Seconds(), greedy.refusals.Swap(0), slowest.Seconds())
	}
	// The short form writes less than the bound, but twice as much as makes a snapshot due.
	for _, n := range c.nodes {
		testkit.Eventually(t, "a snapshot at "+n.Name, func() bool { return len(n.files("raft/snapshots/*[0-9]")) > 0 })
	}
	c.logDisks()

	c.crashAndRestart()
	other.work()
	must(t, c.checkBound(floodBound))
}

// flood is a team that repeats its largest edit.
type flood struct {
	*team
	refusals atomic.Int64
}

// repeat sends edits to the nodes in rotation, until that many were accepted.
func (f *flood) repeat(edits, writers int) error {
	group, ctx := errgroup.WithContext(f.t.Context())
	group.SetLimit(writers)
	for i := 0; i < edits && ctx.Err() == nil; i++ {
		group.Go(func() error { return f.insist(ctx, f.node(i)) })
	}
	return group.Wait()
}

// insist retries an edit while the node refuses it for the sake of its disk, or sheds load.
func (f *flood) insist(ctx context.Context, at *node) error {
	ctx, cancel := context.WithTimeout(ctx, testkit.Patience)
	defer cancel()
	for ; ; time.Sleep(20 * time.Millisecond) {
		r := f.largestEdit(at)
		if refused := r.blamesDiskOf(at) || r.status == http.StatusTooManyRequests; !refused || ctx.Err() != nil {
			return r.err
		}
		f.refusals.Add(1)
	}
}
