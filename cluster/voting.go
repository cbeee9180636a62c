package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
)

// SetVoting makes a member a read replica, which never votes, or lets it vote again once
// it has caught up. When a demotion returns, the member no longer votes. Errors:
// *Refusal, ErrNoLeader, ErrOutcomeUnknown.
func (c *Cluster) SetVoting(ctx context.Context, id string, vote bool) error {
	rpc, here := rpcDemote, c.membership.demote
	if vote {
		rpc, here = rpcPromote, c.membership.promote
	}
	return c.onLeader(ctx, func(ctx context.Context, leader string) error {
		return c.askLeader(ctx, leader, rpc, id, here)
	})
}

// promote runs on the leader. It records that the member must vote; autopilot makes it a
// voter.
func (m *membership) promote(ctx context.Context, id string) error {
	r, unlock, err := m.lockVoting(ctx, id)
	if err != nil {
		return err
	}
	defer unlock()
	if !m.c.cfg.Registry.Replica(id) {
		return nil
	}
	return m.recordVoting(ctx, r, id, true)
}

// demote runs on the leader. It first records that the member must not vote, so that the
// next leader finishes the demotion, and no leader makes the member a voter in between.
func (m *membership) demote(ctx context.Context, id string) error {
	r, unlock, err := m.lockVoting(ctx, id)
	if err != nil {
		return err
	}
	defer unlock()
	return m.demoteLocked(ctx, r, id)
}

// finishDemotion carries out a recorded demotion, unless the member has been promoted since
// autopilot saw the record.
func (m *membership) finishDemotion(ctx context.Context, id string) error {
	r, unlock, err := m.lockVoting(ctx, id)
	if err != nil {
		return err
	}
	defer unlock()
	if !m.c.cfg.Registry.Replica(id) {
		return nil
	}
	return m.demoteLocked(ctx, r, id)
}

func (m *membership) demoteLocked(ctx context.Context, r *leaderTerm, id string) error {
	votes := m.c.suffrage(id) == raft.Voter
	if votes {
		if err := m.checkVoteLoss(ctx, id); err != nil {
			return err
		}
		if id == m.c.cfg.Self.ID {
			if err := m.c.transfer(ctx, ""); err != nil {
				return err
			}
			return peer.ErrNotLeader // the next leader is asked
		}
	}
	if !m.c.cfg.Registry.Replica(id) {
		if err := m.recordVoting(ctx, r, id, false); err != nil {
			return err
		}
	}
	if !votes {
		return nil
	}
	if !m.c.leadsIn(r.term) {
		return peer.ErrNotLeader // the next leader must check the remaining votes itself
	}
	if err := await(m.c.ctx, m.c.raft.DemoteVoter(raft.ServerID(id), 0, m.c.timing.Attempt)); err != nil {
		return fmt.Errorf("%w: the node is to lose its vote, and may still have it: %v", peer.ErrOutcomeUnknown, err)
	}
	m.c.log.Info(m.c.name(id) + " no longer votes")
	return nil
}

// recordVoting records the change in this term or not at all: only this leader has
// checked that the others can do without the member's vote.
func (m *membership) recordVoting(ctx context.Context, r *leaderTerm, id string, vote bool) error {
	err := m.c.cfg.Registry.SetVoting(ctx, r.term, id, vote)
	if errors.Is(err, peer.ErrNoLeader) {
		return peer.ErrNotLeader // nothing happened; the next leader is asked
	}
	return err
}

// lockVoting is lock for a change of a member's vote, in one term.
func (m *membership) lockVoting(ctx context.Context, id string) (r *leaderTerm, unlock func(), err error) {
	unlock, err = m.lock(ctx)
	if err != nil {
		return nil, nil, err
	}
	r, ok := m.c.leading()
	if !ok {
		unlock()
		return nil, nil, peer.ErrNotLeader
	}
	if m.c.cfg.Registry.Removed(id) || !m.c.inCluster(id) {
		unlock()
		return nil, nil, &peer.Refusal{Reason: "that node is no member, or is being removed; `jeton node list` shows the members"}
	}
	return r, unlock, nil
}

// makeVoter makes a member a voter, unless something has changed since that was decided.
func (m *membership) makeVoter(ctx context.Context, id string) error {
	unlock, err := m.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if _, ok := m.c.leading(); !ok {
		return peer.ErrNotLeader
	}
	if m.c.suffrage(id) != raft.Nonvoter || !m.c.meantToVote(id) {
		return nil
	}
	if err := await(ctx, m.c.raft.AddVoter(raft.ServerID(id), raft.ServerAddress(id), 0, m.c.timing.Attempt)); err != nil {
		m.c.log.Warn(m.c.name(id)+" has caught up and could not be made a voter yet; trying again", "error", err)
		return err
	}
	m.c.log.Info(m.c.name(id) + " votes now")
	return nil
}
