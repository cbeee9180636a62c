package cluster

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"jeton/cluster/peer"
)

// slowDisks gives each member a disk that takes 200 to 600 ms for a write.
func (tm *team) slowDisks(chance *rand.Rand) {
	for _, m := range tm.members {
		m.slowDisk(time.Duration(200+chance.IntN(401)) * time.Millisecond)
	}
}

// wantLastingLeader checks that the member is ready to lead, and that no election follows.
func (tm *team) wantLastingLeader(want *member) {
	tm.t.Helper()
	term, ready := want.leading()
	time.Sleep(5 * time.Second)
	if !ready || !want.leadsIn(term.term) {
		tm.t.Errorf("%s was ready to lead: %v; five seconds later, %s leads", want.self.Name, ready, tm.leader().self.Name)
	}
}

func TestAHandoverOnSlowDisksEndsWithTheNamedLeader(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		tm.autopilot(func(a *Autopilot) { a.ReplaceSlowLeader = false })
		chance := rand.New(rand.NewPCG(1, 2))
		for round := range 22 {
			tm.slowDisks(chance)
			caller, next := tm.members[chance.IntN(3)], tm.others(leader)[chance.IntN(2)]
			leader.commit(command{ID: fmt.Sprint("the successor may still be writing this ", round)})
			if err := caller.TransferLeadership(within(tm.t, patience), next.self.ID); err != nil {
				tm.t.Errorf("round %d: %v", round, err)
			}
			tm.wantLastingLeader(next)
			leader = tm.leader()
		}
	})
}

func TestALeaderOnSlowDisksCanBeRemovedOrDemoted(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(tm *team, leader *member) error{
		"removed at a follower": func(tm *team, leader *member) error {
			return tm.follower().Remove(within(tm.t, patience), leader.self.ID)
		},
		"demoted at itself": func(tm *team, leader *member) error {
			return leader.SetVoting(within(tm.t, patience), leader.self.ID, false)
		},
	} {
		t.Run(name, func(t *testing.T) {
			halfBroken(t, func(tm *team, leader *member) {
				for _, m := range tm.members {
					m.slowDisk(600 * time.Millisecond)
				}
				if err := change(tm, leader); err != nil {
					tm.t.Fatal(err)
				}
				tm.wantLastingLeader(tm.leaderOf(tm.others(leader)...))
			})
		})
	}
}

func TestAHandoverWaitsForASuccessorThatIsCatchingUp(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		next := tm.follower()
		next.slowDisk(2 * time.Second)
		leader.commit(command{ID: "stored late at the successor"})
		time.AfterFunc(time.Second, func() { next.slowDisk(0) })
		tm.transfer(leader, next.self.ID)
		tm.wantLastingLeader(next)
	})
}

func TestAHandoverThatFailsSaysWhoLeadsAndWritesContinue(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(leader, next *member){
		"the successor answers, but gets no large entries": func(leader, next *member) {
			leader.team.delays.Store([2]string{leader.self.ID, next.self.ID}, linkDelay(dropsLargePackets))
			leader.proposeLarge()
		},
		"the successor vanishes while it catches up": func(leader, next *member) {
			next.slowDisk(time.Second)
			leader.commit(command{ID: "stored late at the successor"})
			time.AfterFunc(100*time.Millisecond, func() { leader.team.split([]*member{next}, leader.team.others(next)) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			halfBroken(t, func(tm *team, leader *member) {
				next := tm.follower()
				fault(leader, next)
				outcome := make(chan error, 1)
				go func() { outcome <- leader.TransferLeadership(within(tm.t, patience), next.self.ID) }()
				for i := range 5 {
					time.Sleep(time.Second)
					if err := leader.Commit(within(tm.t, time.Second), peer.AnyTerm, command{ID: fmt.Sprint(i)}.entry()); err != nil {
						tm.t.Errorf("write %d: %v", i, err)
					}
				}
				wantRefusal(tm.t, <-outcome, leader.self.Name+" leads", next.self.Name)
				tm.wantLastingLeader(leader)
			})
		})
	}
}

func TestAHandoverThatOutlastsItsCallerHasAnUnknownOutcome(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		tm.autopilot(func(a *Autopilot) { a.ReplaceSlowLeader = false })
		next := tm.follower()
		next.slowDisk(900 * time.Millisecond)
		if err := leader.TransferLeadership(within(tm.t, 500*time.Millisecond), next.self.ID); !errors.Is(err, peer.ErrOutcomeUnknown) {
			tm.t.Errorf("got %v, want an unknown outcome", err)
		}
		tm.eventually("the successor to lead", next.Leads)
	})
}

func TestAPreviousLeaderWithholdsItsCampaignUntilItsSuccessorLeads(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		// HandOver may choose either follower, and one with a fast disk can win before HandOver returns.
		followers := tm.others(leader)
		for _, m := range followers {
			m.slowDisk(300 * time.Millisecond)
		}
		if leader.HandOver(tm.t.Context()); leader.mayCampaign() {
			tm.t.Error("the previous leader may campaign during its successor's election")
		}
		tm.leaderOf(followers...).commit(command{ID: "written by the successor"})
		if leader.catchUp(); !leader.mayCampaign() {
			tm.t.Error("the previous leader could not replace its successor")
		}
	})
}

// Raft goes through the voters in order, so the first voter sends its requests only after it has stored its own vote.
// It then waits for 1.5 to 3 s if its disk is fast. Here, the three writes of a vote take 2.7 s.
func TestACandidateWaitsForTheVotesOfSlowDisks(t *testing.T) {
	halfBroken(t, func(tm *team, first *member) {
		tm.autopilot(func(a *Autopilot) { a.ReplaceSlowLeader = false })
		leader := tm.follower()
		leader.takeLeadership()
		first.slowDisk(900 * time.Millisecond)
		time.Sleep(promised) // its disk is measured
		for _, m := range tm.others(first) {
			m.slowDisk(900 * time.Millisecond)
		}
		term := leader.raft.CurrentTerm()
		_ = leader.transferOnce(first.self.ID)
		tm.eventually("a leader", func() bool {
			return slices.ContainsFunc(tm.members, func(m *member) bool { return m.Leads() && m.raft.CurrentTerm() > term })
		})
		if elections := first.raft.CurrentTerm() - term; !first.Leads() || elections != 1 {
			tm.t.Errorf("%s leads after %d elections", first.name(first.leaderID()), elections)
		}
	})
}

func TestASuccessorThatEndsDuringAHandoverBlocksWritesOnlyBriefly(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		next := tm.follower()
		next.stop() // just after it has responded to the leader's poll
		_ = leader.transferOnce(next.self.ID)
		if err := leader.Commit(within(tm.t, 2*time.Second), peer.AnyTerm, command{ID: "after the handover"}.entry()); err != nil {
			tm.t.Error(err)
		}
	})
}

func TestAFailedHandoverBlocksWritesNoLongerIfTheLeadersDiskIsSlow(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		tm.autopilot(func(a *Autopilot) { a.ReplaceSlowLeader = false })
		next := tm.follower()
		leader.slowDisk(850 * time.Millisecond)
		time.Sleep(promised) // its disk is measured
		tm.sever([]*member{leader}, []*member{next})
		leader.commit(command{ID: "missing at the successor"})
		began := time.Now()
		if _ = leader.transferOnce(next.self.ID); time.Since(began) > 3*time.Second {
			tm.t.Errorf("Raft refused writes for %s", time.Since(began))
		}
		tm.heal()
	})
}
