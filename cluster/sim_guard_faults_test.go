package cluster

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"jeton/internal/testing/history"
	"jeton/internal/testing/testkit"
)

// guardProfiles are chosen only by name. Guards delay revocations, which would hide other bugs.
var guardProfiles = []profile{
	{name: "guards", guards: true, faults: [][]fault{networkFaults, nodeFaults, adminFaults, guardFaults}},
	{name: "recalls", guards: true, faults: [][]fault{guardFaults, {slowGuard}, {transferLeadership, lagBehind}}, beat: 100 * time.Millisecond, holds: 5},
	{name: "lenders", guards: true, faults: [][]fault{{crashLender, crashLender, stopLender, isolateLender}, {cutGuard, slowGuard, changeLease}}, beat: 100 * time.Millisecond},
	{name: "dismissals", guards: true, faults: [][]fault{{removeLender}}, beat: 100 * time.Millisecond, lease: 600 * time.Millisecond},
	{name: "setbacks", guards: true, faults: [][]fault{{setLenderBack}}, beat: 100 * time.Millisecond, lease: 600 * time.Millisecond, hashes: 1},
	{name: "streams", guards: true, faults: [][]fault{{loseLender, alone(stopLender), replaceGuard}}, beat: 100 * time.Millisecond, reachable: true},
}

// Guards admit requests from their caches, and keep some open. More runs: TestSimulation
// -sim.profile=guards, or any other of guardProfiles.
func TestSimulationOfGuards(t *testing.T) {
	simulateGuards(t, guardProfiles, func(tally *guardTally) bool {
		local := tally.local.Load()
		return local >= 1000 && local >= tally.asked.Load()/2 && tally.aborted.Load() >= 50
	})
}

// simulateGuards runs each profile twice. It needs the overlay, which adds the real guards.
func simulateGuards(t *testing.T, profiles []profile, enough func(*guardTally) bool) {
	withoutRaceDetector(t)
	t.Parallel()
	if newClientGuard == nil {
		if testkit.Exhaustive.Chosen() {
			t.Fatal("this test needs go test -overlay " + guardOverlay)
		}
		t.Skip("make exhaustive runs it")
	}
	var tally guardTally
	for i := range 2 * len(profiles) {
		seed, p := uint64(1+i), profiles[i%len(profiles)]
		failures, _ := simulate(t, seed, p, &tally)
		for _, f := range failures {
			t.Errorf("profile %s, seed %d: %s", p.name, seed, f)
		}
	}
	if !enough(&tally) {
		t.Error("hardly anything was tested")
	}
	t.Log(&tally)
}

var guardFaults = []fault{cutGuard, cutGuard, slowGuard, pauseGuard, replaceGuard}

func (w *simWorld) anyGuard(rng *rand.Rand) *simGuard {
	return w.guards[rng.IntN(len(w.guards))].Load()
}

// anyLender returns a guard and the node that has its session, or else any node.
func (w *simWorld) anyLender(rng *rand.Rand) (*simGuard, *simNode) {
	g, n := w.anyGuard(rng), w.anyNode(rng)
	if lender := g.lender(); lender != nil {
		n = lender
	}
	return g, n
}

// cutGuard cuts a guard off from its lender or from all nodes, in one direction or both.
func cutGuard(w *simWorld, rng *rand.Rand, span time.Duration) {
	g, lender := w.anyLender(rng)
	guard, nodes := []string{g.wire.id}, w.ids(rng)
	if rng.IntN(2) == 0 {
		nodes = []string{lender.id}
	}
	way := rng.IntN(3)
	if way != 0 {
		w.net.sever(guard, nodes)
	}
	if way != 1 {
		w.net.sever(nodes, guard)
	}
	sleepUntil(w.over, span)
	w.net.heal()
}

// loseLender cuts a guard off from its lender for longer than an open request may stay unconfirmed.
func loseLender(w *simWorld, rng *rand.Rand, span time.Duration) {
	g, lender := w.anyLender(rng)
	w.net.sever([]string{g.wire.id}, []string{lender.id})
	w.net.sever([]string{lender.id}, []string{g.wire.id})
	sleepUntil(w.over, simGrace+span)
	w.net.heal()
}

// alone keeps the next fault at a distance. Each node that does not respond costs a guard half a second, so
// two in a row keep a revoked request open for longer than history.CloseWithin.
func alone(f fault) fault {
	return func(w *simWorld, rng *rand.Rand, span time.Duration) {
		f(w, rng, span)
		sleepUntil(w.over, history.CloseWithin)
	}
}

// slowGuard delays each message between a guard and its lender by a different time.
func slowGuard(w *simWorld, rng *rand.Rand, span time.Duration) {
	g, lender := w.anyLender(rng)
	w.net.change(func() {
		w.net.delay[[2]string{g.wire.id, lender.id}] = time.Duration(1+rng.IntN(30)) * time.Millisecond
		w.net.delay[[2]string{lender.id, g.wire.id}] = time.Duration(1+rng.IntN(200)) * time.Millisecond
	})
	sleepUntil(w.over, span)
	w.net.heal()
}

func pauseGuard(w *simWorld, rng *rand.Rand, span time.Duration) {
	g := w.anyGuard(rng)
	g.wire.pause(true)
	sleepUntil(w.over, span)
	g.wire.pause(false)
}

// replaceGuard starts a new guard in place of one that dies, or stops in order.
func replaceGuard(w *simWorld, rng *rand.Rand, _ time.Duration) {
	slot := rng.IntN(len(w.guards))
	old := w.guards[slot].Swap(w.newGuard(slot, rng))
	if rng.IntN(2) == 0 && !w.profile.healthy {
		old.wire.kill()
	}
	old.stop()
}

// crashLender restarts a lender so quickly that the lease of its guard is still valid.
func crashLender(w *simWorld, rng *rand.Rand, span time.Duration) {
	w.restartLender(rng, span, func(*simLife) {})
}

// stopLender restarts a lender in order, so that it need not wait for guards after its start.
func stopLender(w *simWorld, rng *rand.Rand, span time.Duration) {
	w.restartLender(rng, span, func(l *simLife) {
		ctx, cancel := context.WithTimeout(context.Background(), span)
		defer cancel()
		_ = l.lender.Close(ctx) // it fails only if the node has crashed meanwhile
	})
}

// restartLender sometimes hides the restart from a guard.
func (w *simWorld) restartLender(rng *rand.Rand, span time.Duration, before func(*simLife)) {
	g, lender := w.anyLender(rng)
	if rng.IntN(2) == 0 {
		w.net.sever([]string{lender.id}, []string{g.wire.id})
	}
	if l := lender.alive(); l != nil {
		before(l)
	}
	lender.crash()
	sleepUntil(w.over, span/20)
	lender.restart()
	sleepUntil(w.over, span/2)
	w.net.heal()
}

// isolateLender cuts a lender off from the other nodes, but not from its guards.
func isolateLender(w *simWorld, rng *rand.Rand, span time.Duration) {
	_, lender := w.anyLender(rng)
	w.net.sever([]string{lender.id}, w.ids(rng))
	w.net.sever(w.ids(rng), []string{lender.id})
	sleepUntil(w.over, w.lease+span)
	w.net.heal()
}

// removeLender removes a lender, which keeps running. Sometimes its guard does not hear of that.
func removeLender(w *simWorld, rng *rand.Rand, span time.Duration) {
	g, lender := w.anyLender(rng)
	if !g.status().Lease {
		return
	}
	if rng.IntN(2) == 0 {
		w.net.sever([]string{lender.id}, []string{g.wire.id})
	}
	for _, id := range w.leaders() {
		w.byID(id).at(time.Second, func(ctx context.Context, c *Cluster) { _ = c.Remove(ctx, lender.id) })
	}
	sleepUntil(w.over, span)
	w.net.heal()
}

// setLenderBack restores old states at one lender after the other.
func setLenderBack(w *simWorld, rng *rand.Rand, span time.Duration) {
	for range 6 {
		_, lender := w.anyLender(rng)
		lender.mu.Lock()
		lender.travels = span / 4
		lender.mu.Unlock()
		sleepUntil(w.over, span/8)
	}
}
