package cluster

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

// surveyWithDead returns a survey in which the member has been unreachable for long.
func (m *member) surveyWithDead(r *leaderTerm, dead string) *survey {
	s := newSurvey(m.Cluster, r)
	s.watched, s.before[dead] = time.Hour, time.Hour
	return s
}

// allIDs returns the ids of the members.
func (m *member) allIDs() (ids []string) {
	for _, s := range m.configuration() {
		ids = append(ids, string(s.ID))
	}
	return ids
}

func TestASuspendedLeaderDoesNotBlameTheMembers(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	leader, other := tm.leader(), tm.follower()
	s := newSurvey(leader.Cluster, leader.leaderTerm.Load())
	tm.eventually("the other's answer", func() bool {
		s.ask(within(t, patience), leader.allIDs())
		_, ok := s.latest(other.self.ID)
		return ok
	})
	leader.clock.advance(48 * time.Hour)
	for _, id := range append(leader.allIDs(), "unheard") {
		if unanswered, _ := s.unanswered(id); unanswered >= time.Minute || s.dead(id, time.Minute) {
			t.Errorf("%s was not asked for two days, and counts as unreachable for %s", id, unanswered)
		}
	}
}

func TestAMemberThatDoesNotAnswerForLongIsDead(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	leader, gone := tm.leader(), tm.follower()
	gone.stop()
	s := newSurvey(leader.Cluster, leader.leaderTerm.Load())
	for range time.Minute/time.Second + 1 {
		s.ask(within(t, patience), leader.allIDs())
		leader.clock.advance(time.Second)
	}
	if !s.dead(gone.self.ID, time.Minute) {
		unanswered, _ := s.unanswered(gone.self.ID)
		t.Errorf("asked for a minute, and unreachable for %s", unanswered)
	}
}

func TestTheAgeOfAnOverviewDoesNotCount(t *testing.T) {
	t.Parallel()
	leader := newLone() // a running autopilot would replace the overview
	defer leader.cancel()
	leader.takeOverview(peer.Overview{Members: map[string]peer.MemberHealth{"other": {Silence: 1000}}})
	leader.clock.advance(48 * time.Hour)
	s := newSurvey(leader.Cluster, nil)
	if unanswered, known := s.unanswered("other"); !known || unanswered > time.Minute {
		t.Errorf("unreachable for %s, want about one second: %v", unanswered, known)
	}
}

func TestASuspendedLeaderRemovesNoRunningMember(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 5, withDeath(time.Minute))
		tm.autopilot(func(a *Autopilot) { a.CleanupDeadServers = true })
		for range 5 {
			leader := tm.leader()
			leader.clock.advance(2 * time.Minute)
			wait(t.Context(), 6*tm.timing.Survey)
			if n := len(tm.leader().Members()); n != 5 {
				t.Fatalf("of 5 running members %d are left", n)
			}
		}
	})
}

// Whatever the survey says, the member is asked once more.
func TestAMemberThatAnswersIsNotCleanedUp(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 4, withDeath(time.Minute))
	leader, alive := tm.leader(), tm.follower()
	tm.autopilot(func(a *Autopilot) { a.CleanupDeadServers = true })
	p := newPilot(leader.Cluster, leader.leaderTerm.Load())
	p.survey = leader.surveyWithDead(p.survey.leaderTerm, alive.self.ID)
	p.cleanUp(alive.self.ID)
	if !leader.inCluster(alive.self.ID) || leader.registry.Removed(alive.self.ID) {
		t.Error("it was removed although it answers")
	}
}

func TestACleanupEndsWithItsTerm(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 4, withDeath(time.Hour))
	leader, gone := tm.leader(), tm.follower()
	gone.stop()
	tm.autopilot(func(a *Autopilot) { a.CleanupDeadServers = true })
	now := leader.leaderTerm.Load()
	previous := newPilot(leader.Cluster, &leaderTerm{term: now.term - 1, grants: map[string]grant{}})
	previous.survey = leader.surveyWithDead(previous.survey.leaderTerm, gone.self.ID)
	previous.cleanUp(gone.self.ID)
	if !leader.inCluster(gone.self.ID) || leader.registry.Removed(gone.self.ID) {
		t.Fatal("a cleanup of an earlier term was carried out")
	}
	present := newPilot(leader.Cluster, now)
	present.survey = leader.surveyWithDead(now, gone.self.ID)
	present.cleanUp(gone.self.ID)
	if leader.inCluster(gone.self.ID) {
		t.Error("a cleanup was not carried out in its own term")
	}
}

func TestAMemberThatAnswersTheSurveyIsReachable(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 2)
	leader, holder := tm.leader(), tm.follower()
	r := leader.leaderTerm.Load()
	leader.admission.unreachable.note(holder.self.ID, r.term, 0)
	newSurvey(leader.Cluster, r).ask(within(t, patience), leader.allIDs())
	if since := leader.admission.unreachable.note(holder.self.ID, r.term, time.Hour); since != time.Hour {
		t.Errorf("unreachable since %v, although it has answered", since)
	}
}

// A leader may be replaced between its decision and the entry.
func TestDecisionsAreValidOnlyInTheirTerm(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	previous := tm.leader()
	r := previous.leaderTerm.Load()
	others := tm.others(previous)
	next, id := others[0], others[1].self.ID
	tm.transfer(previous, next.self.ID)
	tm.eventually("the next to lead", func() bool { return tm.leader() == next })
	if err := previous.membership.retireAndRemove(within(t, patience), r, id); !errors.Is(err, peer.ErrNotLeader) {
		t.Errorf("%v, want ErrNotLeader", err)
	}
	if err := previous.membership.recordVoting(within(t, patience), r, id, false); !errors.Is(err, peer.ErrNotLeader) {
		t.Errorf("%v, want ErrNotLeader", err)
	}
	previous.catchUp()
	if previous.registry.Removed(id) || previous.registry.Replica(id) || !next.inCluster(id) {
		t.Error("the next leader carried out a decision of the previous one")
	}
	if err := previous.Remove(within(t, patience), id); err != nil {
		t.Errorf("a request through the previous leader: %v", err)
	}
}

// Otherwise the cluster would be green with two voters while the third is being replaced.
func TestANewLeaderExpectsItsVotersBeforeItsFirstSurvey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone()
		l.expectVoters([]raft.Server{{ID: "a"}, {ID: "b"}, {ID: "c"}})
		var afterRemoval peer.Overview
		if l.expect(&afterRemoval, []string{"a", "b"}); afterRemoval.Expected != 1 {
			t.Errorf("it expects a failure tolerance of %d, want 1", afterRemoval.Expected)
		}
	})
}

// A leader of 0.9.0 sends the tolerance that it expects, but not the voters.
func TestANewLeaderKeepsExpectingTheVoterThatThePreviousOneMissed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone()
		l.takeOverview(peer.Overview{Expected: 1})
		l.expectVoters([]raft.Server{{ID: "a"}, {ID: "b"}})
		for survey := range 2 {
			var o peer.Overview
			if l.expect(&o, []string{"a", "b"}); o.Expected != 1 {
				t.Fatalf("survey %d expects a failure tolerance of %d, want 1", survey, o.Expected)
			}
			l.takeOverview(o)
		}
	})
}
