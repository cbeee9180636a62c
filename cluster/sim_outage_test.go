package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/history"
)

// In a profile with outages, each guard and its successors have one service. Clients also ask nodes about
// these services, as gateways do.

// simStrict is the guard whose service has no outage time.
const simStrict = simGuards - 1

func simService(slot int) string { return fmt.Sprint("team", slot, "/service") }

// anyService returns "" unless the profile has outages.
func (w *simWorld) anyService(rng *rand.Rand) string {
	if w.profile.outage == 0 {
		return ""
	}
	return simService(rng.IntN(simGuards))
}

// mayOutlast returns the service unless it is strict, for history.Op.
func (w *simWorld) mayOutlast(service string) string {
	if w.profile.outage == 0 || service == simService(simStrict) {
		return ""
	}
	return service
}

// startOutages creates the services, and watches the leases of their guards.
func (w *simWorld) startOutages() {
	if w.profile.outage == 0 {
		return
	}
	w.closing.Go(func() {
		rng := rand.New(rand.NewPCG(w.seed, 98))
		w.insist(rng, &fsm.RaiseLevel{Level: fsm.Level})
		for slot := range simStrict {
			w.insist(rng, putService(slot, w.profile.outage))
		}
	})
	for slot := range simStrict {
		w.closing.Go(func() { w.watchLeases(&w.guards[slot]) })
	}
}

func (w *simWorld) insist(rng *rand.Rand, command fsm.Command) {
	commit := func(ctx context.Context, at *visit) bool {
		_, err := at.propose(ctx, command)
		return err == nil
	}
	for !w.isOver() && !w.visit(rng, commit) {
		sleepUntil(w.over, 20*time.Millisecond)
	}
}

func putService(slot int, outage time.Duration) fsm.Command {
	fields := fsm.Fields{Level: fsm.Level, JSON: fmt.Appendf(nil, `{"outage":"%dms"}`, outage.Milliseconds())}
	return &fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: simService(slot), Fields: fields, Outage: outage.Milliseconds()}}
}

// watchLeases records the leases of a guard and its successors. A guard that has one has asked for it less
// than the length of a lease ago.
func (w *simWorld) watchLeases(slot *atomic.Pointer[simGuard]) {
	for !w.isOver() {
		g := slot.Load()
		call := w.history.Begin(history.Op{Kind: history.Lease, Node: g.wire.id})
		w.closing.Go(func() {
			if time.Sleep(w.guardLease); g.status().Lease {
				call.Finish(history.OK)
			}
		})
		sleepUntil(w.over, 50*time.Millisecond)
	}
}

// withLateRequests lets the checker judge open requests during faults too. A request that nobody vouches for
// is closed after simGrace, so it counts as admitted that long before its end.
func (w *simWorld) withLateRequests(ops []history.Op) []history.Op {
	if w.profile.outage == 0 {
		return ops
	}
	all := slices.Clone(ops)
	for _, op := range ops {
		if vouched := op.End - simGrace - history.CloseWithin; op.Kind == history.Open && vouched > op.Start {
			op.Kind, op.Client, op.Start, op.Outcome = history.Authenticate, "an open request", vouched, history.OK
			all = append(all, op)
		}
	}
	return all
}

// judgeWarning fails the run if a revocation warns although the cluster is healthy.
func (w *simWorld) judgeWarning(id string, pending map[string]time.Duration) {
	if len(pending) == 0 {
		w.tally.unwarned.Add(1)
		return
	}
	w.tally.warned.Add(1)
	if w.profile.healthy {
		w.fail("%s warns at %v, although the cluster is healthy: %v", id, w.elapsed(), pending)
	}
}

// judgeOutlasting fails the run if the guard has refused or aborted a request that had to outlast an outage.
func (g *simGuard) judgeOutlasting(op history.Op) {
	if !g.world.outlasting.Load() || op.Service == "" || op.Name != simLasting || g.stopping.Load() {
		return
	}
	g.world.tally.outlasted.Add(1)
	if op.Outcome != history.OK {
		g.world.fail("a known caller did not outlast the outage:\n    %v", op)
	}
}
