package cluster

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/cluster/slowness"
	"jeton/internal/codes"
	"jeton/internal/testing/testkit"
)

// promised is how soon a half-broken leader is replaced, and a slow member is named.
const promised = 15 * time.Second

// halfBroken tells a story about three voters with the default times, in virtual time.
func halfBroken(t *testing.T, story func(tm *team, leader *member)) {
	t.Helper()
	t.Parallel()
	if testkit.RealTime {
		t.Skip("the race detector is on, so its waits would really take minutes or hours")
	}
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3, func(timing *Timing) { *timing = Timing{Stabilization: time.Second} })
		defer tm.repairAll()
		tm.settings(Freshness{Lease: 5 * time.Second})
		time.Sleep(10 * time.Second) // all disks are measured
		story(tm, tm.leader())
	})
}

func (tm *team) repairAll() {
	for _, m := range tm.members {
		m.slowDisk(0)
		m.starved.Store(false)
	}
	tm.delays.Clear()
}

func (m *member) slowDisk(write time.Duration) { m.writeTime.Store(int64(write)) }

func (m *member) impair(delay linkDelay) { m.team.delays.Store(m.self.ID, delay) }

// dropsLargePackets is a link whose MTU is too large for the path.
func dropsLargePackets(size int) time.Duration {
	if size > 8900 {
		return time.Minute
	}
	return 0
}

// lossy returns a link that has to resend two messages in five.
func lossy() linkDelay {
	var mu sync.Mutex
	chance := rand.New(rand.NewPCG(1, 2))
	return func(int) time.Duration {
		mu.Lock()
		defer mu.Unlock()
		if chance.IntN(5) < 2 {
			return 200 * time.Millisecond
		}
		return 0
	}
}

// commitFor proposes entries for that long, whatever their outcome.
func (m *member) commitFor(d time.Duration) {
	ctx := within(m.team.t, d)
	for ; ctx.Err() == nil; wait(ctx, 300*time.Millisecond) {
		_ = m.Commit(ctx, peer.AnyTerm, command{ID: fmt.Sprint(time.Now())}.entry())
	}
}

// proposeLarge does not retry, so only this leader has the entry.
func (m *member) proposeLarge() {
	_ = m.Commit(within(m.team.t, time.Second), m.raft.CurrentTerm(), command{ID: "large", Fill: make([]byte, 100<<10)}.entry())
}

// wantFindings checks for ten seconds that the leader reports exactly these kinds.
func (tm *team) wantFindings(kinds map[*member]codes.ProblemKind) {
	tm.t.Helper()
	want := map[string]codes.ProblemKind{}
	for m, kind := range kinds {
		want[m.self.ID] = kind
	}
	for range 10 {
		if got := tm.leader().slowMembers(); !maps.EqualFunc(got, want, func(p codes.Problem, k codes.ProblemKind) bool { return p.Is(k) }) {
			tm.t.Fatalf("the findings are %v, want %v", got, want)
		}
		time.Sleep(time.Second)
	}
}

// wantLeasesFor checks for that long that the members can answer checks.
func (tm *team) wantLeasesFor(d time.Duration, members []*member) {
	tm.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		if i := slices.IndexFunc(members, func(m *member) bool { return !m.leased() }); i >= 0 {
			tm.t.Errorf("%s has no lease", members[i].self.Name)
			return
		}
	}
}

func (tm *team) wantStepDowns(want uint64) {
	tm.t.Helper()
	var got uint64
	for _, m := range tm.running() {
		got += m.Stats().StepDowns
	}
	if got != want {
		tm.t.Fatalf("leaders have stepped down %d times, want %d", got, want)
	}
}

// wantReplaced checks that a different node leads, and commits within a second.
func (tm *team) wantReplaced(previous *member) {
	tm.t.Helper()
	other := tm.others(previous)[0]
	err := other.Commit(within(tm.t, time.Second), peer.AnyTerm, command{ID: fmt.Sprint(time.Now())}.entry())
	if err != nil || other.leaderID() == previous.self.ID {
		tm.t.Fatalf("%s leads, and a commit returns %v", other.name(other.leaderID()), err)
	}
}

func (tm *team) wantFindingsClear() {
	tm.t.Helper()
	tm.repairAll()
	time.Sleep(slowness.ClearAfter + 5*time.Second)
	tm.wantFindings(nil)
}

func (m *member) takeLeadership() {
	m.team.t.Helper()
	if err := m.TransferLeadership(within(m.team.t, patience), m.self.ID); err != nil {
		m.team.t.Fatal(err)
	}
	m.team.eventually("the transfer", func() bool { return m.team.leader() == m })
}

func TestALeaderWithASlowDiskIsReplacedAndNamed(t *testing.T) {
	t.Parallel()
	for _, write := range []time.Duration{400 * time.Millisecond, 2 * time.Second} {
		t.Run(write.String(), func(t *testing.T) {
			halfBroken(t, func(tm *team, leader *member) {
				leader.slowDisk(write)
				var committing sync.WaitGroup
				committing.Go(func() { tm.others(leader)[0].commitFor(promised) })
				tm.wantLeasesFor(promised, tm.others(leader))
				committing.Wait()
				tm.wantReplaced(leader)
				tm.wantFindings(map[*member]codes.ProblemKind{leader: codes.ProblemDiskSlow})
				testkit.WantIn(tm.t, tm.leader().slowMembers()[leader.self.ID].String(), "takes "+write.String(), "revocations wait for n0", "it is safe to stop n0")
				tm.wantFindingsClear()
				tm.wantStepDowns(1)
			})
		})
	}
}

func TestANodeStepsDownOnceInTenMinutes(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		leader.slowDisk(400 * time.Millisecond)
		time.Sleep(promised)
		tm.wantReplaced(leader)
		tm.wantFindingsClear()
		leader.takeLeadership()
		leader.slowDisk(400 * time.Millisecond)
		time.Sleep(8 * time.Minute)
		tm.wantStepDowns(1)
		time.Sleep(2 * time.Minute)
		tm.wantReplaced(leader)
	})
}

func TestASlowLeaderStaysWhenSteppingDownIsOffOrCannotHelp(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		prepare func(*team)
		advice  string
	}{
		"the setting is off": {func(tm *team) { tm.autopilot(func(a *Autopilot) { a.ReplaceSlowLeader = false }) }, "transfer-leadership"},
		"a voter is down":    {func(tm *team) { tm.follower().stop() }, "do not stop n0"},
	} {
		t.Run(name, func(t *testing.T) {
			halfBroken(t, func(tm *team, leader *member) {
				c.prepare(tm)
				leader.slowDisk(400 * time.Millisecond)
				leader.commitFor(promised)
				tm.wantFindings(map[*member]codes.ProblemKind{leader: codes.ProblemDiskSlow})
				testkit.WantIn(tm.t, leader.slowMembers()[leader.self.ID].Remedy, c.advice)
				if n := leader.journal.Count("code=disk_slow"); n != 1 {
					tm.t.Errorf("the finding was logged %d times", n)
				}
				tm.wantStepDowns(0)
			})
		})
	}
}

func TestEquallySlowDisksBlameNobody(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		for _, m := range tm.members {
			m.slowDisk(400 * time.Millisecond)
		}
		leader.commitFor(promised)
		tm.repairAll()
		tm.wantFindings(nil)
		tm.wantStepDowns(0)
	})
}

func TestATransferAvoidsASlowVoter(t *testing.T) {
	t.Parallel()
	for i := range 2 {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			halfBroken(t, func(tm *team, leader *member) {
				slow, well := tm.others(leader)[i], tm.others(leader)[1-i]
				slow.slowDisk(300 * time.Millisecond)
				time.Sleep(promised)
				leader.HandOver(tm.t.Context())
				if next := tm.leader(); next != well {
					tm.t.Errorf("%s leads", next.self.Name)
				}
			})
		})
	}
}

func TestALeaderWhoseLargeMessagesAreLostIsReplacedAndNamed(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		leader.impair(dropsLargePackets)
		leader.proposeLarge()
		tm.wantLeasesFor(promised-time.Second, tm.members)
		tm.wantReplaced(leader)
		time.Sleep(slowness.ClearAfter)
		tm.wantFindings(map[*member]codes.ProblemKind{leader: codes.ProblemMessagesLost})
		tm.wantFindingsClear()
		tm.waitEqual()
	})
}

func TestStalledCommitsAreReportedWhileTheLeaderStays(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		tm.autopilot(func(a *Autopilot) { a.ReplaceSlowLeader = false })
		for _, m := range tm.members {
			m.slowDisk(300 * time.Millisecond) // too quick to explain the stall
		}
		leader.impair(dropsLargePackets)
		leader.proposeLarge()
		time.Sleep(promised)
		tm.wantFindings(map[*member]codes.ProblemKind{leader: codes.ProblemCommitsStalled})
		testkit.WantIn(tm.t, leader.slowMembers()[leader.self.ID].String(), "do not reach n1, n2", "MTU")
		tm.wantFindingsClear()
	})
}

// The other voters cannot reach each other for a while, so only the node with the longest log can win.
func TestALeaderThatWinsAgainAndCannotCommitStepsDownAgain(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		others, term := tm.others(leader), leader.raft.CurrentTerm()
		leader.impair(dropsLargePackets)
		leader.proposeLarge()
		tm.eventually("the leader to step down", leader.stepDown.underWay)
		tm.split(others[:1], others[1:])
		tm.eventually("the same node to win", func() bool { return leader.Leads() && leader.raft.CurrentTerm() > term })
		tm.heal()
		time.Sleep(promised)
		tm.wantReplaced(leader)
		tm.wantStepDowns(2)
	})
}

func TestALeaderWithoutFileDescriptorsIsReplacedAndNamed(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		leader.starved.Store(true)
		time.Sleep(promised)
		tm.wantReplaced(leader)
		tm.wantFindings(map[*member]codes.ProblemKind{leader: codes.ProblemDescriptorsLow})
		tm.wantFindingsClear()
	})
}

func TestALossyLinkIsNamedAndMovesNoLeader(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		follower := tm.follower()
		follower.impair(lossy())
		time.Sleep(2 * promised) // chance decides how soon
		tm.wantFindings(map[*member]codes.ProblemKind{follower: codes.ProblemSlow})
		tm.wantFindingsClear()

		leader.impair(lossy())
		time.Sleep(2 * promised)
		tm.wantFindings(map[*member]codes.ProblemKind{leader: codes.ProblemLeaderSlow})
		tm.wantStepDowns(0)
	})
}

func TestARevocationWaitsForAtMostTwoWritesOfASlowFollower(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		const write = 400 * time.Millisecond
		tm.follower().slowDisk(write)
		leader.commitFor(promised)
		var revoking sync.WaitGroup
		revoking.Go(func() { leader.commitFor(promised) })
		for i := range 60 {
			revoking.Go(func() {
				began := time.Now()
				if leader.revokeSoon(command{ID: fmt.Sprint(i)}); time.Since(began) >= time.Second {
					tm.t.Errorf("revocation %d took %v", i, time.Since(began))
				}
			})
			time.Sleep(250 * time.Millisecond)
		}
		revoking.Wait()
	})
}

func TestALeaderStaysIfSteppingDownWouldDoHarm(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(leader *member, others []*member){
		"the others have slow disks": func(leader *member, others []*member) {
			others[0].slowDisk(400 * time.Millisecond)
			others[1].slowDisk(400 * time.Millisecond)
			time.Sleep(promised)
			leader.starved.Store(true)
		},
		"the others cannot reach each other": func(leader *member, others []*member) {
			leader.team.split(others[:1], others[1:])
			leader.impair(dropsLargePackets)
			leader.proposeLarge()
		},
		"a large entry crosses a link of 1 Mbit/s": func(leader *member, _ []*member) {
			leader.impair(func(size int) time.Duration { return time.Duration(size) * 8 * time.Microsecond })
			_ = leader.Commit(within(leader.team.t, time.Second), peer.AnyTerm, command{ID: "large", Fill: make([]byte, 700<<10)}.entry())
		},
	} {
		t.Run(name, func(t *testing.T) {
			halfBroken(t, func(tm *team, leader *member) {
				fault(leader, tm.others(leader))
				tm.wantLeasesFor(2*promised, tm.members)
				tm.wantStepDowns(0)
			})
		})
	}
}
