package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"jeton/client/sleep"
	"jeton/cluster/peer"
	"jeton/cluster/slowness"
)

// Raft keeps a leader for as long as its heartbeats arrive. So a leader steps down by itself if its disk is slow, if
// its entries do not arrive, or if it has no file descriptors. Late responses and lag move no leader, because a
// team's load can cause them.

const (
	// withheldFor is for how many heartbeats a node sends no entries and does not campaign after it has stepped down.
	withheldFor = 5
	// stepDownEvery bounds the harm of a wrong judgement, and of a fault that every leader has.
	stepDownEvery = 10 * time.Minute
)

// stepDown makes this node give up its leadership.
type stepDown struct {
	c      *Cluster
	latest atomic.Pointer[stepDownAttempt] // nil before the first
	count  atomic.Uint64
}

// stepDownAttempt records which term this node gave up, and when.
type stepDownAttempt struct {
	term     uint64
	began    time.Time
	withheld time.Time // zero during the transfer
}

// statuses has the responses of the other voters, by id.
type statuses map[string]Status

// pollVoters returns the other voters that respond and could lead.
func (c *Cluster) pollVoters(ctx context.Context) statuses {
	return askEach(slices.Values(c.otherVoters()), func(id string) (Status, bool) {
		s, err := c.statusOf(ctx, id)
		return s, err == nil && c.meantToVote(id) && s.DiskStalled == 0 && !s.Closing
	})
}

// best returns the most up-to-date voter, or "" if there is none. It avoids voters with a finding.
func (c *Cluster) best(voters statuses) string {
	ids, slow := slices.Sorted(maps.Keys(voters)), c.slowMembers()
	if len(ids) == 0 {
		return ""
	}
	return slices.MaxFunc(ids, func(a, b string) int {
		return cmp.Or(slow[a].Severity.Compare(slow[b].Severity), cmp.Compare(voters[a].Index, voters[b].Index))
	})
}

// checkMachine steps down if this leader lacks file descriptors, or has a far slower disk than the other voters.
func (s *stepDown) checkMachine() {
	c := s.c
	term, disk, noFiles := c.raft.CurrentTerm(), c.disk.speed(), c.faults.lacksDescriptors()
	if !disk.Slow() && !noFiles || !s.allowed(term) {
		return
	}
	reason := "its disk takes " + disk.Best.Round(time.Millisecond).String() + " for a write, far longer than the other voters' disks"
	suffices := disk.FarSlowerThan
	if noFiles {
		reason, suffices = "it has run out of file descriptors", func(other slowness.Disk) bool { return !other.FarSlowerThan(disk) }
	}
	successors := c.pollVoters(c.ctx)
	maps.DeleteFunc(successors, func(_ string, v Status) bool { return v.Fault.Exists() || !suffices(v.Disk) })
	// A transfer waits for the writes in progress, and so can take longer than an election.
	s.try(term, reason, successors, disk.Best <= c.timing.Heartbeat)
	sleep.For(c.ctx, c.timing.Heartbeat/2)
}

// allowed reports whether this node leads in the term, and may step down.
func (s *stepDown) allowed(term uint64) bool {
	c, before := s.c, s.latest.Load()
	if !c.Leads() || c.raft.CurrentTerm() != term || !c.autopilot().ReplaceSlowLeader || s.underWay() {
		return false
	}
	// A node whose entries do not arrive has the longest log, and can win again. It then never becomes ready, and all
	// leases would expire. So the limit does not hold for such a leader.
	neverReady := !c.leadsIn(term) && c.faults.stalled()
	return before == nil || time.Since(before.began) >= stepDownEvery || neverReady
}

// canElect reports whether the candidate reaches enough of the successors for a majority without this node.
// Otherwise, only this node could win the election.
func (s *stepDown) canElect(candidate string, successors statuses) bool {
	c, peers := s.c, len(s.c.otherVoters())
	if !slowness.Majority(len(successors), peers) {
		return false
	}
	ctx, cancel := context.WithTimeout(c.ctx, 2*askLimit)
	defer cancel()
	var reached int
	body, _ := json.Marshal(slices.Sorted(maps.Keys(successors))) // strings cannot fail
	return c.wire.call(ctx, candidate, rpcReaches, body, &reached) == nil && slowness.Majority(reached, peers)
}

// reaches responds to canElect with the number of the listed voters that respond to this node, including itself.
func (s *stepDown) reaches(ctx context.Context, _ string, body []byte) (any, error) {
	ids, err := peer.Decode[[]string](body)
	voters := slices.DeleteFunc(s.c.otherVoters(), func(id string) bool { return !slices.Contains(ids, id) })
	return 1 + s.c.answering(ctx, voters), err
}

// try steps down if the successors can elect a leader. It tries at most one transfer, because a second transfer could
// hit the defect that stuck describes.
func (s *stepDown) try(term uint64, reason string, successors statuses, withTransfer bool) {
	c, before, began, next := s.c, s.latest.Load(), time.Now(), s.c.best(successors)
	if !s.canElect(next, successors) || !s.allowed(term) || !s.latest.CompareAndSwap(before, &stepDownAttempt{term: term, began: began}) {
		return
	}
	s.count.Add(1)
	c.log.Warn("this leader steps down, because " + reason + "; see docs/operate/slow-nodes.md")
	if withTransfer {
		if err := c.transferOnce(next); err != nil {
			c.log.Debug("leadership could not be handed over; the other nodes will elect a leader", "error", err)
		}
	}
	s.latest.Store(&stepDownAttempt{term, began, time.Now()})
}

// withholds reports whether this node must not send the entries and heartbeats of a term. It still votes and follows.
func (s *stepDown) withholds(term uint64) bool {
	a := s.latest.Load()
	return a != nil && a.term == term && !a.withheld.IsZero() && s.underWay()
}

// underWay reports whether this node is stepping down, and so must not campaign.
func (s *stepDown) underWay() bool {
	a := s.latest.Load()
	return a != nil && (a.withheld.IsZero() || time.Since(a.withheld) < withheldFor*s.c.timing.Heartbeat)
}

// leaves reports whether this node is giving up its current term. New entries would only delay that.
func (s *stepDown) leaves() bool {
	return s.underWay() && s.latest.Load().term == s.c.raft.CurrentTerm()
}
