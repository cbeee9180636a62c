package cluster

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// leaderTerm is one term in which this node leads, from when it is ready: it has applied
// an entry of the term, and so everything of earlier terms.
type leaderTerm struct {
	term  uint64
	since time.Duration // on the boot clock

	mu sync.Mutex
	// settled is a configuration that is known to be committed. If a leader granted
	// leases by one that is not, no later leader might know of them.
	settled []raft.Server
	grants  map[string]grant // by member
	// version is that of the settings, and versionAt when this leader first saw it.
	version   uint64
	versionAt time.Duration
}

// grant is when the promises to a member expire, by this leader's clock.
type grant struct{ lease, stale time.Duration }

// leading returns the latest term in which this node was ready to lead, and whether it
// still leads in it.
func (c *Cluster) leading() (*leaderTerm, bool) {
	r := c.leaderTerm.Load()
	return r, r != nil && c.Leads() && c.raft.CurrentTerm() == r.term && !c.fsm.Failed()
}

// leadsIn reports whether this node leads in the term.
func (c *Cluster) leadsIn(term uint64) bool {
	r, ok := c.leading()
	return ok && r.term == term
}

// Freshness holds the replicated settings for answers from a node's own state.
type Freshness struct {
	Lease time.Duration // a lease's length; 0: none are granted
	// Stale is how long after a round a node may answer without a lease; 0: not at all.
	Stale time.Duration
	// Previous is how long an answer may have been allowed by earlier settings; 0 once all
	// such answers have certainly expired.
	Previous time.Duration
	Version  uint64 // grows with each change
}

// outstanding is the longest time for which a member may answer without news of a change:
// a leader that does not know what was granted waits for that long. If stale answers are
// allowed, nobody waits for them.
func (f Freshness) outstanding() time.Duration {
	if f.Stale > 0 {
		return f.Lease
	}
	return max(f.Lease, f.Previous)
}

// OutlastLeases returns how long to wait until every lease has expired, also those under
// earlier settings.
func OutlastLeases(f Freshness) time.Duration {
	lease := f.outstanding()
	return lease + Timing{}.withDefaults().margin(lease)
}

// grant records that the member is about to be promised a lease, and returns the promise.
// It promises nothing to a server that was retired, or is not in a configuration known to
// be committed.
//
// The grant must be recorded before the index that goes with it is read. Then a
// revocation that is applied in between either finds the grant, or is covered by the
// index.
func (c *Cluster) grant(r *leaderTerm, member string) (lease, stale time.Duration) {
	f := c.cfg.Registry.Freshness()
	if f.Lease <= 0 || c.cfg.Registry.Removed(member) {
		return 0, 0
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !hasServer(r.settled, member) || !hasServer(c.configuration(), member) {
		return 0, 0
	}
	now := c.cfg.Clock().Boot
	g := r.grants[member]
	g.lease = max(g.lease, now+f.Lease+c.timing.margin(f.Lease))
	if f.Stale > 0 {
		g.stale = max(g.stale, now+f.Stale+c.timing.margin(f.Stale))
	}
	r.grants[member] = g
	return f.Lease, f.Stale
}

func hasServer(servers []raft.Server, id string) bool {
	return slices.ContainsFunc(servers, func(s raft.Server) bool { return string(s.ID) == id })
}

// becomeReady makes a new leader ready. A barrier that returns in the term in which it
// was issued shows that an entry of this term, and so everything before it, was applied
// here. It also shows that the configuration read before it is committed.
func (c *Cluster) becomeReady() {
	term := c.raft.CurrentTerm()
	if now := c.leaderTerm.Load(); c.raft.State() != raft.Leader || now != nil && now.term == term {
		return
	}
	servers := c.configuration()
	if err := await(c.ctx, c.raft.Barrier(c.timing.Attempt)); err != nil {
		c.stuck(term, err)
		return // this node no longer leads, or tries again at the next tick
	}
	if c.raft.State() == raft.Leader && c.raft.CurrentTerm() == term {
		c.expectVoters(servers)
		c.leaderTerm.Store(&leaderTerm{term: term, since: c.cfg.Clock().Boot, settled: servers, grants: map[string]grant{}})
		c.leadership.notify()
		c.log.Info("this node leads the cluster", "term", term)
	}
}

// settle records a configuration once it is known to be committed, and settings once
// every lease under the earlier ones has expired.
func (c *Cluster) settle() {
	r, ok := c.leading()
	if !ok {
		return
	}
	if servers := c.configuration(); !slices.Equal(servers, r.settledServers()) {
		if await(c.ctx, c.raft.Barrier(c.timing.Attempt)) != nil {
			return
		}
		if now, ok := c.leading(); ok && now == r {
			r.settleServers(servers)
		}
	}
	if f := c.cfg.Registry.Freshness(); f.Previous > 0 && r.previousExpired(f, c.cfg.Clock().Boot, c.timing.margin) {
		if err := c.cfg.Registry.Settle(c.ctx, f.Version); err != nil {
			c.log.Debug("the settings could not be settled; trying again", "error", err)
		}
	}
}

func (r *leaderTerm) settledServers() []raft.Server {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.settled
}

func (r *leaderTerm) settleServers(servers []raft.Server) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.settled = servers
}

// previousExpired reports whether everything that earlier settings allowed has expired
// since this leader first saw the present ones.
func (r *leaderTerm) previousExpired(f Freshness, now time.Duration, margin func(time.Duration) time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.version != f.Version {
		r.version, r.versionAt = f.Version, now
	}
	return now > r.versionAt+f.Previous+margin(f.Previous)
}
