package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"jeton/cluster/peer"
)

// lease is a leader's permission to answer from this node's state for a while.
type lease struct {
	asked time.Duration // on the boot clock, like the other times
	until time.Duration
	stale time.Duration // until when stale answers are allowed; 0: they are not
	epoch uint64        // of the state that it is for
	skew  time.Duration // of the clocks when it was asked for
}

// leases holds the one lease of this node, and decides whether this node may answer from
// its own state. A lease counts from before the leader was asked for it. It ends early when
// a clock jumps, an older state is restored or this node is removed.
type leases struct {
	cfg    *Config
	timing Timing
	clock  func() Reading  // for permit: cfg.Clock, or a cheaper one that is never behind it
	ctx    context.Context // ends when closing

	current atomic.Pointer[lease] // nil: none
	offered chan promise          // for run; has room for one
	// owed is the index that goes with the latest lease that was promised. Until the
	// machine holds it, no other lease is requested: every revocation would have to wait
	// for a node that cannot use its lease.
	owed atomic.Uint64

	mu sync.Mutex
	// generation grows when the lease is dropped, so that a lease that was requested
	// before that is not installed.
	generation uint64
	retired    bool // this node was removed, and may hold no lease

	anomalies, taken atomic.Uint64 // see Stats
}

// Permit returns what this node may do at this moment. Callers must get it before they
// look at the state: a lease that is valid now proves nothing about a state seen earlier.
func (c *Cluster) Permit() peer.ReadPermit { return c.leases.permit() }

func (ls *leases) permit() peer.ReadPermit {
	l := ls.current.Load()
	if l == nil {
		return peer.ReadPermit{}
	}
	now := ls.clock()
	if l.jumped(now) {
		now = ls.cfg.Clock() // this goroutine may have been held up between the two clocks
	}
	if l.jumped(now) {
		ls.distrustClock(l, now.skew()-l.skew)
		return peer.ReadPermit{}
	}
	p := peer.ReadPermit{Epoch: l.epoch, Lease: now.Boot < l.until, Stale: now.Boot < l.stale, Confirmed: true, Age: now.Boot - l.asked}
	ls.cfg.Pause(PauseLeaseLookup)
	return p
}

// jumped reports whether one of the clocks has jumped since the lease was requested.
func (l *lease) jumped(now Reading) bool {
	jump := now.skew() - l.skew
	return jump > maxSkew || jump < -maxSkew
}

func (ls *leases) distrustClock(l *lease, jump time.Duration) {
	if ls.drop(l) {
		ls.anomalies.Add(1)
		ls.cfg.Logger.Warn("a clock of this machine jumped, so this node asks the leader before it answers again: was the machine suspended, or its time set?", "by", jump)
	}
}

// drop ends the lease, if it is still the current one.
func (ls *leases) drop(l *lease) bool {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if ls.current.Load() != l {
		return false
	}
	ls.generation++
	ls.current.Store(nil)
	return true
}

// retire drops the lease and refuses all later ones, also those of guards.
func (ls *leases) retire() {
	ls.cfg.Guards.Dismiss()
	ls.mu.Lock()
	defer ls.mu.Unlock()
	ls.retired = true
	ls.current.Store(nil)
}

// dropIfRetired must run before each confirmation, also of this node to itself.
func (ls *leases) dropIfRetired() {
	if ls.cfg.Registry.Removed(ls.cfg.Self.ID) {
		ls.retire()
	}
}

// left returns how much longer this node may answer from its own state.
func (ls *leases) left() time.Duration {
	left, epoch := ls.remaining()
	if _, now := ls.cfg.Machine.Position(); now != epoch {
		return 0
	}
	return left
}

// remaining returns how much longer this node may answer from states of an epoch.
func (ls *leases) remaining() (left time.Duration, epoch uint64) {
	l := ls.current.Load()
	if now := ls.cfg.Clock(); l != nil && !l.jumped(now) && ls.cfg.Registry.Freshness().Lease > 0 {
		return max(0, l.until-now.Boot), l.epoch
	}
	return 0, 0
}

// request is what this node knew when it asked for a lease.
type request struct {
	at         Reading
	epoch      uint64
	generation uint64
	wanted     bool // whether a lease is asked for
}

// request must be called before the leader is asked, because the lease begins at that
// time.
func (ls *leases) request() request {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	index, epoch := ls.cfg.Machine.Position()
	return request{at: steady(ls.cfg.Clock), epoch: epoch, generation: ls.generation, wanted: index >= ls.owed.Load()}
}

// promise is a leader's answer to a request: a lease of that length, once this node's
// machine holds the index.
type promise struct {
	request
	answer readAnswer
}

// offer passes the promise to run, or drops it if run is busy.
func (ls *leases) offer(p promise) {
	if p.answer.Lease <= 0 {
		return
	}
	ls.owed.Store(p.answer.Index)
	select {
	case ls.offered <- p:
	default:
	}
}

// run installs the leases that are offered, one after the other.
func (ls *leases) run() {
	for {
		select {
		case p := <-ls.offered:
			ls.accept(p)
		case <-ls.ctx.Done():
			return
		}
	}
}

// accept installs a lease if the machine holds its index in the epoch in which it was
// requested. Index and epoch must come from one call: between two calls an older state
// could be restored.
func (ls *leases) accept(p promise) {
	l := ls.leaseOf(p)
	ctx, cancel := context.WithTimeout(ls.ctx, p.answer.Lease)
	defer cancel()
	if ls.cfg.Machine.Wait(ctx, p.answer.Index) != nil {
		return
	}
	index, epoch := ls.cfg.Machine.Position()
	if index < p.answer.Index || epoch != p.epoch || ls.cfg.Registry.Removed(ls.cfg.Self.ID) {
		return
	}
	if ls.install(l, p.generation) {
		ls.taken.Add(1)
	}
}

func (ls *leases) leaseOf(p promise) *lease {
	l := &lease{asked: p.at.Boot, epoch: p.epoch, skew: p.at.skew(), until: p.at.Boot + p.answer.Lease - ls.timing.margin(p.answer.Lease)}
	if p.answer.Stale > 0 {
		l.stale = p.at.Boot + p.answer.Stale - ls.timing.margin(p.answer.Stale)
	}
	return l
}

// install keeps the later of two leases. One of another epoch is useless.
func (ls *leases) install(l *lease, generation uint64) bool {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	now := ls.current.Load()
	later := now == nil || now.epoch != l.epoch || now.until < l.until
	if ls.retired || ls.generation != generation || !later {
		return false
	}
	ls.current.Store(l)
	return true
}

// renewals is about how many times a lease is renewed within its length.
const renewals = 5

// keepLease renews this node's lease early enough, even without requests: an election
// must fit into the rest of the lease.
func (c *Cluster) keepLease() {
	for c.ctx.Err() == nil {
		every := c.timing.Tick
		if length := c.cfg.Registry.Freshness().Lease; length > 0 {
			every = max(every, length/renewals)
			ctx, cancel := context.WithTimeout(c.ctx, every)
			_, _ = c.catchUps.join(ctx) // a round renews it; if it fails, the next one will
			cancel()
		}
		c.sleepAbout(every)
	}
}
