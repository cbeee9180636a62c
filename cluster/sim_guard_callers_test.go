package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"jeton/internal/testing/history"
)

const (
	simGuards = 3
	// simLasting is a name that nobody deletes.
	simLasting = "lasting"
)

// guardTally counts what the guards of some runs have done.
type guardTally struct {
	local, asked, aborted atomic.Uint64
	warned, unwarned      atomic.Uint64 // revocations, in profiles with outages
	outlasted             atomic.Uint64 // requests that had to pass in an outage
}

func (t *guardTally) String() string {
	return fmt.Sprintf("guards admitted %d requests from their caches and %d by asking, and aborted %d; %d had to pass in an outage; %d revocations warned, and %d did not",
		t.local.Load(), t.asked.Load(), t.aborted.Load(), t.outlasted.Load(), t.warned.Load(), t.unwarned.Load())
}

// simCallers is what the callers of one guard remember.
type simCallers struct {
	waiting atomic.Int32 // requests without a decision
	// resting callers send nothing, so the guard learns nothing from a node's answers about them.
	resting atomic.Bool

	mu sync.Mutex
	// admitted are the credentials that the guard may have cached. Callers present each until it is refused.
	admitted []simCredential
}

func (c *simCallers) note(credential simCredential, admitted bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.admitted = slices.DeleteFunc(c.admitted, func(other simCredential) bool { return other == credential })
	if admitted {
		c.admitted = append(c.admitted, credential)
	}
}

func (c *simCallers) known() []simCredential {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.admitted)
}

// startGuards starts the profile's guards and their callers. The result ends them, after the faults.
func (w *simWorld) startGuards() (finish func()) {
	if !w.profile.guards {
		return func() {}
	}
	outage := func() {}
	if !w.profile.reachable {
		call := w.history.Begin(history.Op{Kind: history.Outage})
		outage = func() { call.Finish(history.OK) }
	}
	w.closing.Go(func() { w.createLasting(rand.New(rand.NewPCG(w.seed, 99))) })
	w.guards = make([]atomic.Pointer[simGuard], simGuards)
	for i := range w.guards {
		rng := rand.New(rand.NewPCG(w.seed, uint64(100+i)))
		w.guards[i].Store(w.newGuard(i, rng))
		w.closing.Go(func() { w.callGuard(&w.guards[i], rng) })
	}
	w.startOutages()
	return func() {
		outage()
		time.Sleep(history.CloseWithin + time.Millisecond) // requests that are still open then must be valid
		close(w.hangUp)
		time.Sleep(time.Millisecond)
		for i := range w.guards {
			w.guards[i].Load().stop()
		}
	}
}

func (w *simWorld) createLasting(rng *rand.Rand) {
	create := func(ctx context.Context, at *visit) bool { return w.create(ctx, at, simLasting) == history.OK }
	for !w.isOver() && !w.visit(rng, create) {
		sleepUntil(w.over, 20*time.Millisecond)
	}
}

// callGuard sends requests to a guard and its successors. Half of them have a credential that the guard has
// admitted before. The others have one that some node knows, which may be a node that lags.
func (w *simWorld) callGuard(slot *atomic.Pointer[simGuard], rng *rand.Rand) {
	for !w.isOver() {
		sleepUntil(w.over, time.Duration(rng.Int64N(int64(12*time.Millisecond))))
		g, stream := slot.Load(), rng.IntN(8) == 0
		stream = g.graceIsKnown() && stream
		if known := g.callers.known(); len(known) > 0 && rng.IntN(2) == 0 {
			g.send(known[rng.IntN(len(known))], stream)
			continue
		}
		name := simLasting
		if i := rng.IntN(simNames + 1); i < simNames {
			name = simName(i)
		}
		if l := w.anyNode(rng).alive(); l != nil && g.callers.waiting.Load() < 20 {
			if secret := l.machine.current.Load().Secrets[name]; secret != "" {
				g.send(simCredential{name, secret}, stream)
			}
		}
	}
}

// graceIsKnown reports whether the guard closes an unconfirmed request as early as withLateRequests expects. Until
// its first session, a guard assumes the default grace, which is longer than simGrace. Only callGuard calls it.
func (g *simGuard) graceIsKnown() bool {
	g.hadLease = g.hadLease || g.world.profile.outage == 0 || g.status().Lease
	return g.hadLease
}

// askGuards presents a name's credentials to the guards that may have cached them.
func (w *simWorld) askGuards(name string) {
	for i := range w.guards {
		g := w.guards[i].Load()
		for _, c := range g.callers.known() {
			if c.name == name {
				g.send(c, false)
			}
		}
	}
}

// admittedKey has the function in a request's context that plays the service behind the guard.
type admittedKey struct{}

func serveAdmitted(_ http.ResponseWriter, r *http.Request) {
	r.Context().Value(admittedKey{}).(func(context.Context))(r.Context())
}

// send starts a request, and records the guard's decision like that of a node. A stream stays open.
func (g *simGuard) send(c simCredential, stream bool) {
	if g.callers.resting.Load() {
		return
	}
	op := history.Op{Kind: history.Authenticate, Name: c.name, Key: c.secret, Node: g.wire.id, Service: g.world.mayOutlast(g.service)}
	call := g.world.history.Begin(op)
	g.callers.waiting.Add(1)
	decided := func(o history.Outcome) {
		g.callers.waiting.Add(-1)
		if g.wire.dead() {
			o = history.Unknown
		}
		call.Finish(o)
		g.judgeOutlasting(call.Op)
		if o != history.CannotKnow {
			g.callers.note(c, o == history.OK)
		}
	}
	service := func(ctx context.Context) {
		if decided(history.OK); stream {
			g.keepOpen(ctx, op)
		}
	}
	g.world.closing.Go(func() {
		defer func() {
			if p := recover(); p != nil && p != any(http.ErrAbortHandler) {
				panic(p)
			}
		}()
		r, _ := http.NewRequestWithContext(context.WithValue(context.Background(), admittedKey{}, service), http.MethodGet, "/", nil)
		r.Header.Set("Authorization", c.String())
		response := httptest.NewRecorder()
		g.wire.gate()
		switch g.ServeHTTP(response, r); response.Code {
		case http.StatusUnauthorized:
			decided(history.Refused)
		case http.StatusServiceUnavailable:
			decided(history.CannotKnow)
		}
	})
}

// keepOpen records for how long the guard lets an admitted request continue.
func (g *simGuard) keepOpen(ctx context.Context, op history.Op) {
	op.Kind = history.Open
	call := g.world.history.Begin(op)
	select {
	case <-g.world.hangUp:
		call.Finish(history.OK)
	case <-ctx.Done():
		if !g.stopping.Load() {
			call.Finish(history.Refused)
			g.judgeOutlasting(call.Op)
		}
	}
}
