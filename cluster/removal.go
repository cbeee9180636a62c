package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
)

// membership changes who is a member and who votes, while this node leads. It makes one
// change at a time, and refuses those that would leave no majority of voters that answer.
type membership struct {
	c    *Cluster
	turn chan struct{} // has room for one
}

// lock waits until no other change of the configuration is under way. If that
// change was the removal of the member that asks, it returns ErrNotMember: otherwise a
// removed node could still let another one in, or remove the others.
func (m *membership) lock(ctx context.Context) (unlock func(), err error) {
	select {
	case m.turn <- struct{}{}:
		if asks, _ := peer.CallerOf(ctx); asks.ID != "" && m.c.gone(asks.ID) {
			<-m.turn
			return nil, peer.ErrNotMember
		}
		return func() { <-m.turn }, nil
	case <-ctx.Done():
		return nil, peer.ErrNotLeader // nothing happened; it may be tried again
	}
}

// remove runs on the leader. It first retires the server's id, by an entry that goes
// through the barrier. After that the server holds no lease and no leader grants it one,
// so no leader needs to know of it once it is out of the configuration.
func (m *membership) remove(ctx context.Context, id string) error {
	r, ok := m.c.leading()
	if !ok {
		return peer.ErrNotLeader
	}
	unlock, err := m.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	return m.removeLocked(ctx, r, id)
}

// removeLocked is remove, in the given term or not at all. The caller holds the
// membership lock.
func (m *membership) removeLocked(ctx context.Context, r *leaderTerm, id string) error {
	if !m.c.leadsIn(r.term) {
		return peer.ErrNotLeader
	}
	retired := m.c.cfg.Registry.Removed(id)
	if !m.c.inCluster(id) && retired {
		return nil
	}
	if m.c.inCluster(id) && !retired {
		if err := m.checkVoteLoss(ctx, id); err != nil {
			return err
		}
	}
	if m.c.inCluster(id) && id == m.c.cfg.Self.ID {
		// Handing over first leaves no gap without a leader. The caller retries at the
		// next one.
		if err := m.c.transfer(ctx, ""); err != nil {
			return err
		}
		return peer.ErrNotLeader
	}
	return m.retireAndRemove(ctx, r, id)
}

// retireAndRemove retires the server and removes it from the configuration.
func (m *membership) retireAndRemove(ctx context.Context, r *leaderTerm, id string) error {
	if err := m.retire(ctx, r, id); err != nil {
		return err
	}
	if err := m.removeServer(id); err != nil {
		return fmt.Errorf("%w: the node is retired, and not out of the cluster yet: %v", peer.ErrOutcomeUnknown, err)
	}
	return nil
}

// retire works in this term or not at all: only this leader has checked that the others
// can do without the server, and only its lock excludes other changes.
func (m *membership) retire(ctx context.Context, r *leaderTerm, id string) error {
	err := m.c.cfg.Registry.Retire(ctx, r.term, id)
	if errors.Is(err, peer.ErrNoLeader) {
		return peer.ErrNotLeader // nothing happened; the next leader is asked
	}
	if err != nil {
		return fmt.Errorf("%w: the node may be retired, and is not out of the cluster yet: %v", peer.ErrOutcomeUnknown, err)
	}
	return nil
}

func (m *membership) removeServer(id string) error {
	if !m.c.inCluster(id) {
		return nil
	}
	if err := m.addSuccessor(id); err != nil {
		return appendError(err)
	}
	if err := await(m.c.ctx, m.c.raft.RemoveServer(raft.ServerID(id), 0, m.c.timing.Attempt)); err != nil {
		return appendError(err)
	}
	m.c.log.Info(m.c.name(id)+" was removed from the cluster", "id", id)
	return nil
}

// finishRemovals removes the servers that an earlier leader retired and did not remove.
func (m *membership) finishRemovals() {
	if _, ok := m.c.leading(); !ok {
		return
	}
	for _, s := range m.c.configuration() {
		if id := string(s.ID); m.c.cfg.Registry.Removed(id) {
			ctx, cancel := context.WithTimeout(m.c.ctx, m.c.attempt(rpcRevoke))
			if err := m.remove(ctx, id); err != nil {
				m.c.log.Debug(m.c.name(id)+" could not be removed yet; trying again", "error", err)
			}
			cancel()
		}
	}
}

// checkVoteLoss refuses to remove or demote a voter if the remaining voters that answer
// would be no majority: the cluster could not even undo the change.
func (m *membership) checkVoteLoss(ctx context.Context, id string) error {
	if m.c.suffrage(id) != raft.Voter {
		return nil
	}
	var left []string
	for _, member := range m.c.Members() {
		if member.Voter && member.ID != id {
			left = append(left, member.ID)
		}
	}
	if len(left) == 0 {
		return &peer.Refusal{Reason: "this is the cluster's last voter: without it there would be no cluster; stop the node instead"}
	}
	answer := m.c.answering(ctx, left)
	if 2*answer <= len(left) {
		return &peer.Refusal{Reason: fmt.Sprintf("of the %d voters that would be left only %d answer, which is no majority, so the cluster would stop: start the others, or remove those that are gone for good first; `jeton node list` shows them", len(left), answer)}
	}
	return nil
}
