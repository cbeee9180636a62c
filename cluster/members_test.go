package cluster

import (
	"crypto/tls"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

func wantRefusal(t testing.TB, err error, parts ...string) {
	t.Helper()
	var refusal *peer.Refusal
	if !errors.As(err, &refusal) {
		t.Fatalf("%v, want a refusal", err)
	}
	wantError(t, err, parts...)
}

// wantRemoved waits until the node has learnt of its removal, and fails if that is reported
// more than once.
func (m *member) wantRemoved() {
	m.team.t.Helper()
	m.team.eventually("the removed node to learn it", func() bool { return m.removed.Load() > 0 })
	m.ownRemoval.learn()
	if n := m.removed.Load(); n != 1 {
		m.team.t.Errorf("the removal was reported %d times", n)
	}
}

func TestRemovingAFollower(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	gone, caller := tm.follower(), tm.leader()
	if err := caller.Remove(within(t, patience), gone.self.ID); err != nil {
		t.Fatal(err)
	}
	gone.wantRemoved()
	if err := caller.Remove(within(t, patience), gone.self.ID); err != nil {
		t.Errorf("remove it again: %v", err)
	}
	rest := tm.others(gone)
	rest[0].commit(command{ID: "without it"})
	for _, m := range rest {
		m.catchUp()
		if !m.registry.Removed(gone.self.ID) || m.inCluster(gone.self.ID) || len(m.Members()) != 2 {
			t.Errorf("it is still a member at %s: %v", m.self.Name, m.Members())
		}
	}
	if gone.machine.has("without it") {
		t.Error("the removed node still receives entries")
	}
}

func TestARemovedNodeIsRefusedByTheMembers(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	gone := tm.follower()
	rest := tm.others(gone)
	if err := rest[0].Remove(within(t, patience), gone.self.ID); err != nil {
		t.Fatal(err)
	}
	for _, m := range rest {
		m.catchUp()
	}
	for _, m := range rest {
		conn, err := gone.dial(m, protoRaft)
		if err == nil {
			defer conn.Close()
			_ = conn.SetDeadline(time.Now().Add(patience))
			_, err = conn.Read(make([]byte, 1))
		}
		if alert := tls.AlertError(0); !errors.As(err, &alert) && !errors.Is(err, io.EOF) {
			wantError(t, err, "tls")
		}
		for _, name := range []string{rpcPropose, rpcReadIndex, rpcTerm, rpcStatus, rpcAnnounce, rpcRemove, rpcAsk} {
			ask := func() error { return gone.wire.call(within(t, patience), m.self.ID, name, []byte("{}"), new(any)) }
			err := ask()
			for errors.Is(err, peer.ErrLost) { // an old connection was closed
				err = ask()
			}
			if !errors.Is(err, peer.ErrNotMember) {
				t.Errorf("%s was answered: %v", name, err)
			}
		}
		if m.removed.Load() != 0 {
			t.Errorf("%s believes that it was removed", m.self.Name)
		}
	}
	if err := gone.Commit(within(t, time.Second), peer.AnyTerm, command{ID: "from outside"}.entry()); err == nil {
		t.Error("a removed node wrote")
	}
	if err := gone.CatchUp(within(t, time.Second)); err == nil {
		t.Error("a removed node caught up")
	}
}

func TestAStoppedNodeLearnsOfItsRemovalAfterItsStart(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	gone := tm.follower()
	gone.stop()
	if err := tm.leader().Remove(within(t, patience), gone.self.ID); err != nil {
		t.Fatal(err)
	}
	gone.restart()
	gone.wantRemoved()
}

func TestALeaderThatIsRemovedHandsOverFirst(t *testing.T) {
	t.Parallel()
	for name, pick := range map[string]func(tm *team, leader *member) *member{
		"by itself":     func(_ *team, leader *member) *member { return leader },
		"by a follower": func(tm *team, leader *member) *member { return tm.others(leader)[0] },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tm := newTeam(t, 3)
			leader := tm.leader()
			if err := pick(tm, leader).Remove(within(t, patience), leader.self.ID); err != nil {
				t.Fatal(err)
			}
			leader.wantRemoved()
			rest := tm.others(leader)
			if next := tm.leaderOf(rest...); next == leader {
				t.Error("it still leads")
			}
			rest[1].commit(command{ID: "without it"})
		})
	}
}

// A removed node hears from no leader again, so it cannot retry its request.
func TestANodeThatRemovesItselfAndLosesTheResponseLearnsTheOutcome(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "the test cannot tell when the request waits at the leader")
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3)
		leader, gone := tm.leader(), tm.follower()
		unlock, err := leader.membership.lock(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		ended := tm.removing(gone, gone)
		synctest.Wait() // the request waits at the leader
		tm.refuseCalls(tm.others(gone), []*member{gone})
		tm.eventually("the request to be given up", func() bool { return gone.leaderID() == "" })
		unlock()
		if err := leader.Remove(within(t, patience), gone.self.ID); err != nil {
			t.Fatal(err)
		}
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

func TestARemovalThatWouldEndTheClusterIsRefused(t *testing.T) {
	t.Parallel()
	t.Run("of the last voter", func(t *testing.T) {
		t.Parallel()
		tm := newTeam(t, 1)
		only := tm.leader()
		wantRefusal(t, only.Remove(within(t, patience), only.self.ID), "last voter")
		only.commit(command{ID: "still there"})
	})
	t.Run("of one of three voters while only two answer", func(t *testing.T) {
		t.Parallel()
		tm := newTeam(t, 3)
		leader := tm.leader()
		down, alive := tm.others(leader)[0], tm.others(leader)[1]
		down.stop()
		wantRefusal(t, leader.Remove(within(t, patience), alive.self.ID), "majority")
		alive.commit(command{ID: "still there"})
		// The stopped one can be removed, and two of two remain.
		if err := leader.Remove(within(t, patience), down.self.ID); err != nil {
			t.Fatal(err)
		}
		alive.commit(command{ID: "two of two"})
	})
}
