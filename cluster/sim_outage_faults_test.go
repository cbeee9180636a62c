package cluster

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"jeton/fsm"
)

// outageProfiles are chosen only by name. A guard's pauses and timeouts are not scaled down, so runs are long.
var outageProfiles = []profile{
	withOutages("outages", time.Second, slices.Concat(fallbackFaults, minorityFaults),
		[]fault{changeOutage, changeOutage, crashNode, stopNode, pauseNode, lagBehind, travelInTime, pauseGuard, replaceGuard}),
	withOutages("fallbacks", 1500*time.Millisecond, fallbackFaults),
	withOutages("moves", 500*time.Millisecond, []fault{strandAfterMove}),
	withOutages("minorities", 2*time.Second, minorityFaults),
	withOutages("lowerings", time.Second, []fault{strandNode}, []fault{changeOutage}),
	withOutages("blackouts", time.Hour, []fault{blackOut}),
	healthy(withOutages("calm", time.Hour, []fault{changeOutage, replaceGuard})),
}

func withOutages(name string, outage time.Duration, faults ...[]fault) profile {
	return profile{name: name, guards: true, faults: faults, outage: outage, span: 8 * time.Second, beat: 100 * time.Millisecond, lease: 500 * time.Millisecond}
}

func healthy(p profile) profile {
	p.healthy, p.span = true, simSpan
	return p
}

// Two of three services outlast outages. More runs: TestSimulation -sim.profile=outages, or any other of
// outageProfiles.
func TestSimulationOfOutages(t *testing.T) {
	simulateGuards(t, outageProfiles, func(tally *guardTally) bool {
		return tally.outlasted.Load() >= 200 && tally.warned.Load() >= 100 && tally.unwarned.Load() >= 100
	})
}

var (
	fallbackFaults = []fault{strandGuard, strandAfterMove, strandAndRestart}
	minorityFaults = []fault{strandNode, strandNode, strandAndRemove, strandAfterLease}
)

// cut severs both directions.
func (w *simWorld) cut(these, those []string) {
	w.net.sever(these, those)
	w.net.sever(those, these)
}

// outlast waits for a part of the outage time, or for longer than all of it, and then heals the network.
func (w *simWorld) outlast(rng *rand.Rand) {
	sleepUntil(w.over, time.Duration(rng.Int64N(int64(3*w.profile.outage))))
	w.net.heal()
}

// settled waits until every guard has a lease and has had time to borrow, or the run is over.
func (w *simWorld) settled() {
	for slot := range w.guards {
		w.awaitLease(&w.guards[slot])
	}
	sleepUntil(w.over, 300*time.Millisecond)
}

func (w *simWorld) awaitLease(slot *atomic.Pointer[simGuard]) {
	for !w.isOver() && !slot.Load().status().Lease {
		sleepUntil(w.over, 10*time.Millisecond)
	}
}

// strandGuard cuts a guard off from all nodes, which continue without it.
func strandGuard(w *simWorld, rng *rand.Rand, _ time.Duration) {
	w.cut([]string{w.anyGuard(rng).wire.id}, w.ids(rng))
	w.outlast(rng)
}

// strandAfterMove cuts a guard off from its lender, and from the others at some point of its move.
func strandAfterMove(w *simWorld, rng *rand.Rand, span time.Duration) {
	g, lender := w.anyLender(rng)
	w.cut([]string{g.wire.id}, []string{lender.id})
	g.callers.resting.Store(rng.IntN(4) != 0)
	for !w.isOver() && g.lender() == lender {
		sleepUntil(w.over, time.Millisecond)
	}
	sleepUntil(w.over, []time.Duration{span / 100, w.guardLease + span, 2 * w.guardLease}[rng.IntN(3)])
	w.cut([]string{g.wire.id}, w.ids(rng))
	g.callers.resting.Store(false)
	w.outlast(rng)
}

// strandAndRestart restarts the lender of a guard that is cut off.
func strandAndRestart(w *simWorld, rng *rand.Rand, span time.Duration) {
	g, lender := w.anyLender(rng)
	w.cut([]string{g.wire.id}, w.ids(rng))
	if rng.IntN(2) == 0 {
		lender.stop(span)
	}
	lender.crash()
	lender.restart()
	w.outlast(rng)
}

// strand cuts a lender off from the other nodes. Its guard may reach only that node, or all, or none.
func (w *simWorld) strand(rng *rand.Rand) *simNode {
	g, lender := w.anyLender(rng)
	others := without(w.ids(rng), lender.id)
	w.cut([]string{lender.id}, others)
	w.cut([]string{g.wire.id}, [][]string{others, nil, w.ids(rng)}[rng.IntN(3)])
	return lender
}

func strandNode(w *simWorld, rng *rand.Rand, _ time.Duration) {
	w.strand(rng)
	w.outlast(rng)
}

// strandAndRemove removes a node that does not learn of it.
func strandAndRemove(w *simWorld, rng *rand.Rand, _ time.Duration) {
	gone := w.strand(rng)
	for _, id := range without(w.leaders(), gone.id) {
		w.byID(id).at(2*time.Second, func(ctx context.Context, c *Cluster) { _ = c.Remove(ctx, gone.id) })
	}
	w.outlast(rng)
}

// strandAfterLease leaves a guard only a node that was cut off before the guard's last lease.
func strandAfterLease(w *simWorld, rng *rand.Rand, span time.Duration) {
	g, lender := w.anyLender(rng)
	old := without(w.ids(rng), lender.id)[:1]
	others := without(w.ids(rng), old...)
	w.cut(old, others)
	sleepUntil(w.over, 2*w.lease+span)
	w.cut([]string{g.wire.id}, others)
	w.outlast(rng)
}

// stopNode restarts a node in order.
func stopNode(w *simWorld, rng *rand.Rand, span time.Duration) {
	n := w.anyNode(rng)
	n.stop(span / 4)
	n.crash()
	sleepUntil(w.over, span/2)
	n.restart()
}

// stop does what a node does before it ends in order. It may run out of time for either step.
func (n *simNode) stop(timeout time.Duration) {
	if l := n.alive(); l != nil {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		_ = l.lender.Close(ctx)
		_ = l.keeper.Stop(ctx)
	}
}

// changeOutage lowers or raises the outage time of a service, or deletes the service's record.
func changeOutage(w *simWorld, rng *rand.Rand, _ time.Duration) {
	slot := rng.IntN(simStrict)
	command := putService(slot, w.profile.outage*time.Duration(rng.IntN(5))/2)
	if rng.IntN(6) == 0 {
		command = &fsm.DeleteRecord{Kind: fsm.ServiceKind, Name: simService(slot)}
	}
	w.visit(rng, func(ctx context.Context, at *visit) bool {
		_, err := at.revoke(ctx, simCommand{ID: w.unique("service")}, command)
		return err == nil
	})
}

// blackOut lets all nodes die, hang or lose the network, at once or one after another, and brings them back.
func blackOut(w *simWorld, rng *rand.Rand, span time.Duration) {
	w.settled()
	if w.isOver() {
		return
	}
	w.outlasting.Store(true)
	callers := &w.anyGuard(rng).callers
	callers.resting.Store(true)
	var repairs []func()
	for _, id := range w.ids(rng) {
		switch n := w.byID(id); rng.IntN(4) {
		case 0:
			wire := n.alive().wire
			wire.pause(true)
			repairs = append(repairs, func() { wire.pause(false) })
		case 1:
			w.cut([]string{id}, w.ids(rng))
		case 2:
			n.stop(span)
			fallthrough
		default:
			n.crash()
			repairs = append(repairs, n.restart)
		}
		sleepUntil(w.over, span*time.Duration(rng.IntN(3)))
	}
	callers.resting.Store(false)
	sleepUntil(w.over, simGrace+span)
	w.net.heal()
	for _, repair := range repairs {
		repair()
	}
}
