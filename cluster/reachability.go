package cluster

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"jeton/client/sleep"
	"jeton/cluster/peer"
)

// A member that hears from its leader and cannot call it can neither write nor renew its
// lease. Raft tests only the connections that the leader opens. So the members test
// theirs, and report the result when the leader asks for their status.
//
// A member that the leader cannot call hears from no leader, and announces itself to all
// the others. From that the leader knows that the member runs, and tells the member and
// the others.

// Bounds, in heartbeats.
const (
	// uncallableAfter is how long the calls to a leader must have failed before that
	// counts: more than one call. The same holds for a member that announces itself to a
	// leader.
	uncallableAfter = 2
	// refusedFor is how long after its last leader a node refuses to vote for a candidate
	// that it cannot call. After that, such a leader is better than none.
	refusedFor = 10
)

// reachability tests whether this node can call its leader, and refuses its vote to
// candidates that it cannot call. It also records who has announced itself to this node.
type reachability struct {
	c          *Cluster
	mu         sync.Mutex
	uncallable spans       // members that this node could not call the last time
	announced  spans       // members that have announced themselves to this node
	reached    string      // see takeReached
	calling    atomic.Bool // a candidate that was refused
}

// spans holds, by member id, for how long something has kept happening.
type spans map[string]span

// span is on the boot clock.
type span struct{ since, until time.Duration }

// recent reports whether it still counts. Only leaders are called regularly, so an old
// failure means nothing.
func (s span) recent(now time.Duration) bool { return now-s.until <= 2*askLimit }

// add records that it happened to the member between from and now.
func (s *spans) add(id string, from, now time.Duration) {
	was, ok := (*s)[id]
	if !ok || !was.recent(from) {
		was.since = from
	}
	if *s == nil {
		*s = spans{}
	}
	(*s)[id] = span{was.since, now}
}

// lasts returns for how long it has happened to the member, or 0 if not recently.
func (s spans) lasts(id string, now time.Duration) time.Duration {
	was, ok := s[id]
	if !ok || !was.recent(now) {
		return 0
	}
	return was.until - was.since
}

// callLeader tests whether this node can call its leader, unless a round has just shown it.
func (r *reachability) callLeader() {
	leader := r.c.leaderID()
	if leader != "" && leader != r.c.cfg.Self.ID && (r.takeReached() == leader || r.call(leader)) {
		r.callAgain()
		r.c.sleepAbout(r.c.timing.Heartbeat)
	}
}

// noteReached records that the leader has answered a round.
func (r *reachability) noteReached(leader string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reached = leader
	delete(r.uncallable, leader)
}

// takeReached returns the leader that has answered a round since the last call, or "".
func (r *reachability) takeReached() (leader string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	leader, r.reached = r.reached, ""
	return leader
}

// callAgain calls the members that this node could not call: a leader that was restarted
// must not lose time in its next election.
func (r *reachability) callAgain() {
	r.mu.Lock()
	maps.DeleteFunc(r.uncallable, func(id string, _ span) bool { return !r.c.inCluster(id) })
	ids := slices.Collect(maps.Keys(r.uncallable))
	r.mu.Unlock()
	for _, id := range ids {
		r.call(id)
	}
}

// call calls the member, and records and reports whether it answered.
func (r *reachability) call(id string) bool {
	began := r.c.cfg.Clock().Boot
	_, err := r.c.statusOf(r.c.ctx, id)
	now := r.c.cfg.Clock().Boot
	r.mu.Lock()
	defer r.mu.Unlock()
	if !peer.Unanswered(err) {
		delete(r.uncallable, id)
		return true
	}
	r.uncallable.add(id, began, now)
	return false
}

// leaderUncallable returns for how long this node's calls to its leader have failed.
func (r *reachability) leaderUncallable() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.uncallable.lasts(r.c.leaderID(), r.c.cfg.Clock().Boot)
}

// noteAnnounced records that the member has announced itself to this node.
func (r *reachability) noteAnnounced(id string) {
	now := r.c.cfg.Clock().Boot
	r.mu.Lock()
	defer r.mu.Unlock()
	r.announced.add(id, now, now)
}

// isUncallable reports whether the member keeps announcing itself to this leader, which
// cannot call it.
func (s *survey) isUncallable(id string) bool {
	unanswered, _ := s.unanswered(id)
	r := s.c.reachability
	r.mu.Lock()
	defer r.mu.Unlock()
	return unanswered > peer.SilentAfter && r.announced.lasts(id, s.c.cfg.Clock().Boot) >= uncallableAfter*s.c.timing.Heartbeat
}

// refusesVote reports whether this node refuses to vote for the candidate because it
// cannot call it. It calls the candidate again, so one that can be called by now is
// refused only once.
func (r *reachability) refusesVote(candidate string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, ok := r.uncallable[candidate]; !ok || time.Since(r.c.raft.LastContact()) > refusedFor*r.c.timing.Heartbeat {
		return false
	}
	r.c.once(&r.calling, func() { r.call(candidate) })
	return true
}

// canCall reports whether the member can call this leader, by its own account.
func (s *survey) canCall(r reported) bool {
	return time.Duration(r.Uncallable)*time.Millisecond < uncallableAfter*s.c.timing.Heartbeat
}

// successor returns the voter to which this leader must hand over because most voters
// answer it and cannot call it, or "". It is the most up-to-date of those voters: the
// others may be behind the same firewall as this leader.
func (s *survey) successor() (best string) {
	voters, cannot, most := 0, 0, uint64(0)
	for _, server := range s.c.configuration() {
		if server.Suffrage != raft.Voter {
			continue
		}
		voters++
		id := string(server.ID)
		if r, ok := s.latest(id); ok && !s.canCall(r) && s.watch()-r.at <= peer.SilentAfter {
			cannot++
			if s.c.meantToVote(id) && (best == "" || r.Index > most) {
				best, most = id, r.Index
			}
		}
	}
	if 2*cannot <= voters {
		return ""
	}
	return best
}

// yield hands leadership over if most of the voters cannot call this leader.
func (p *pilot) yield() {
	next := p.survey.successor()
	if next == "" || !p.yielding.CompareAndSwap(false, true) {
		return
	}
	p.cleanups.Go(func() {
		defer p.yielding.Store(false)
		p.c.log.Warn("most voters hear this leader and cannot call it, so it hands leadership over: check that other nodes can connect to this address, which transport.publish_host and transport.port set",
			"address", p.c.Self().TransportAddress)
		if err := p.c.transfer(p.ctx, next); err != nil && p.ctx.Err() == nil {
			p.c.log.Warn("leadership could not be handed over; trying again", "error", err)
			sleep.For(p.ctx, p.c.timing.Heartbeat)
		}
	})
}
