package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"jeton/client/sleep"
	"jeton/cluster/peer"
)

// Raft reports a transfer as failed when its timer expires, although the successor may still win, and as done when
// this node stops leading, although the successor may still lose. So only a ready leader shows the outcome.

// catchUpFor is for how many heartbeats a leader waits for a successor that has missed Raft's timer.
const catchUpFor = 4

// TransferLeadership hands leadership to the voter, or to the most up-to-date one if id is "". It returns nil once the
// successor is ready to lead. If the successor loses its election, it gets one more chance. Errors: *Refusal,
// ErrNoLeader, ErrOutcomeUnknown.
func (c *Cluster) TransferLeadership(ctx context.Context, id string) error {
	var asked []string // the leaders that may have handed over
	try := func(ctx context.Context, leader string) error {
		done := leader == id || (id == "" && len(asked) > 0 && leader != asked[0])
		if done || len(asked) == 2 {
			// Only a ready leader accepts a transfer to itself.
			if err := c.askLeader(ctx, leader, rpcTransfer, leader, c.transfer); err != nil || done {
				return err
			}
			return c.notHandedOver(leader, "the successor has lost its election")
		}
		if err := c.askLeader(ctx, leader, rpcTransfer, id, c.transfer); err != nil && !mayBeDone(err) {
			return err
		}
		asked = append(asked, leader)
		return peer.ErrOutcomeUnknown
	}
	var latest error
	err := c.onLeader(ctx, func(ctx context.Context, leader string) error {
		latest = try(ctx, leader)
		return latest
	})
	if definite(latest) {
		return latest // a ready leader has refused, which also settles the earlier attempts
	}
	return err
}

func (c *Cluster) notHandedOver(leader, reason string) error {
	return &peer.Refusal{Reason: "leadership could not be handed over, and " + c.name(leader) + " leads: " + reason + "; `jeton status` names unreachable and slow nodes"}
}

// transfer runs on the leader. It hands over only to a voter that answers: Raft would
// wait for an unreachable one, and refuse every write meanwhile. Its results are those of transferTo.
func (c *Cluster) transfer(ctx context.Context, id string) error {
	r, ok := c.leading()
	if !ok {
		return peer.ErrNotLeader
	}
	switch {
	case id == c.cfg.Self.ID:
		return nil
	case id == "":
		if id = c.best(c.pollVoters(ctx)); id == "" {
			return &peer.Refusal{Reason: "no other voter answers, so nobody else can lead; `jeton node list` shows the voters"}
		}
	case c.suffrage(id) != raft.Voter:
		return &peer.Refusal{Reason: "that node is no voter, so it cannot lead; `jeton node list` shows the voters"}
	case c.answering(ctx, []string{id}) == 0:
		return c.notHandedOver(c.cfg.Self.ID, c.name(id)+" does not answer, so it cannot lead")
	}
	return c.transferTo(ctx, r.term, id)
}

// transferTo returns nil once this node has stopped leading, and a *Refusal if the successor cannot win.
func (c *Cluster) transferTo(ctx context.Context, term uint64, id string) error {
	if err := c.transferOnce(id); errors.Is(err, raft.ErrLeadershipTransferInProgress) || errors.Is(err, raft.ErrNotLeader) {
		return peer.ErrNotLeader // the next leader is asked
	}
	if c.catchesUp(ctx, term, id) {
		_ = c.transferOnce(id)
		c.catchesUp(ctx, term, id) // waits for its election, because the barrier would make the successor lose
	}
	for c.leadsIn(term) {
		// Raft takes no entry during a transfer. A successor that is still a candidate lacks this one, and loses.
		if await(ctx, c.raft.Barrier(c.timing.Attempt)) == nil && c.leadsIn(term) {
			return c.notHandedOver(c.cfg.Self.ID, c.name(id)+" has not caught up in time")
		}
		if !sleep.For(ctx, c.timing.Tick) && c.leadsIn(term) {
			return peer.ErrOutcomeUnknown
		}
	}
	return nil
}

// transferOnce returns Raft's opinion of one attempt. Raft refuses all writes during the attempt.
func (c *Cluster) transferOnce(id string) error {
	c.transferred.Store(&handOver{term: c.raft.CurrentTerm(), since: c.cfg.Clock().Boot})
	// Raft's call to a successor that has died since would hold up every write.
	c.wire.failFast(true)
	defer c.wire.failFast(false)
	waiting, cancel := c.untilStalled() // Raft does not answer before the disk does
	defer cancel()
	return await(waiting, c.raft.LeadershipTransferToServer(raft.ServerID(id), raft.ServerAddress(id)))
}

// catchesUp waits until the successor has all present entries and takes the next message, so is no candidate. It
// returns false at once if the successor does not answer, or this node has stopped leading. A second transfer to a
// node that takes no entries would block all writes, and could hit the defect that stuck describes.
func (c *Cluster) catchesUp(ctx context.Context, term uint64, id string) bool {
	ctx, cancel := context.WithTimeout(ctx, catchUpFor*c.timing.Heartbeat)
	defer cancel()
	for index := c.raft.LastIndex(); c.leadsIn(term); sleep.For(ctx, c.timing.Tick) {
		s, err := c.statusOf(ctx, id)
		if err != nil || ctx.Err() != nil {
			return false
		}
		if s.Term == term && s.LastIndex >= index && !s.Occupied {
			return true
		}
	}
	return false
}

// awaitsSuccessor reports whether this node has just handed over, and has no entry of a later leader yet. Its own
// campaign would depose a successor with a slow disk.
func (c *Cluster) awaitsSuccessor() bool {
	latest := c.transferred.Load()
	return latest != nil && c.shim.NewestTerm() <= latest.term && c.cfg.Clock().Boot-latest.since < withheldFor*c.timing.Heartbeat
}

// HandOver makes another voter the leader if this node leads and another can take over:
// before a stop that saves the others an election.
func (c *Cluster) HandOver(ctx context.Context) {
	if c.raft.State() != raft.Leader {
		return
	}
	if err := c.transfer(ctx, ""); err != nil {
		c.log.Debug("leadership could not be handed over; the other nodes will elect a leader", "error", err)
	}
}

// stuckAfter is for how many heartbeats Raft may report a hand-over of leadership.
const stuckAfter = 10

// stuck stops the node when it leads and can never write again. hashicorp/raft v1.7.3 can
// miss the end of a hand-over, if two went to a follower that hung. From then on it
// refuses every entry whenever this node leads, until the process is restarted. The
// others then elect another leader.
func (c *Cluster) stuck(term uint64, err error) {
	if !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		c.handingOver = handOver{}
		return
	}
	if c.handingOver.term != term {
		c.handingOver = handOver{term: term, since: c.cfg.Clock().Boot}
	}
	if c.cfg.Clock().Boot-c.handingOver.since > stuckAfter*c.timing.Heartbeat {
		c.cfg.Fatal(errors.New("cluster: Raft still waits for a hand-over of leadership that has ended, and refuses every write; start this node again"))
	}
}

// handOver is the term of a hand-over, and since when it is known to be in progress.
type handOver struct {
	term  uint64
	since time.Duration
}
