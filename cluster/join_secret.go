package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
)

// admitSeeded runs on the leader. As with admit, each step can be repeated.
func (a *admission) admitSeeded(ctx context.Context, req peer.AdmitRequest) (peer.Joined, error) {
	r, ok := a.c.leading()
	if !ok {
		return peer.Joined{}, peer.ErrNotLeader
	}
	join := peer.JoinRequest{Node: req.Node, CSR: req.CSR, Level: req.Level}
	var err error
	if join.Node.Key, err = peer.RequestedKey(req.CSR); err != nil {
		return peer.Joined{}, badCSR(err)
	}
	if err := a.admissible(ctx, join); err != nil {
		return peer.Joined{}, err
	}
	if err := a.callBack(ctx, join.Node); err != nil {
		return peer.Joined{}, err
	}
	// The lock is held over both changes. finishRemovals removes the retired server after
	// the new one was added, so the cluster never looks complete without both.
	unlock, err := a.c.membership.lock(ctx)
	if err != nil {
		return peer.Joined{}, err
	}
	defer unlock()
	if err := a.freeName(ctx, r, req.Node); err != nil {
		return peer.Joined{}, err
	}
	return a.add(ctx, join, func() error {
		if err := a.c.cfg.Registry.AdmitSeeded(ctx, join.Node, a.c.inCluster); err != nil {
			return err
		}
		return a.inheritVoting(ctx, join.Node)
	})
}

// admissible checks everything but the name of the new node. The previous holder of the
// name is retired for good, so that must happen only for a node that can join.
func (a *admission) admissible(ctx context.Context, join peer.JoinRequest) error {
	if err := a.checkUniqueID(ctx, join.Node.ID); err != nil {
		return err
	}
	if err := a.checkLevel(join); err != nil {
		return err
	}
	if err := a.c.cfg.Registry.Admissible(ctx, join.Node); err != nil {
		return err
	}
	if _, err := a.c.cfg.Registry.Sign(join.CSR, join.Node.ID); err != nil {
		return badCSR(err)
	}
	return nil
}

// errCopy refuses a second node with the same id: the two would cast two votes for one.
var errCopy = &peer.Refusal{Reason: "a node with this id is in the cluster already: start this one with an empty path.data, never with a copy of another's"}

// checkUniqueID refuses an id that another node may have, even if that node does not
// answer now: it may be about to start. A node that asks again because the answer was
// lost has no log yet, so it has no vote and has never connected.
func (a *admission) checkUniqueID(ctx context.Context, id string) error {
	if a.c.inCluster(id) && (a.c.suffrage(id) == raft.Voter || a.hasConnected(ctx, id)) {
		return errCopy
	}
	return nil
}

// hasConnected reports whether the server has ever asked this node a question, or
// answered this leader or, as far as known, an earlier one.
func (a *admission) hasConnected(ctx context.Context, id string) bool {
	if _, asked := a.connected.Load(id); asked {
		return true
	}
	if held := a.c.overview.Load(); held != nil {
		if m, ok := held.Members[id]; ok && m.Silence >= 0 {
			return true
		}
	}
	return a.c.answering(ctx, []string{id}) == 1
}

// freeName retires the member that has the new node's name, if it is unreachable: a node
// that has lost its disk comes back with another id. The retired one is still a server.
// The caller holds the membership lock.
func (a *admission) freeName(ctx context.Context, r *leaderTerm, newNode peer.Node) error {
	for _, n := range a.c.cfg.Registry.Nodes() {
		if n.Name != newNode.Name || n.ID == newNode.ID || !a.c.inCluster(n.ID) {
			continue
		}
		switch {
		case a.c.cfg.Registry.Removed(n.ID):
		case !a.isUnreachable(ctx, n.ID):
			return &peer.NotYet{Reason: "the name [" + n.Name + "] belongs to a node that answers; set a different node.name"}
		case !a.isReplaceable(r, n.ID):
			return &peer.NotYet{Reason: "the name [" + n.Name + "] belongs to a member that has just become unreachable; wait, and this node will replace it"}
		}
		a.c.log.Warn(n.Name+" does not answer, and a new node of that name wants to join with the join secret: the new one replaces it", "id", n.ID, "new_id", newNode.ID)
		a.noteReplica(n)
		err := a.c.membership.checkVoteLoss(ctx, n.ID)
		if err == nil {
			err = a.c.membership.retire(ctx, r, n.ID) // it was found unreachable in this term
		}
		var refusal *peer.Refusal
		if errors.As(err, &refusal) {
			return &peer.NotYet{Reason: "the node that had the name [" + n.Name + "] cannot be removed yet: " + refusal.Reason}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// noteReplica remembers whether the name belongs to a read replica: the state forgets
// that with the id, and the removal may take more than one try.
func (a *admission) noteReplica(n peer.Node) {
	switch {
	case a.c.cfg.Registry.Removed(n.ID): // forgotten already
	case a.c.cfg.Registry.Replica(n.ID):
		a.replicas.Store(n.Name, true)
	default:
		a.replicas.Delete(n.Name)
	}
}

// inheritVoting makes the new node a read replica if it has taken over the name of one,
// before it becomes a server that could be made a voter.
func (a *admission) inheritVoting(ctx context.Context, newNode peer.Node) error {
	if _, replica := a.replicas.Load(newNode.Name); !replica {
		return nil
	}
	if err := a.c.cfg.Registry.SetVoting(ctx, peer.AnyTerm, newNode.ID, false); err != nil {
		return err
	}
	a.replicas.Delete(newNode.Name)
	return nil
}

// unreachableMembers are the members that did not answer when a new node wanted their
// name.
type unreachableMembers struct {
	mu    sync.Mutex
	since map[string]unreachableSince
}

// unreachableSince is a time on the boot clock of the leader of that term.
type unreachableSince struct {
	term  uint64
	since time.Duration
}

// heard records that the member has answered or asked.
func (s *unreachableMembers) heard(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.since, id)
}

// note returns since when, at least, the member has been unreachable in the term.
func (s *unreachableMembers) note(id string, term uint64, now time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.since == nil {
		s.since = map[string]unreachableSince{}
	}
	if known, ok := s.since[id]; ok && known.term == term {
		return known.since
	}
	s.since[id] = unreachableSince{term, now}
	return now
}

// isReplaceable reports whether an unreachable member has been unreachable for so long
// that a new node may take over its name. The time counts from the first unanswered
// question in this term: a new leader knows nothing about earlier ones.
func (a *admission) isReplaceable(r *leaderTerm, id string) bool {
	now := a.c.cfg.Clock().Boot
	return now-a.unreachable.note(id, r.term, now) >= a.c.timing.Unreachable
}

// isUnreachable asks the member, and reports whether nothing came back, not even an
// error.
func (a *admission) isUnreachable(ctx context.Context, id string) bool {
	if id == a.c.cfg.Self.ID {
		return false
	}
	_, err := a.c.statusOf(ctx, id)
	if ctx.Err() != nil {
		return false
	}
	if !peer.Unanswered(err) {
		a.unreachable.heard(id)
		return false
	}
	return true
}
