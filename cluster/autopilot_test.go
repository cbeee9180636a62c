package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

// autopilot changes the settings of autopilot at every member.
func (tm *team) autopilot(change func(*Autopilot)) {
	a := autopilotDefaults
	change(&a)
	for _, m := range tm.running() {
		m.registry.autopilot.Store(&a)
	}
}

func withDeath(d time.Duration) func(*Timing) { return func(t *Timing) { t.DeadAfter = d } }

// unreachableFor waits until the member has not answered the leader for that long.
func (tm *team) unreachableFor(m *member, d time.Duration) {
	tm.t.Helper()
	tm.eventually(m.self.Name+" to have been unreachable for "+d.String(), func() bool {
		o, ok := tm.leader().Overview()
		return ok && time.Duration(o.Members[m.self.ID].Silence)*time.Millisecond > d
	})
}

func TestANewNodeIsStableBeforeItVotes(t *testing.T) {
	t.Parallel()
	const stable = 600 * time.Millisecond
	tm := newTeam(t, 1, func(t *Timing) { t.Stabilization = stable })
	// Right after the election of a leader, a new node need not wait.
	wait(t.Context(), stable+200*time.Millisecond)
	began := time.Now()
	tm.join(tm.members[0])
	tm.waitVoters(2)
	if took := time.Since(began); took < stable {
		t.Errorf("it votes %s after its join began, and must be stable for %s first", took, stable)
	}
}

func TestANewClusterDoesNotWaitForStability(t *testing.T) {
	t.Parallel()
	began := time.Now()
	newTeam(t, 3, func(t *Timing) { t.Stabilization = time.Hour })
	t.Logf("three voters after %s", time.Since(began))
}

// Its log may be complete long before its machine is.
func TestAMemberHasCaughtUpOnceItsMachineHas(t *testing.T) {
	t.Parallel()
	leader := newTeam(t, 1).leader()
	for leader.index() <= promotionLag+1 {
		leader.commit(command{ID: peer.NewID()})
	}
	r, _ := leader.leading()
	s, far := newSurvey(leader.Cluster, r), leader.index()-promotionLag
	s.answers["near"] = reported{Status: Status{Index: far}}
	s.answers["behind"] = reported{Status: Status{Index: far - 1, LastIndex: leader.raft.LastIndex()}}
	for id, want := range map[string]bool{"near": true, "behind": false, "unheard": false} {
		if s.caughtUp(id) != want {
			t.Errorf("%s has caught up: %v", id, !want)
		}
	}
}

// The member lacks only a few entries. As the second voter, it would hold up every change until they have arrived.
func TestANewMemberVotesOnlyOnceItHasTheLargeEntriesFromBeforeItsJoin(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 1)
		leader := tm.leader()
		for range 128 { // they fill the first message
			leader.commit(command{ID: peer.NewID()})
		}
		leader.commit(command{ID: "large", Fill: make([]byte, 200<<10)})
		large := leader.index()
		leader.impair(func(size int) time.Duration { return time.Duration(size) * 8 * time.Microsecond })
		joined := tm.join(leader)
		tm.eventually("its promotion", func() bool { return leader.suffrage(joined.self.ID) == raft.Voter })
		if has := joined.raft.LastIndex(); has < large {
			t.Errorf("it was promoted with %d of %d entries", has, large)
		}
	})
}

func TestCleanupOfDeadMembersKeepsTheLeastQuorum(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		const dead = 1500 * time.Millisecond
		tm := newTeam(t, 4, withDeath(dead))
		first := tm.follower()
		first.stop()
		tm.unreachableFor(first, 2*dead)
		if n := len(tm.leader().Members()); n != 4 {
			t.Fatalf("a member was removed without permission: of 4, %d are left", n)
		}
		tm.autopilot(func(a *Autopilot) { a.CleanupDeadServers = true })
		tm.waitVoters(3)
		leader := tm.leader()
		if !leader.registry.Removed(first.self.ID) {
			t.Error("it was removed, and its id was not retired")
		}
		removals := func() (n uint64) {
			for _, m := range tm.running() {
				n += m.Stats().Cleanups
			}
			return n
		}
		tm.eventually("one removal to be counted", func() bool { return removals() == 1 })
		second := tm.follower()
		second.stop()
		tm.unreachableFor(second, 2*dead)
		if n := len(tm.leader().Members()); n != 3 {
			t.Errorf("of 3 members only %d are left, below the least quorum", n)
		}
		tm.leader().commit(command{ID: "two of three"})
	})
}

// The previous leader's overview has it.
func TestTheNextLeaderKnowsHowLongAMemberWasUnreachable(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 5)
		dead := tm.follower()
		dead.stop()
		const long = 2 * time.Second
		tm.unreachableFor(dead, long)
		tm.leader().stop()
		tm.eventually("the next leader to know", func() bool {
			o, ok := tm.leader().Overview()
			return ok && time.Duration(o.Members[dead.self.ID].Silence)*time.Millisecond > long
		})
	})
}

func TestADeadReplicaIsCleanedUpToo(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3, withDeath(1500*time.Millisecond))
		leader := tm.leader()
		replica := tm.join(leader)
		tm.waitVoters(4)
		if err := leader.SetVoting(within(t, patience), replica.self.ID, false); err != nil {
			t.Fatal(err)
		}
		replica.stop()
		tm.autopilot(func(a *Autopilot) { a.CleanupDeadServers = true })
		tm.waitVoters(3)
	})
}

func TestAllMembersReportTheSameFailureTolerance(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3)
		reports := func(tolerance int) {
			t.Helper()
			tm.eventually("every member to report it", func() bool {
				return !slices.ContainsFunc(tm.running(), func(m *member) bool {
					o, ok := m.Overview()
					return !ok || o.FailureTolerance != tolerance
				})
			})
		}
		reports(1)
		down := tm.follower()
		down.stop()
		reports(0)
		if o, _ := tm.leader().Overview(); o.Members[down.self.ID].Healthy || !o.Members[down.self.ID].Silent() {
			t.Errorf("the stopped member: %+v", o.Members[down.self.ID])
		}
		down.restart()
		reports(1)
	})
}

func TestWithoutALeaderThereIsNoOverview(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3)
		alone := tm.follower()
		tm.eventually("it to have an overview", func() bool { _, ok := alone.Overview(); return ok })
		tm.split([]*member{alone}, tm.others(alone))
		tm.eventually("the overview to expire", func() bool { _, ok := alone.Overview(); return !ok })
		tm.heal()
		tm.eventually("it to have an overview again", func() bool { _, ok := alone.Overview(); return ok })
	})
}

// Only the first question may take as long as the caller allows.
func TestACutOffMemberDelaysOnlyOneQuestion(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3)
		asker, cut := tm.leader(), tm.follower()
		ask := func(d time.Duration) []peer.Answer { return asker.Ask(within(t, d), "name", nil) }
		answered := func(answers []peer.Answer) bool {
			return slices.ContainsFunc(answers, func(a peer.Answer) bool { return a.ID == cut.self.ID && a.Err == nil })
		}
		tm.split([]*member{cut}, tm.others(cut))
		if answered(ask(time.Second)) {
			t.Fatal("it answers")
		}
		began := time.Now()
		if answered(ask(patience)) {
			t.Fatal("it answers")
		}
		if took := time.Since(began); took > patience/2 {
			t.Errorf("the second question took %s", took)
		}
		tm.heal()
		tm.eventually("its answer", func() bool { return answered(ask(patience)) })
	})
}

// Otherwise autopilot would wait for ever for a new node of an idle cluster to catch up.
func TestTheLastTermMayBeThatOfASnapshot(t *testing.T) {
	snapshot := map[string]string{"last_log_index": "0", "last_log_term": "0", "last_snapshot_index": "15", "last_snapshot_term": "2"}
	if got := lastTerm(snapshot); got != 2 {
		t.Errorf("term %d after a snapshot of term 2", got)
	}
	after := map[string]string{"last_log_index": "16", "last_log_term": "3", "last_snapshot_index": "15", "last_snapshot_term": "2"}
	if got := lastTerm(after); got != 3 {
		t.Errorf("term %d after an entry of term 3", got)
	}
}
