package client

import (
	"context"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"jeton/client/sleep"
)

const (
	// nearby is a round trip that is too short to matter. It covers the zones of one region.
	nearby = 5 * time.Millisecond
	// A handshake and a request that take longer than farthest show that a node is busy, rather than distant.
	farthest = time.Second
	// unmeasured is the distance of a node that counts as nearby until the guard knows better.
	unmeasured = -1
	// unready is the distance of a node that was not ready when the guard tried to measure it.
	unready = time.Hour
	// A node gets at most firstSamples requests before a session, and maxSamples in a probe.
	firstSamples, maxSamples = 3, 8
	// remeasureAfter is the shortest interval of a guard whose node was too busy to be measured.
	remeasureAfter = 20 * time.Second
	// The time between two probes doubles from minProbeInterval to maxProbeInterval.
	minProbeInterval = 2 * time.Second
	maxProbeInterval = 5 * time.Minute
)

// nodePicker chooses the node at which a Guard has its session. Each Guard draws its own order of the nodes, and
// follows it among those that are equally near. So guards spread without knowing of each other, and a node that
// returns gets its own guards back. Only one goroutine uses a nodePicker at a time.
//
// A handshake costs a node as much as seconds of renewals, and many guards may start together. So a guard
// whose first node is nearby connects to no other.
type nodePicker struct {
	lender *Client    // its connection to the chosen node will serve the session
	prober *Client    // its connections are closed after each probe
	nodes  []*url.URL // the other fields and the methods refer to them by index
	order  []int      // the nodes in a random order
	// distances has the shortest round trip to each node. A handshake or a busy machine can only make a round
	// trip longer, so each probe brings these closer to the truth.
	distances []time.Duration
	interval  time.Duration // until the next probe
	allFailed bool          // all nodes have failed since one last renewed a session
	backoff   backoff
}

func newNodePicker(lender *Client) *nodePicker {
	return &nodePicker{lender: lender, prober: &Client{nodes: lender.nodes, transport: separate(lender.transport)}}
}

// followList starts over if the list of nodes has changed, and reports whether it did.
func (p *nodePicker) followList() bool {
	nodes := p.lender.nodes.all()
	if slices.Equal(nodes, p.nodes) {
		return false
	}
	p.nodes, p.order, p.distances = nodes, rand.Perm(len(nodes)), slices.Repeat([]time.Duration{unmeasured}, len(nodes))
	p.interval, p.allFailed = minProbeInterval, false
	return true
}

// ranking returns the nodes, the best first.
func (p *nodePicker) ranking() (nodes []int) {
	for rest := slices.Clone(p.order); len(rest) > 0; {
		nearest := unready
		for _, node := range rest {
			nearest = min(nearest, max(0, p.distances[node]))
		}
		i := slices.IndexFunc(rest, func(node int) bool { return alike(nearest, p.distances[node]) })
		nodes = append(nodes, rest[i])
		rest = slices.Delete(rest, i, i+1)
	}
	return nodes
}

// alike reports whether a round trip is not much longer than the shortest one.
func alike(shortest, other time.Duration) bool { return other <= shortest+shortest/4+nearby }

// choose returns the best node that has not failed yet. There must be one.
func (p *nodePicker) choose(ctx context.Context, failed []int) int {
	passed, measured := slices.Clone(failed), make([]bool, len(p.order))
	for {
		nodes := slices.DeleteFunc(p.ranking(), func(node int) bool { return slices.Contains(passed, node) })
		switch best := nodes[0]; {
		// Nodes that return from an outage are slow, and a guard that passed them over would add to their work.
		case len(nodes) == 1 || measured[best] || p.allFailed:
			return best
		case !p.knows(best):
			if measured[best] = true; !p.measure(ctx, p.lender, best, firstSamples, farthest) {
				passed = append(passed, best)
			}
		case p.responds(ctx, best):
			return best
		default:
			passed = append(passed, best)
		}
	}
}

// knows reports whether a node's distance has been measured.
func (p *nodePicker) knows(node int) bool {
	return p.distances[node] != unmeasured && p.distances[node] != unready
}

// responds finds out that a node hangs much sooner than a request for a session, which may take a commit.
func (p *nodePicker) responds(ctx context.Context, node int) bool {
	const roundTrips = 3 // of a request on a new connection
	ctx, cancel := context.WithTimeout(ctx, p.backoff.extend(hedgeDelay+min(roundTrips*p.distances[node], hedgeDelay)))
	defer cancel()
	alive, _ := p.lender.answers(ctx, p.nodes[node], "/livez")
	return alive
}

// awaitBetter returns true when a better node than the current one is ready. It returns false when ctx ends,
// or no node can be better.
func (p *nodePicker) awaitBetter(ctx context.Context, current int) bool {
	for {
		rivals, position := p.order, slices.Index(p.order, current)
		switch {
		case !p.knows(current):
			rivals = p.order[:position+1]
		case p.distances[current] <= nearby:
			rivals = p.order[:position]
		}
		if p.distances[current] == unmeasured {
			p.interval = max(p.interval, remeasureAfter)
		}
		if len(p.order) == 1 || len(rivals) == 0 || !sleep.For(ctx, p.backoff.extend(p.interval/2)+rand.N(p.backoff.extend(p.interval))) {
			return false
		}
		p.interval = min(2*p.interval, maxProbeInterval)
		ready, ranking := p.probe(ctx, rivals), p.ranking()
		if slices.ContainsFunc(ranking[:slices.Index(ranking, current)], func(node int) bool { return ready[node] && p.knows(node) }) {
			return true
		}
	}
}

// probe measures the distances of some nodes, and reports for each node whether it was found ready.
func (p *nodePicker) probe(ctx context.Context, nodes []int) (ready []bool) {
	defer p.prober.hangUp()
	ready = make([]bool, len(p.order))
	var measuring sync.WaitGroup
	for _, node := range nodes {
		measuring.Add(1)
		go func() {
			defer measuring.Done()
			ready[node] = p.measure(ctx, p.prober, node, maxSamples, exchangeTimeout)
		}()
	}
	measuring.Wait()
	return ready
}

// measure reports whether a node is ready. A long round trip counts as its distance only if another one agrees
// with it. Those of a busy node vary, and guards that left it would make the next node busy.
func (p *nodePicker) measure(ctx context.Context, via *Client, node, samples int, giveUpAt time.Duration) (ready bool) {
	var trips []time.Duration
	for range samples {
		trip, ok := p.roundTrip(ctx, via, node)
		if !ok {
			break
		}
		trips = append(trips, trip)
		slices.Sort(trips)
		if p.knows(node) {
			p.distances[node] = min(p.distances[node], trip)
		} else if trip <= nearby || len(trips) > 1 && alike(trips[0], trips[1]) {
			p.distances[node] = trips[0]
		} else {
			p.distances[node] = unmeasured
		}
		if p.knows(node) && p.distances[node] <= nearby || trip > giveUpAt {
			break
		}
	}
	if trips == nil && !p.knows(node) && ctx.Err() == nil {
		p.distances[node] = unready
	}
	return trips != nil
}

// roundTrip waits as long as for a session, because giving up would waste the handshake.
func (p *nodePicker) roundTrip(ctx context.Context, via *Client, node int) (took time.Duration, ready bool) {
	ctx, cancel := context.WithTimeout(ctx, max(exchangeTimeout, p.backoff.extend(hedgeDelay)))
	defer cancel()
	sent := time.Now()
	ready, late := via.answers(ctx, p.nodes[node], "/readyz")
	// A move empties the guard's cache, which a late node has no time to fill again.
	return time.Since(sent), ready && (!late || via != p.prober)
}

// answers reports whether a node responds with anything but that it is unavailable. A proxy may hide the path.
func (c *Client) answers(ctx context.Context, node *url.URL, path string) (available, late bool) {
	a := c.try(ctx, node, &http.Request{Method: http.MethodHead, URL: &url.URL{Path: path}, Header: http.Header{}, Body: http.NoBody})
	if a.resp != nil {
		_ = a.resp.Body.Close()
	}
	return !a.next, headerOf(a.resp, a.err)[lateHeader] != nil
}

// hangUp closes the idle connections of a transport that separate has made. Each costs its node memory.
func (c *Client) hangUp() {
	switch c.transport.(type) {
	case *http.Transport, *caTransport:
		(&http.Client{Transport: c.transport}).CloseIdleConnections()
	}
}
