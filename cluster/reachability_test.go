package cluster

import (
	"slices"
	"testing"
	"time"

	"jeton/internal/codes"
	"jeton/internal/testing/testkit"
)

// Its heartbeats arrive, so Raft alone would keep it, and no other node could answer.
func TestALeaderThatOthersCannotCallHandsOverAndIsNotElectedAgain(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		// With a long heartbeat, a busy machine causes no election.
		tm := newTeam(t, 5, func(t *Timing) { t.Heartbeat = time.Second })
		deaf := tm.leader()
		others := tm.others(deaf)
		tm.refuse(deaf)
		var next *member
		tm.eventually("another leader that all others can call", func() bool {
			next = tm.leaderOf(others...)
			return next != deaf
		})
		for _, m := range others {
			m.commit(command{ID: "at " + m.self.Name})
		}
		if deaf.journal.Count("cannot call it, so it hands leadership over") == 0 {
			t.Error("the log of the previous leader says nothing")
		}
		// It is not elected again while there is another candidate.
		next.stop()
		rest := tm.others(deaf, next)
		if again := tm.leaderOf(rest...); again == deaf {
			t.Error("it was elected again")
		}
		rest[0].commit(command{ID: "later"})
		tm.heal()
		deaf.catchUp()
		tm.eventually("it to be called again", func() bool { return !rest[0].reachability.refusesVote(deaf.self.ID) })
	})
}

// Otherwise it would lose time in its next election.
func TestMembersCallThePreviousLeaderAgain(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	leader := tm.leader()
	m, previous := tm.others(leader)[0], tm.others(leader)[1]
	r := m.reachability
	r.mu.Lock()
	r.uncallable = spans{previous.self.ID: {}}
	r.mu.Unlock()
	tm.eventually("it to be called again", func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return len(r.uncallable) == 0
	})
}

func TestAMemberThatCannotCallItsLeaderIsUnhealthy(t *testing.T) {
	t.Parallel()
	leader := newTeam(t, 1).leader()
	s := newSurvey(leader.Cluster, leader.leaderTerm.Load())
	for ms, healthy := range map[int64]bool{0: true, 100: true, 60_000: false} {
		s.answers["other"] = reported{Status: Status{LastIndex: 1, Uncallable: ms}}
		if got := s.stats("other").LastContact >= 0; got != healthy {
			t.Errorf("calls have failed for %s: healthy %v", time.Duration(ms)*time.Millisecond, got)
		}
		if why := s.whyUnhealthy("other"); why.Is(codes.ProblemLeaderLink) == healthy {
			t.Errorf("calls have failed for %d ms, and the cause is: %s", ms, why)
		}
	}
}

// The leader and another node are behind a firewall that lets nobody in. If the leader handed
// over to that node, the others could not call the new leader either.
func TestAnUncallableLeaderHandsOverToTheOtherSide(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 5, func(t *Timing) { t.Heartbeat = time.Second })
		leader := tm.leader()
		behind := []*member{leader, tm.others(leader)[0]}
		others := tm.others(behind...)
		tm.refuseCalls(others, behind)
		tm.eventually("a leader that the others can call", func() bool { return !slices.Contains(behind, tm.leaderOf(others...)) })
		others[0].commit(command{ID: "later"})
	})
}

// Only the leader can tell such a member from a stopped one.
func TestALeaderReportsMembersThatItCannotCall(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3)
		leader := tm.leader()
		deaf, down := tm.others(leader)[0], tm.others(leader)[1]
		uncallable := func(m *member) bool {
			o, _ := leader.Overview()
			return o.Members[m.self.ID].Uncallable
		}
		tm.refuse(deaf)
		tm.eventually("the leader to report it", func() bool { return uncallable(deaf) })
		tm.eventually("its log to say so", func() bool { return deaf.journal.Count("hears this node and cannot call it") == 1 })
		tm.heal()
		tm.eventually("it to be called again", func() bool { return !uncallable(deaf) })
		down.stop()
		tm.eventually("the stopped member to be unreachable", func() bool {
			o, ok := leader.Overview()
			return ok && o.Members[down.self.ID].Silent()
		})
		if uncallable(down) {
			t.Error("a stopped member counts as uncallable")
		}
	})
}
