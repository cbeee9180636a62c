package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"jeton/auth"
	"jeton/auth/audit"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/account"
)

// RemoveNode permanently removes the node with that name or id from the cluster.
func (s *Service) RemoveNode(ctx context.Context, who auth.Identity, name string) error {
	if err := s.core.Authorize(ctx, who, account.ActionRemoveNode); err != nil {
		return err
	}
	m, err := s.memberNamed(name)
	if err != nil {
		return err
	}
	s.logger.InfoContext(ctx, "removing "+m.Name+" from the cluster", "id", m.ID, "by", who.Username)
	return s.auditRemoval(ctx, who, "remove_node", m.Node, func() error {
		return s.guards.Removing(ctx, m.ID, func() error { return s.peers.Remove(ctx, m.ID) })
	})
}

// Leave removes this node from the cluster; it stops soon after.
func (s *Service) Leave(ctx context.Context, who auth.Identity) error {
	if err := s.core.Authorize(ctx, who, account.ActionLeave); err != nil {
		return err
	}
	self := s.peers.Self()
	return s.auditRemoval(ctx, who, "leave_node", self.Node, func() error {
		return s.guards.Removing(ctx, self.ID, func() error { return s.peers.Leave(ctx) })
	})
}

// TransferLeadership hands leadership to the node of that name, or to the most
// up-to-date voter when name is "".
func (s *Service) TransferLeadership(ctx context.Context, who auth.Identity, name string) error {
	if err := s.core.Authorize(ctx, who, account.ActionTransferLeadership); err != nil {
		return err
	}
	var m peer.Member
	if name != "" {
		var err error
		if m, err = s.memberNamed(name); err != nil {
			return err
		}
	}
	err := s.peers.TransferLeadership(ctx, m.ID)
	s.auditNode(ctx, who, "transfer_leadership", []string{"change", "leadership", "node"}, m.Node, err)
	return err
}

// PromoteNode lets the member with that name or id vote as soon as it has caught up.
func (s *Service) PromoteNode(ctx context.Context, who auth.Identity, name string) error {
	return s.setVoting(ctx, who, account.ActionPromoteNode, name, true)
}

// DemoteNode turns the member with that name or id into a read replica. Once it returns
// nil, the member does not vote until it is promoted.
func (s *Service) DemoteNode(ctx context.Context, who auth.Identity, name string) error {
	return s.setVoting(ctx, who, account.ActionDemoteNode, name, false)
}

func (s *Service) setVoting(ctx context.Context, who auth.Identity, action, name string, vote bool) error {
	if err := s.core.Authorize(ctx, who, action); err != nil {
		return err
	}
	m, err := s.memberNamed(name)
	if err != nil {
		return err
	}
	s.logger.Info("changing whether "+m.Name+" votes", "id", m.ID, "vote", vote, "by", who.Username)
	err = s.peers.SetVoting(ctx, m.ID, vote)
	change := "demote"
	if vote {
		change = "promote"
	}
	s.auditNode(ctx, who, change+"_node", []string{"change", change, "node"}, m.Node, err)
	return err
}

func (s *Service) memberNamed(name string) (peer.Member, error) {
	// During a repair, the name belongs to the new member, although the retired one is still a server.
	if m, ok := s.state.Current().MemberByName(name); ok {
		if _, repaired := s.state.Current().Repair(m.ID); repaired {
			return peer.Member{Node: peer.Node(*m)}, nil
		}
	}
	for _, m := range s.peers.Members() {
		if m.Name == name || m.ID == name {
			return m, nil
		}
	}
	// If a removal was interrupted, the node may have left Raft's configuration but still
	// have its record.
	if m, ok := s.state.Current().MemberByName(name); ok {
		return peer.Member{Node: peer.Node(*m)}, nil
	}
	return peer.Member{}, &NodeError{NodeUnknown, "no node [" + name + "] in the cluster; `jeton node list` shows its members"}
}

// auditNode records a change of the cluster's members that was asked for here, unless it was
// refused. Other changes are commands, which their proposal records.
func (s *Service) auditNode(ctx context.Context, who auth.Identity, name string, path []string, n peer.Node, err error) {
	c := audit.Change{Name: name, Path: path, Outcome: audit.Success}
	switch {
	case errors.Is(err, peer.ErrOutcomeUnknown):
		c.Outcome = audit.Unknown
	case err != nil:
		return
	}
	if n.ID != "" {
		c.Fields = []audit.Field{{Name: "id", Value: n.ID}, {Name: "name", Value: cmp.Or(n.Name, n.ID)}}
	}
	s.core.AuditChange(ctx, c, who)
}

// auditRemoval runs remove, and records the removal as soon as the node's id is retired. That cannot be undone, and
// remove may then still wait for the lease of an unreachable member.
func (s *Service) auditRemoval(ctx context.Context, who auth.Identity, name string, n peer.Node, remove func() error) error {
	var once sync.Once
	record := func(err error) { once.Do(func() { s.auditNode(ctx, who, name, []string{"delete", "node"}, n, err) }) }
	watching, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		for state := s.state.Current(); !state.Removed(n.ID); state = s.state.Current() {
			if s.state.Wait(watching, state.Index()+1) != nil {
				return
			}
		}
		record(nil)
	}()
	err := remove()
	record(err)
	return err
}

// RecordVoting records whether a member is to vote. The leader calls it, for its term.
func (s *Local) RecordVoting(ctx context.Context, term uint64, id string, vote bool) error {
	code, _, err := s.asNode.ProposeIn(ctx, term, &fsm.SetMemberVoting{ID: id, Voting: vote})
	switch {
	case err != nil:
		return err
	case code == fsm.OK || code == fsm.Unchanged:
		return nil
	case code == fsm.NotFound || code == fsm.Removed:
		return &NodeError{NodeUnknown, "that node is no longer a member; `jeton node list` shows the members"}
	default:
		return fmt.Errorf("unexpected outcome %q", code)
	}
}

// RetireNode records that an id must never be used again. The leader calls it, for its term.
func (s *Local) RetireNode(ctx context.Context, term uint64, id string) error {
	_, _, err := s.asNode.ProposeIn(ctx, term, &fsm.RemoveMember{ID: id, Now: s.tenureTime()})
	return err
}

// tenureTime returns the time for a command that begins or ends a membership, or 0 if the cluster cannot record it.
func (s *Service) tenureTime() int64 {
	if s.state.Current().Level() < fsm.TenureLevel {
		return 0
	}
	return s.now().UnixMilli()
}

// UpdateNode records a member's name and addresses if they have changed.
func (s *Local) UpdateNode(ctx context.Context, m peer.Node) error {
	if known, ok := s.state.Current().Member(m.ID); ok && *known == fsm.Member(m) {
		return nil
	}
	if err := checkMember(m); err != nil {
		return err
	}
	// Refuse it here, because the node repeats the request and each would be a log entry.
	if holder, taken := s.state.Current().MemberByName(m.Name); taken && holder.ID != m.ID {
		return nameTaken(m.Name)
	}
	return s.proposeMember(ctx, &fsm.UpdateMember{Member: fsm.Member(m)}, m)
}

// RaiseLevel records that every member of the cluster supports the feature level. The
// leader calls it once all members have reported that; members are their ids. If another
// member was admitted since then, nothing changes.
func (s *Local) RaiseLevel(ctx context.Context, level int, members []string) error {
	if level <= s.state.Current().Level() {
		return nil
	}
	code, _, err := s.asNode.Propose(ctx, &fsm.RaiseLevel{Level: level, Members: members})
	if code == fsm.OK {
		s.logger.Info("the cluster uses a new feature level, which every member supports", "level", level)
	}
	return err
}
