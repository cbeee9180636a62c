package cluster

import (
	"cmp"
	"context"
	"time"

	"github.com/hashicorp/raft"

	"jeton/client/sleep"
)

// Raft alone takes three seconds to replace a leader that has died. Each voter waits for a
// random time before it stands for election, and until then refuses its vote to others. So
// the voters ask each other. Once a majority has lost the leader, one of them stands for
// election at once, as if the leader had handed over to it. Raft's votes decide as always.

// Parts of a heartbeat.
const (
	// headStart is for a voter whose log is longer, or whose id is smaller.
	headStart = 10
	// askAgain is the pause between two questions to the other voters.
	askAgain = 50
)

// suspectAfter is how long a voter must not have heard from its leader before it prepares to replace
// it. That is longer than idleGap. An idle voter checks that often, so twice this time must be less
// than what lostLeader waits for.
func (t Timing) suspectAfter() time.Duration { return t.Heartbeat * 6 / 10 }

// raftTimeout is Raft's own heartbeat and election timeout. It is longer than what lostLeader waits for, because a
// voter cannot stand early once Raft has made it a candidate.
func (t Timing) raftTimeout() time.Duration { return t.Heartbeat * 3 / 2 }

// fitElectionTimeout gives a candidate time for its voters' writes, judged by this node's disk. Otherwise, if all
// disks are slow, each candidate gives up before its votes arrive. A leader keeps the short timeout, for which Raft
// refuses writes during a transfer.
func (c *Cluster) fitElectionTimeout() {
	const writes, mostHeartbeats = 6, 5 // twice the three writes of a vote, because disks differ
	conf := c.raft.ReloadableConfig()
	conf.ElectionTimeout = conf.HeartbeatTimeout
	if c.raft.State() != raft.Leader {
		conf.ElectionTimeout = max(conf.HeartbeatTimeout, min(writes*c.disk.speed().Best, mostHeartbeats*c.timing.Heartbeat))
	}
	_ = c.raft.ReloadConfig(conf) // it refuses only a timeout below HeartbeatTimeout
}

// lostLeader reports whether this node has no leader to follow: its process has ended, or
// the last contact was a heartbeat and a quarter ago, because a busy machine may delay one. While
// Raft is busy with a message, or the disk is stalled, the leader's next ones wait, and it only
// seems unreachable. While this node stores a vote, a second candidate would spoil that election.
func (c *Cluster) lostLeader(ctx context.Context) bool {
	return c.raft.State() != raft.Leader && !c.shim.Busy() && !c.disk.voting.Load() &&
		(c.sinceLastContact() > c.timing.Heartbeat*5/4 || c.leaderEnded(ctx))
}

func (c *Cluster) sinceLastContact() time.Duration { return time.Since(c.raft.LastContact()) }

func (c *Cluster) leaderEnded(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, c.timing.Heartbeat/headStart) // its host may be unreachable
	defer cancel()
	leader := c.leaderID()
	return leader != "" && leader != c.cfg.Self.ID && c.wire.ended(ctx, leader)
}

// replaceLeader makes this voter stand for election if a majority of the voters has lost
// the leader and would vote for it. The others have a head start if they are ahead of it:
// two candidates could each get half of the votes.
func (c *Cluster) replaceLeader() {
	var since time.Time // when it got the majority
	for c.ctx.Err() == nil && c.raft.State() == raft.Follower && c.suffrage(c.cfg.Self.ID) == raft.Voter && c.mayCampaign() &&
		(c.sinceLastContact() > c.timing.suspectAfter() || c.leaderEnded(c.ctx)) {
		term := c.raft.CurrentTerm()
		ahead, ok := c.backing()
		ok = ok && c.raft.CurrentTerm() == term
		switch {
		case !ok:
			since = time.Time{}
		case since.IsZero():
			since = time.Now()
		}
		if ok && !c.electionBegun() && time.Since(since) >= time.Duration(ahead)*c.timing.Heartbeat/headStart {
			c.stand()
			return
		}
		sleep.For(c.ctx, c.timing.Heartbeat/askAgain)
	}
}

func (c *Cluster) mayCampaign() bool {
	return c.DiskStalled() == 0 && !c.stepDown.underWay() && !c.awaitsSuccessor()
}

// refusesPreVote also refuses while this node stores a vote. Raft would grant a pre-vote for the term of that vote.
func (c *Cluster) refusesPreVote(candidate string) bool {
	return c.disk.voting.Load() || c.reachability.refusesVote(candidate)
}

// electionBegun reports whether a candidate has just asked for this node's vote. The result of
// backing may be older than that, and a second candidate would depose the winner.
func (c *Cluster) electionBegun() bool {
	return c.shim.VoteRequestedWithin(2 * c.timing.Heartbeat / headStart)
}

// backing reports whether a majority of the voters has lost the leader and has no longer
// log than this one, and how many of those that have lost it are ahead of this one. It does
// not wait for slow answers, and does not cancel the questions: on a busy machine, opening
// their connections again and again would keep it busy.
func (c *Cluster) backing() (ahead int, majority bool) {
	if !c.lostLeader(c.ctx) {
		return 0, false
	}
	own, self, leader := c.ownStatus(), c.cfg.Self.ID, c.leaderID()
	type answer struct {
		Status
		id string
	}
	servers, voters, asked := c.configuration(), 0, 0
	answers := make(chan answer, len(servers))
	for _, s := range servers {
		id := string(s.ID)
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if id == self || id == leader {
			continue
		}
		if _, busy := c.polling.LoadOrStore(id, true); busy {
			continue
		}
		asked++
		c.background.Go(func() {
			defer c.polling.Delete(id)
			status, _ := c.statusOf(c.ctx, id)
			answers <- answer{status, id}
		})
	}
	votes, late := 1, time.After(c.timing.Heartbeat/headStart)
	for range asked {
		select {
		case other := <-answers:
			if !other.LostLeader || other.Term != own.Term {
				continue
			}
			log := other.compareLog(own)
			if log <= 0 {
				votes++
			}
			if cmp.Or(log, cmp.Compare(self, other.id)) > 0 {
				ahead++
			}
		case <-late:
			return ahead, 2*votes > voters
		}
	}
	return ahead, 2*votes > voters
}

// stand makes this node a candidate, without a pre-vote.
func (c *Cluster) stand() {
	leader := c.leaderID() // a candidate has none
	c.shim.Campaign(c.cfg.Self.ID)
	if leader != "" {
		c.log.Info("a majority of the voters has lost the leader, and this node stands for election", "leader", c.name(leader))
	} else {
		c.log.Info("a majority of the voters has no leader, and this node stands for election")
	}
}
