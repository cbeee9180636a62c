package client

import (
	"context"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"
)

const (
	// nearby is a round trip that is too short to matter. It covers the zones of one region.
	nearby = 5 * time.Millisecond
	// unmeasured is the distance of a node that has never been ready.
	unmeasured = time.Hour
	// A survey sends each node at most maxSamples requests, and ends after surveyTimeout.
	maxSamples    = 8
	surveyTimeout = time.Second
	// The time between two surveys doubles from firstSurvey to lastSurvey.
	firstSurvey = 2 * time.Second
	lastSurvey  = 5 * time.Minute
)

// compass says at which node a Guard should have its session. Each Guard draws its own order of the nodes, and
// follows it among those that are equally near. So guards spread without knowing of each other, and a node that
// returns gets its own guards back. Only one goroutine uses a compass at a time.
type compass struct {
	lender   *Client // its connection to the chosen node will serve the session
	surveyor *Client // its connections are closed after each survey
	lots     []int   // the nodes in a random order
	// distances has the shortest round trip to each node. A handshake or a busy machine can only make a round
	// trip longer, so each survey brings these closer to the truth.
	distances []time.Duration
	interval  time.Duration // until the next survey
	lost      bool          // all nodes have failed since one last renewed a session
	backoff   backoff
}

func newCompass(lender *Client) *compass {
	return &compass{
		lender:    lender,
		surveyor:  &Client{nodes: lender.nodes, transport: separate(lender.transport)},
		lots:      rand.Perm(len(lender.nodes)),
		distances: slices.Repeat([]time.Duration{unmeasured}, len(lender.nodes)),
		interval:  firstSurvey,
	}
}

// ranking returns the nodes, the best first.
func (c *compass) ranking() (nodes []int) {
	for rest := slices.Clone(c.lots); len(rest) > 0; {
		nearest := unmeasured
		for _, node := range rest {
			nearest = min(nearest, c.distances[node])
		}
		i := slices.IndexFunc(rest, func(node int) bool { return c.distances[node] <= nearest+nearest/4+nearby })
		nodes = append(nodes, rest[i])
		rest = slices.Delete(rest, i, i+1)
	}
	return nodes
}

// choose returns the best node that has not failed yet. There must be one.
func (c *compass) choose(ctx context.Context, failed []int) int {
	if len(c.lots) == 1 {
		return 0
	}
	if len(failed) == 0 && slices.Min(c.distances) == unmeasured {
		c.survey(ctx, c.lots)
	}
	nodes := slices.DeleteFunc(c.ranking(), func(node int) bool { return slices.Contains(failed, node) })
	// Nodes that return from an outage are slow, and a guard that passed them over would add to their work.
	for !c.lost && len(nodes) > 1 && !c.responds(ctx, nodes[0]) {
		nodes = nodes[1:]
	}
	return nodes[0]
}

// responds finds out that a node hangs much sooner than a request for a session, which may take a commit.
func (c *compass) responds(ctx context.Context, node int) bool {
	const roundTrips = 3 // of a request on a new connection
	ctx, cancel := context.WithTimeout(ctx, c.backoff.extend(hedgeDelay+min(roundTrips*c.distances[node], hedgeDelay)))
	defer cancel()
	return c.lender.answers(ctx, node, "/livez")
}

// awaitBetter returns true when a better node than the current one is ready. It returns false when ctx ends,
// or no node can be better.
func (c *compass) awaitBetter(ctx context.Context, current int) bool {
	for {
		rivals := c.lots
		if c.distances[current] <= nearby {
			rivals = c.lots[:slices.Index(c.lots, current)]
		}
		if len(c.lots) == 1 || len(rivals) == 0 || !sleep(ctx, c.backoff.extend(c.interval/2)+rand.N(c.backoff.extend(c.interval))) {
			return false
		}
		c.interval = min(2*c.interval, lastSurvey)
		ready, ranking := c.survey(ctx, rivals), c.ranking()
		if slices.ContainsFunc(ranking[:slices.Index(ranking, current)], func(node int) bool { return ready[node] }) {
			return true
		}
	}
}

// survey measures the distances of some nodes, and reports for each node whether it was found ready.
func (c *compass) survey(ctx context.Context, nodes []int) (ready []bool) {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	defer c.surveyor.hangUp()
	ready = make([]bool, len(c.lots))
	var measuring sync.WaitGroup
	for _, node := range nodes {
		measuring.Add(1)
		go func() {
			defer measuring.Done()
			ready[node] = c.measure(ctx, node)
		}()
	}
	measuring.Wait()
	return ready
}

func (c *compass) measure(ctx context.Context, node int) (ready bool) {
	for range maxSamples {
		sent := time.Now()
		if !c.surveyor.answers(ctx, node, "/readyz") {
			break
		}
		ready, c.distances[node] = true, min(c.distances[node], time.Since(sent))
		if c.distances[node] <= nearby {
			break
		}
	}
	return ready
}

// answers reports whether a node responds with anything but that it is unavailable. A proxy may hide the path.
func (c *Client) answers(ctx context.Context, node int, path string) bool {
	a := c.try(ctx, node, &http.Request{Method: http.MethodHead, URL: &url.URL{Path: path}, Header: http.Header{}, Body: http.NoBody})
	if a.resp != nil {
		_ = a.resp.Body.Close()
	}
	return !a.next
}

// hangUp closes the idle connections of a transport that separate has made. Each costs its node memory.
func (c *Client) hangUp() {
	switch c.transport.(type) {
	case *http.Transport, *caTransport:
		(&http.Client{Transport: c.transport}).CloseIdleConnections()
	}
}
