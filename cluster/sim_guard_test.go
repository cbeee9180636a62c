package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"time"
)

// guardOverlay adds the file that sets newClientGuard. The simulations of real guards run only with it.
const guardOverlay = "cluster/testdata/guards.json"

var newClientGuard func(nodes, service string, network http.RoundTripper, clock func() time.Duration, next http.Handler) clientGuard

// clientGuard is a client.Guard.
type clientGuard struct {
	http.Handler
	Close  func()
	status func() clientGuardStatus
}

type clientGuardStatus struct {
	Node                  string
	Lease                 bool
	Local, Asked, Revoked uint64
}

// simGuard is a process with a real client.Guard, from its start to its end.
type simGuard struct {
	clientGuard
	world   *simWorld
	wire    *simWire
	service string
	// stopping is set before Close, which aborts valid requests too.
	stopping atomic.Bool
	hadLease bool // only graceIsKnown uses it
	callers  simCallers
}

// newGuard starts a guard that prefers a random node. Each has its own namespace, so that the suspension
// of one does not leave the others without leases.
func (w *simWorld) newGuard(slot int, rng *rand.Rand) *simGuard {
	if newClientGuard == nil {
		panic("this profile needs go test -overlay " + guardOverlay)
	}
	g := &simGuard{world: w, wire: w.net.newWire(fmt.Sprint("g", w.serial.Add(1)))}
	if g.service = g.wire.id + "/service"; w.profile.outage > 0 {
		g.service = simService(slot)
	}
	rate, offset := (rng.Float64()-0.5)*0.02, time.Duration(rng.Int64N(int64(1000*time.Hour)))
	clock := func() time.Duration { return offset + time.Duration(float64(w.elapsed())*(1+rate)) }
	g.clientGuard = newClientGuard("http://"+strings.Join(w.ids(rng), ",http://"), g.service, g, clock, http.HandlerFunc(serveAdmitted))
	return g
}

// lender returns the node at which the guard has a session, or nil.
func (g *simGuard) lender() *simNode {
	return g.world.byID(strings.TrimPrefix(g.status().Node, "http://"))
}

// stop lets the guard return its lease, unless its wire was killed before.
func (g *simGuard) stop() {
	g.stopping.Store(true)
	g.Close()
	g.wire.kill()
	status := g.status()
	g.world.tally.local.Add(status.Local)
	g.world.tally.asked.Add(status.Asked)
	g.world.tally.aborted.Add(status.Revoked)
}

var errConnectionReset = errors.New("the connection was reset")

// RoundTrip sends a request over the simulated network. Each has its own connection, so messages overtake
// each other, and a request may still arrive after the guard has given up on it.
func (g *simGuard) RoundTrip(r *http.Request) (*http.Response, error) {
	if g.wire.dead() {
		return nil, errConnectionReset
	}
	responses := make(chan *http.Response, 1)
	g.world.closing.Go(func() { responses <- g.exchange(r) })
	var response *http.Response
	select {
	case response = <-responses:
	case <-r.Context().Done():
	}
	// A guard that wakes up from a pause may see the response before it sees its timeout.
	if g.wire.gate(); response == nil && len(responses) > 0 {
		response = <-responses
	}
	if response == nil {
		return nil, errors.Join(errConnectionReset, r.Context().Err())
	}
	return response, nil
}

// exchange returns nil if the request or the response is lost.
func (g *simGuard) exchange(r *http.Request) *http.Response {
	w, node := g.world, g.world.byID(r.URL.Host)
	connection, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	arrives := func(from, to *simWire) bool {
		return w.net.travel(from, to, connection.Done()) && (w.isOver() || w.profile.healthy || w.profile.reachable || w.net.chance(400) != 0)
	}
	if far := w.net.wire(node.id); arrives(g.wire, far) {
		if at, ok := node.enter(); ok {
			response := httptest.NewRecorder()
			at.ServeHTTP(response, r)
			at.leave()
			if arrives(at.wire, g.wire) {
				return response.Result()
			}
		}
	}
	if w.net.chance(2) == 0 { // no reset comes back for a while
		sleepUntil(w.over, w.net.chance(400*time.Millisecond))
	}
	return nil
}
