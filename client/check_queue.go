package client

import (
	linked "container/list"
	"errors"
	"hash/maphash"
	"net/http"
	"net/netip"
	"sync"
	"time"
)

const (
	// A queue lets minChecks run at a time, and up to maxChecks while the nodes keep up. Each check needs a
	// connection, and a Client keeps enough idle connections for both queues.
	minChecks, maxChecks = 4, 128
	// maxWaiting bounds the requests in a queue. One source gets at most half of the places that are free.
	maxWaiting = 20_000
	// staleAfter is how long the first request of a source may wait before its newest request goes first. In order
	// of arrival, an overloaded queue would start each check just before its caller gives up, which
	// can be after fallbackDelay.
	staleAfter = 400 * time.Millisecond
	// maxKnown bounds the credentials that have their own queue.
	maxKnown = 10_000
)

var errQueueFull = errors.New("jeton: too many requests from this address are waiting for a node")

// checkQueues bound what a [Guard] or [Client.Protect] asks of the nodes, whatever its callers do. Credentials
// that have passed before have their own queue, so guesses cannot delay them. The zero value is ready for use.
type checkQueues struct {
	known, unknown checkQueue

	mu     sync.Mutex
	passed map[uint64]struct{} // digests of credentials; they only choose a queue, and admit nobody
}

// join gives a request its turn, which may not have come yet. The caller must release the turn.
func (q *checkQueues) join(r *http.Request, credential []string) (*turn, error) {
	t := &turn{queue: &q.unknown, source: sourceOf(r.RemoteAddr), holders: 1}
	if len(credential) == 1 {
		t.credential = maphash.String(secretSeed, credential[0])
	}
	q.mu.Lock()
	if _, known := q.passed[t.credential]; known {
		t.queue = &q.known
	}
	q.mu.Unlock()
	return t, t.queue.join(t)
}

// note records whether a node has named the caller of a turn's request.
func (q *checkQueues) note(t *turn, passed bool) {
	if t.credential == 0 || passed == (t.queue == &q.known) {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if !passed {
		delete(q.passed, t.credential)
		return
	}
	for other := range q.passed {
		if len(q.passed) < maxKnown {
			break
		}
		delete(q.passed, other)
	}
	if q.passed == nil {
		q.passed = map[uint64]struct{}{}
	}
	q.passed[t.credential] = struct{}{}
}

// sourceOf returns a caller's IPv4 address, or its IPv6 network, because one machine can use a whole /64.
func sourceOf(remoteAddr string) netip.Addr {
	hostPort, err := netip.ParseAddrPort(remoteAddr)
	address := hostPort.Addr()
	if err != nil { // a middleware may have set the address that a load balancer states
		address, _ = netip.ParseAddr(remoteAddr)
	}
	if address = address.Unmap(); address.Is6() {
		return netip.PrefixFrom(address, 64).Masked().Addr()
	}
	return address
}

// A checkQueue limits the checks in progress, and serves the sources of the waiting requests in rotation.
type checkQueue struct {
	mu       sync.Mutex
	running  int
	extra    int       // how far the limit is above minChecks
	adjusted time.Time // when the limit last changed
	waiting  int
	lines    map[netip.Addr]*line
	rotation linked.List // of *line; the first is served next
}

// A line has the waiting turns of one source, the oldest first.
type line struct {
	turns linked.List
	place *linked.Element // in the rotation
}

// A turn is one request's right to ask a node.
type turn struct {
	queue      *checkQueue
	source     netip.Addr
	credential uint64
	// come is closed when the request may ask. It is nil if the request did not have to wait.
	come chan struct{}

	// The queue's lock guards these.
	joined  time.Time
	place   *linked.Element // in its line; nil once the turn has come
	holders int             // the request, and its checks in progress
	vacated bool
}

func (q *checkQueue) join(t *turn) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.running < minChecks+q.extra {
		q.running++
		return nil
	}
	l := q.lines[t.source]
	switch {
	case q.waiting >= maxWaiting, l != nil && l.turns.Len() >= maxWaiting-q.waiting:
		return errQueueFull
	case l == nil:
		if l = new(line); q.lines == nil {
			q.lines = map[netip.Addr]*line{}
		}
		q.lines[t.source], l.place = l, q.rotation.PushBack(l)
	}
	q.waiting++
	t.come, t.joined, t.place = make(chan struct{}), time.Now(), l.turns.PushBack(t)
	return nil
}

// hold keeps the turn for a check, which may outlast its request.
func (t *turn) hold() {
	t.queue.mu.Lock()
	defer t.queue.mu.Unlock()
	t.holders++
}

// release ends the turn, or its wait, once it has no other holder.
func (t *turn) release() {
	q := t.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	switch t.holders--; {
	case t.holders > 0:
	case t.place != nil:
		q.remove(t)
	default:
		q.vacate(t)
	}
}

// vacate lets the next request ask, although this turn's check has not ended.
func (t *turn) vacate() {
	t.queue.mu.Lock()
	defer t.queue.mu.Unlock()
	t.queue.vacate(t)
}

func (q *checkQueue) vacate(t *turn) {
	if !t.vacated {
		t.vacated = true
		q.running--
		q.dispatch()
	}
}

// adjust applies the result of the turn's check to the limit, at most once in each round trip. A further check needs
// a handshake, which costs a node as much as many checks. So the limit rises slowly, and only while requests wait.
func (t *turn) adjust(congested bool, sent time.Time) {
	q := t.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	switch limit := minChecks + q.extra; {
	case t.vacated || sent.Before(q.adjusted):
	case congested:
		q.extra, q.adjusted = max(0, limit/2-minChecks), time.Now()
	case q.waiting > 0:
		q.extra, q.adjusted = min(limit+limit/4, maxChecks)-minChecks, time.Now()
		q.dispatch()
	}
}

func (q *checkQueue) dispatch() {
	for q.waiting > 0 && q.running < minChecks+q.extra {
		l := q.rotation.Front().Value.(*line)
		q.rotation.MoveToBack(l.place)
		t := l.turns.Front().Value.(*turn)
		if time.Since(t.joined) > staleAfter {
			t = l.turns.Back().Value.(*turn)
		}
		q.remove(t)
		q.running++
		close(t.come)
	}
}

func (q *checkQueue) remove(t *turn) {
	l := q.lines[t.source]
	l.turns.Remove(t.place)
	q.waiting--
	if t.place = nil; l.turns.Len() == 0 {
		q.rotation.Remove(l.place)
		delete(q.lines, t.source)
	}
}
