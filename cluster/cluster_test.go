package cluster

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
	"jeton/internal/testing/testkit"
)

func TestThreeNodesFormACluster(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	leader := tm.leader()
	for _, m := range tm.members {
		members := m.Members()
		if len(members) != 3 {
			t.Fatalf("%s sees %d members", m.self.Name, len(members))
		}
		for _, o := range members {
			if !o.Voter || o.Leader != (o.ID == leader.self.ID) {
				t.Errorf("%s sees %+v while %s leads", m.self.Name, o, leader.self.Name)
			}
		}
		if m.Leads() != (m == leader) {
			t.Errorf("%s leads: %v", m.self.Name, m.Leads())
		}
	}
}

func TestAClusterRecoversAfterAllNodesStopped(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	for i, m := range tm.members {
		m.commit(command{ID: "before " + m.self.Name})
		tm.members[(i+1)%3].catchUp()
	}
	for _, m := range tm.members {
		m.stop()
	}
	for _, m := range tm.members {
		m.restart()
	}
	tm.members[1].commit(command{ID: "after"})
	tm.waitEqual()
	want := []string{"before n0", "before n1", "before n2", "after"}
	for _, m := range tm.members {
		got := slices.DeleteFunc(m.machine.applied(), func(id string) bool { return !slices.Contains(want, id) })
		if !slices.Equal(got, want) {
			t.Errorf("%s holds %v, want %v", m.self.Name, got, want)
		}
	}
}

func TestAskAsksEveryMember(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	down := tm.follower()
	down.stop()
	asker := tm.others()[0]
	answers := asker.Ask(within(t, 10*time.Second), "name", nil)
	if len(answers) != 3 {
		t.Fatalf("%d answers, want one for each member", len(answers))
	}
	for _, a := range answers {
		i := slices.IndexFunc(tm.members, func(m *member) bool { return m.self.ID == a.ID })
		switch m := tm.members[i]; {
		case m == down && a.Err == nil:
			t.Error("a stopped node answered")
		case m != down && (a.Err != nil || string(a.Body) != m.self.Name):
			t.Errorf("%s answered %q, %v", m.self.Name, a.Body, a.Err)
		}
	}
	for _, a := range asker.Ask(within(t, 10*time.Second), "no such topic", nil) {
		if a.ID != down.self.ID {
			wantError(t, a.Err, "unknown topic")
		}
	}
}

func TestALargeEntryIsReplicated(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	// Under the race detector on a busy machine, storing this entry outlasts the usual timeouts.
	tm := newTeam(t, 2, func(timing *Timing) { timing.Heartbeat, timing.Attempt = 10*time.Second, patience })
	large := command{ID: "large", Fill: bytes.Repeat([]byte("x"), 1<<20)}
	tm.follower().commit(large)
	for _, m := range tm.members {
		m.catchUp()
		if !m.machine.has("large") {
			t.Errorf("%s does not have it", m.self.Name)
		}
	}
}

func TestASecondNodeOnTheSameDirectoryIsRefused(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 1)
	_, err := raftstore.Open(tm.members[0].dir, nil)
	wantError(t, err, "is in use", "another jeton")
}

func TestAClusterOfOneNode(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 1)
	only := tm.leader()
	only.commit(command{ID: "alone"})
	if err := only.CatchUp(within(t, patience)); err != nil {
		t.Fatal(err)
	}
	only.HandOver(t.Context()) // to nobody, which does no harm
	if err := only.Commit(context.Background(), peer.AnyTerm, command{ID: "still"}.entry()); err != nil {
		t.Fatal(err)
	}
}

func TestAWipedMachineDoesNotAnswerForItsPreviousNode(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	leader := tm.leader()
	wiped, down := tm.others(leader)[0], tm.others(leader)[1]
	previous := wiped.self
	wiped.stop()
	down.stop()
	// The machine and its address stay the same. The fresh directory has another id.
	wiped.dir = t.TempDir()
	wiped.self.ID = peer.NewID()
	wiped.cert = tm.sign(wiped.self.ID)
	wiped.listenAndOpen(false)
	var err error
	tm.eventually("the connections to the previous node to end", func() bool {
		err = leader.wire.call(within(t, patience), previous.ID, rpcTerm, nil, &termAnswer{})
		return !errors.Is(err, peer.ErrLost)
	})
	if !errors.Is(err, peer.ErrUnreached) {
		t.Errorf("%v, want %v", err, peer.ErrUnreached)
	}
	wantError(t, err, "node "+wiped.self.ID+" answers at "+previous.TransportAddress)
	// With it the leader would have a majority.
	ctx := within(t, 500*time.Millisecond)
	if err := leader.CatchUp(ctx); err == nil {
		t.Error("the wiped machine confirmed a leader")
	}
	if err := leader.Commit(ctx, peer.AnyTerm, command{ID: "with one voter of three"}.entry()); err == nil {
		t.Error("the wiped machine acknowledged an entry")
	}
	down.restart()
	tm.leaderOf(leader, down).commit(command{ID: "with two voters of three"})
	// It can join as a new node. The previous one is still a member, and keeps its name.
	wiped.stop()
	wiped.self.Name += "-new"
	wiped.requestJoin(tm.newToken(down))
	wiped.restart()
	wiped.catchUp()
	if !wiped.machine.has("with two voters of three") {
		t.Error("the new node does not follow")
	}
}
