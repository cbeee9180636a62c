// Package overload measures how late a node is, and decides which work a late node does first.
//
// A saturated Go server has its queue in the sockets and in the scheduler, where Raft's messages wait behind every
// request, and no handler can see the queue. So a late node parks new work at a Gate, and admits the work in rounds
// of a few milliseconds. A round ends when the scheduler has run that work and has polled the sockets. Whatever does
// not pass the Gate, such as Raft, therefore waits for about one round.
//
// Most of a check's cost is HTTP and TLS, which a refusal needs too. Refusing at once would leave no time to serve
// anybody. A parked request costs no CPU time, and keeps its client from sending the next request on that
// connection.
package overload

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// Class is a kind of work with its own share of each round.
type Class int

// The classes, in the order in which a round admits them.
const (
	Urgent     Class = iota // renewals and revocations, if a credential or a session proves them
	Probe                   // health checks and metrics
	NewSession              // of an authenticated guard
	Check
	Other
	Handshake
	NumClasses
)

// ProbeTimeout is how long a health probe must wait for a node. A late node can queue the probe for most of that time.
const ProbeTimeout = 3 * time.Second

var classes = [NumClasses]struct {
	name     string
	perCore  int           // how many a round admits
	patience time.Duration // work that has waited for longer is shed
}{
	Urgent:     {"urgent", 256, 2 * time.Second}, // a guard waits for 3 s
	Probe:      {"probe", 4, 2 * time.Second},
	NewSession: {"session", 8, time.Second},
	Check:      {"check", 128, 100 * time.Millisecond},
	Other:      {"other", 32, time.Second},
	Handshake:  {"handshake", 1, 2 * time.Second}, // costs as much as many checks
}

func (c Class) String() string { return classes[c].name }

func (c Class) share() int { return classes[c].perCore * runtime.GOMAXPROCS(0) }

// Party is who shares a class equally with the other parties. It has a proven Team, or else a Source address.
type Party struct{ Team, Source string }

const (
	// idleInterval is the time between the rounds of a node that is not late. It is just over the usual period of a
	// CPU quota, so that the rounds do not always fall into the part of the period in which the node may run.
	idleInterval = 110 * time.Millisecond
	lateInterval = 10 * time.Millisecond
)

// Gate admits all work at once until the node is late.
type Gate struct {
	// OnShed is called for the work that is shed while its client still waits. It may be set before Run.
	OnShed func(Class, Party)

	start   time.Time
	meter   meter
	arrived chan struct{} // starts a round early
	shed    [NumClasses]atomic.Uint64

	mu      sync.Mutex
	running bool
	queues  [NumClasses]fairQueue
}

// waiter is work that is parked at the Gate.
type waiter struct {
	since    time.Duration
	gone     func() bool // reports whether the client has disconnected
	admitted chan bool
}

// New returns a Gate, which measures and parks nothing until Run is called.
func New() *Gate {
	g := &Gate{OnShed: func(Class, Party) {}, start: time.Now(), arrived: make(chan struct{}, 1)}
	g.meter.due.Store(never)
	return g
}

func (g *Gate) now() time.Duration { return time.Since(g.start) }

// IsLate reports whether work must call Wait. It is cheap enough for every request.
func (g *Gate) IsLate() bool { return g.meter.isLate(g.now()) }

// Lateness includes a delay that has not ended yet.
func (g *Gate) Lateness() Lateness { return g.meter.read(g.now()) }

// Shed returns how much work of each class the Gate has refused.
func (g *Gate) Shed() (counts [NumClasses]uint64) {
	for class := range counts {
		counts[class] = g.shed[class].Load()
	}
	return counts
}

// Wait parks the caller until its turn. It returns false if the work must be shed, because it has waited for too
// long or ctx has ended.
func (g *Gate) Wait(ctx context.Context, class Class, party Party) (admitted bool) {
	return g.WaitUnless(func() bool { return ctx.Err() != nil }, class, party)
}

// WaitUnless is like Wait, but calls gone to learn whether the client has disconnected. gone must not block.
func (g *Gate) WaitUnless(gone func() bool, class Class, party Party) (admitted bool) {
	w := waiter{g.now(), gone, make(chan bool, 1)}
	g.mu.Lock()
	if !g.running {
		g.mu.Unlock()
		return true
	}
	g.queues[class].push(party, w)
	g.mu.Unlock()
	select {
	case g.arrived <- struct{}{}:
	default:
	}
	if <-w.admitted {
		return true
	}
	if g.shed[class].Add(1); !gone() {
		g.OnShed(class, party)
	}
	return false
}

// floodHandshakes is how many handshakes stay parked for a source that floods the node. They are few enough to get
// their turns before their clients give up.
const floodHandshakes = 16

// ShedsConnection reports whether a new connection must be closed unread, because its source opens more connections
// than the node can serve. Parking a handshake only to shed it costs several times as much.
func (g *Gate) ShedsConnection(source string) bool {
	party := Party{Source: source}
	if !g.noteFlood(party) {
		return false
	}
	g.shed[Handshake].Add(1)
	g.OnShed(Handshake, party)
	return true
}

// noteFlood reports whether a party's handshakes overflow their queue, and if so prolongs the overflow.
func (g *Gate) noteFlood(party Party) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	now, queue := g.now(), &g.queues[Handshake]
	if l := queue.lines[party]; now >= queue.overflowsUntil || l == nil || len(l.waiters) < floodHandshakes {
		return false
	}
	queue.overflowsUntil = now + longestBurst
	return true
}

// Run runs rounds until ctx ends and nothing is parked. yield must wait for the work that is ready to run. The time
// that it takes is the node's lateness, so an idle node runs empty rounds.
func (g *Gate) Run(ctx context.Context, yield func()) {
	defer g.meter.due.Store(never)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for due := g.now(); ; {
		g.meter.due.Store(int64(due))
		stopping := ctx.Err() != nil
		parked := g.round(stopping)
		if stopping && !parked {
			return
		}
		yield()
		late := g.IsLate() // notes the delay of this round
		if due = g.now(); parked {
			continue
		}
		interval := idleInterval
		if late {
			interval = lateInterval
		}
		due += interval
		g.meter.due.Store(int64(due))
		timer.Reset(interval)
		select {
		case <-timer.C:
		case <-g.arrived:
		case <-ctx.Done():
		}
		due = min(due, g.now())
	}
}

// round admits the share of each class, and sheds what then has waited for too long. So a pause alone sheds nothing
// at a node with little work. It reports whether work is still parked.
func (g *Gate) round(stopping bool) (parked bool) {
	now := g.now()
	g.mu.Lock()
	defer g.mu.Unlock()
	g.running = !stopping
	for class := range NumClasses {
		queue, oldest := &g.queues[class], now
		if queue.empty() {
			continue
		}
		for share := class.share(); share > 0 && !queue.empty(); {
			w := queue.pop()
			if w.gone() {
				queue.noteAbandoned(w, now)
				w.admitted <- false
			} else {
				w.admitted <- true
				share--
			}
			oldest = min(oldest, w.since)
		}
		for _, w := range queue.popOverdue(now, classes[class].patience) {
			w.admitted <- false
			oldest = min(oldest, w.since)
		}
		g.meter.note(oldest, now, false) // no stall, or a team could excuse its guards by causing a backlog
		parked = parked || !queue.empty()
	}
	return parked
}
