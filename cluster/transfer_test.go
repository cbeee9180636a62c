package cluster

import (
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

// hashicorp/raft can miss the end of a hand-over, if several go to a follower that hangs and
// the leader is replaced meanwhile. That depends on chance, so the test tries several times.
func TestALeaderThatCanNeverWriteAgainStops(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	var old *member
	for rounds := 0; old == nil; rounds++ {
		if rounds == 10 {
			t.Fatal("Raft noticed the end of every hand-over: if the bug is fixed, remove Cluster.stuck")
		}
		old = tm.loseHandOver()
	}
	wantError(t, <-old.fatal, "hand-over", "start this node again")
	old.stop()
	tm.leader().commit(command{ID: "written by another leader"})
}

// loseHandOver replaces a leader while it hands over to a follower that hangs, and makes it
// lead again. It returns the leader if it has stopped itself, or nil if it can write.
func (tm *team) loseHandOver() (ended *member) {
	tm.t.Helper()
	old := tm.leader()
	hung := tm.others(old)[0]
	tm.sever([]*member{hung}, []*member{old})
	old.commit(command{ID: "missing at the follower " + peer.NewID()})
	tm.eventually("a hand-over that does not end", func() bool { return old.handOverHangs(hung) || !old.Leads() })
	tm.split([]*member{old}, tm.others(old))
	next := tm.leaderOf(tm.others(old)...)
	tm.eventually("the old leader to step down", func() bool { return !old.Leads() })
	tm.heal()
	tm.leader()
	tm.eventually("the old leader to lead again", func() bool {
		if _, ready := old.leading(); ready {
			return true
		}
		if len(old.fatal) > 0 {
			ended = old
			return true
		}
		_ = next.TransferLeadership(within(tm.t, 3*tm.timing.Heartbeat), old.self.ID)
		return false
	})
	return ended
}

// handOverHangs hands over to a node that cannot answer, and reports whether Raft still
// believes that a hand-over is in progress when all have ended.
func (m *member) handOverHangs(to *member) bool {
	m.team.t.Helper()
	transfer := func() error {
		f := m.raft.LeadershipTransferToServer(raft.ServerID(to.self.ID), raft.ServerAddress(to.self.ID))
		return await(within(m.team.t, patience), f)
	}
	_ = transfer()
	// Raft forgets a hand-over a moment after it has answered.
	wait(m.team.t.Context(), m.team.timing.Heartbeat/4)
	return errors.Is(transfer(), raft.ErrLeadershipTransferInProgress)
}

func (tm *team) transfer(at *member, to string) {
	tm.t.Helper()
	if err := at.TransferLeadership(within(tm.t, patience), to); err != nil {
		tm.t.Fatal(err)
	}
}

func TestLeadershipGoesToTheNamedNode(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	for _, next := range []*member{tm.members[1], tm.members[2], tm.members[0], tm.members[0]} {
		tm.transfer(tm.leader(), next.self.ID)
		tm.eventually("the named leader", func() bool { return tm.leader() == next })
	}
	tm.transfer(tm.follower(), "")
	tm.eventually("another leader", func() bool { return tm.leader() != tm.members[0] })
}

func TestLeadershipGoesOnlyToNodesThatCanLead(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	leader := tm.leader()
	newNode := tm.newMember("new")
	newNode.requestJoin(tm.newToken(leader)) // admitted, and never started
	down := tm.follower()
	down.stop()
	ctx := within(t, patience)
	wantRefusal(t, leader.TransferLeadership(ctx, newNode.self.ID), "no voter")
	wantRefusal(t, leader.TransferLeadership(ctx, "nobody"), "no voter")
	wantRefusal(t, leader.TransferLeadership(ctx, down.self.ID), "does not answer")
	if tm.leader() != leader {
		t.Error("leadership went elsewhere")
	}
	tm.others(leader)[0].commit(command{ID: "all well"})
}

func TestHandOverMakesAnotherNodeTheLeader(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	leader := tm.leader()
	if leader.HandOver(t.Context()); leader.Leads() {
		t.Error("the node still leads")
	}
	if tm.leader() == leader {
		t.Error("no other node has taken over")
	}
	leader.stop()
	tm.leader().commit(command{ID: "without a gap"})
}

// The heartbeat is long, so that no successor needs its second attempt on a busy machine.
func TestLeadershipMovesOnceForOneRequest(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3, func(timing *Timing) { timing.Heartbeat = 2 * time.Second })
	transfers := func() (n int) {
		for _, m := range tm.members {
			n += m.journal.Count("starting leadership transfer")
		}
		return n
	}
	for i := range 12 {
		leader, caller := tm.leader(), tm.members[i%3]
		before := transfers()
		if err := caller.TransferLeadership(within(t, patience), ""); err != nil {
			t.Fatal(err)
		}
		tm.leader()
		if n := transfers() - before; n != 1 {
			t.Fatalf("asked by %s to leave %s, leadership was handed over %d times", caller.self.Name, leader.self.Name, n)
		}
	}
}
