//go:build linux

package ageing

import (
	"bytes"
	"context"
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
	writers := len(c.nodes)
	if testkit.Ageing.Chosen() {
		writers *= 4
	}

	for _, w := range []wave{
		{edits: length(12, 800), writers: 1, services: 1},
		{edits: length(21, 4100), writers: writers, services: writers},
		{edits: length(writers, 100), writers: writers, services: 1}, // these edits conflict, so each costs several
	} {
		began, slowest := time.Now(), time.Duration(0)
		done := make(chan error, 1)
		go func() { done <- greedy.repeat(w) }()
		for ; len(done) == 0; time.Sleep(250 * time.Millisecond) {
			round := time.Now()
			other.work()
			slowest = max(slowest, time.Since(round))
			must(t, c.checkBound(floodBound))
		}
		must(t, <-done)
		t.Logf("%+v took %.0f s with %d refusals; the other team's slowest round of work took %.2f s",
			w, time.Since(began).Seconds(), greedy.refusals.Swap(0), slowest.Seconds())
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

// wave is a number of edits, which concurrent writers spread over some services.
type wave struct{ edits, writers, services int }

// repeat sends edits to the nodes in rotation, until all were accepted.
func (f *flood) repeat(w wave) error {
	group, ctx := errgroup.WithContext(f.t.Context())
	group.SetLimit(w.writers)
	for i := 0; i < w.edits && ctx.Err() == nil; i++ {
		group.Go(func() error { return f.insist(ctx, f.node(i), i%w.services) })
	}
	return group.Wait()
}

// insist retries an edit while the node refuses it for the sake of its disk, or sheds load.
func (f *flood) insist(ctx context.Context, at *node, service int) error {
	ctx, cancel := context.WithTimeout(ctx, testkit.Patience)
	defer cancel()
	for ; ; time.Sleep(20 * time.Millisecond) {
		r := f.largestEdit(at, service)
		if refused := r.blamesDiskOf(at) || bytes.Contains(r.body, []byte("es_rejected_execution_exception")); !refused || ctx.Err() != nil {
			return r.err
		}
		f.refusals.Add(1)
	}
}
