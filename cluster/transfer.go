package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
)

// TransferLeadership hands leadership to the voter, or to the most up-to-date one if id
// is "". Errors: *Refusal, ErrNoLeader, ErrOutcomeUnknown.
func (c *Cluster) TransferLeadership(ctx context.Context, id string) error {
	asked := "" // a leader that may have done it
	return c.onLeader(ctx, func(ctx context.Context, leader string) error {
		if id == "" && asked != "" && asked != leader {
			return nil // it has: asking the next leader would move leadership again
		}
		err := c.askLeader(ctx, leader, rpcTransfer, id, c.transfer)
		if mayBeDone(err) {
			asked = leader
		}
		return err
	})
}

// transfer runs on the leader. It hands over only to a voter that answers: Raft would
// wait for an unreachable one, and refuse every write meanwhile.
func (c *Cluster) transfer(ctx context.Context, id string) error {
	if _, ok := c.leading(); !ok {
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
		return &peer.Refusal{Reason: "that node does not answer, so it cannot lead; `jeton node list` shows who does"}
	}
	// Raft's call to a successor that has died since would hold up every write.
	c.wire.failFast(true)
	defer c.wire.failFast(false)
	waiting, cancel := c.untilStalled() // Raft does not answer before the disk does
	defer cancel()
	err := await(waiting, c.raft.LeadershipTransferToServer(raft.ServerID(id), raft.ServerAddress(id)))
	if errors.Is(err, raft.ErrLeadershipTransferInProgress) || errors.Is(err, raft.ErrNotLeader) {
		return peer.ErrNotLeader // the next leader is asked
	}
	if err != nil {
		return &peer.Refusal{Reason: "leadership could not be handed over: " + err.Error() + "; is the other node up to date? `jeton node list` shows it"}
	}
	return nil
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

// handOver is since when Raft has refused to write because of a hand-over.
type handOver struct {
	term  uint64
	since time.Duration
}
