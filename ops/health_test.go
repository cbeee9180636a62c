package ops

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/clustersettings"
)

func TestTheVoterStatusNamesUnreachableVoters(t *testing.T) {
	w := newWorld(t)
	n, other, replica := w.node(), w.node(), w.node()
	n.bootstrap()
	other.Dead, replica.Dead, replica.Member.Voter = true, true, false
	r := n.VoterStatus(t.Context())
	if r.Voters != 2 || r.Needed() != 2 || r.Answering() != 1 || !slices.Equal(r.Unreachable, []string{other.Member.Name}) {
		t.Errorf("%+v", r)
	}
}

func TestMembersAreAskedOnceForConcurrentRequests(t *testing.T) {
	n := oneNode(t)
	began := time.Now()
	var waiting sync.WaitGroup
	for range 50 {
		waiting.Go(func() {
			for range 5 { // as a health request that waits
				_, err := n.Health(t.Context(), n.operator)
				_, errNodes := n.Nodes(t.Context(), n.operator)
				if err := errors.Join(err, errNodes); err != nil {
					t.Error(err)
				}
			}
		})
	}
	waiting.Wait()
	if most := int64(time.Since(began)/surveyEvery) + 1; n.Peers.Asked.Load() > most {
		t.Errorf("the members were asked %d times, want %d at the most", n.Peers.Asked.Load(), most)
	}
}

func TestAChangeOfTheMembersShowsAtOnce(t *testing.T) {
	w := newWorld(t)
	n := w.node()
	n.bootstrap()
	for want := 1; want <= 3; want++ {
		if h, err := n.Health(t.Context(), n.operator); err != nil || h.NumberOfNodes != want {
			t.Errorf("%d nodes, %v; want %d", h.NumberOfNodes, err, want)
		}
		w.node()
	}
}

func TestAMemberThatHasJustStoppedIsNoticedAtOnce(t *testing.T) {
	w := newWorld(t)
	n, other := w.node(), w.node()
	n.bootstrap()
	for dead, want := range []int{2, 1} {
		other.Dead = dead == 1
		if h, err := n.Health(t.Context(), n.operator); err != nil || h.NumberOfNodes != want {
			t.Errorf("%d nodes, %v; want %d", h.NumberOfNodes, err, want)
		}
	}
}

func TestUnauthenticatedProbesAskTheMembersOncePerSecond(t *testing.T) {
	n := oneNode(t)
	n.VoterStatus(t.Context())
	n.survey.at = n.survey.at.Add(voterStatusMaxAge * 1000) // as if it had just been
	asked := n.Peers.Asked.Load()
	n.VoterStatus(t.Context())
	if n.Peers.Asked.Load() != asked {
		t.Error("unauthenticated requests can cause any number of surveys")
	}
}

func TestHealth(t *testing.T) {
	// One letter a node: L leads and votes, v votes, n does not vote yet;
	// a small x behind it: it does not answer.
	for members, want := range map[string]Health{
		"":             {Status: "red"},
		"L":            {Status: "green", NumberOfNodes: 1},
		"v":            {Status: "red", NumberOfNodes: 1},
		"L v v":        {Status: "green", NumberOfNodes: 3, FailureTolerance: 1},
		"L v vx":       {Status: "yellow", NumberOfNodes: 2},
		"L v n":        {Status: "yellow", NumberOfNodes: 3},
		"L v nx":       {Status: "yellow", NumberOfNodes: 2},
		"L vx vx":      {Status: "red", NumberOfNodes: 1},
		"L vx":         {Status: "red", NumberOfNodes: 1},
		"L vx n n":     {Status: "red", NumberOfNodes: 3},
		"v v v":        {Status: "red", NumberOfNodes: 3},
		"Lx v v":       {Status: "red", NumberOfNodes: 2},
		"L v v vx":     {Status: "yellow", NumberOfNodes: 3},
		"L v vx vx":    {Status: "red", NumberOfNodes: 2},
		"L v v vx vx":  {Status: "yellow", NumberOfNodes: 3},
		"n L v v":      {Status: "yellow", NumberOfNodes: 4, FailureTolerance: 1},
		"nx nx nx L v": {Status: "yellow", NumberOfNodes: 2},
	} {
		t.Run(members, func(t *testing.T) {
			w := newWorld(t)
			observer := w.node()
			w.Nodes = nil // it asks, and is no member
			for _, letter := range members {
				switch letter {
				case 'L', 'v', 'n':
					n := w.node()
					n.Member.Leader, n.Member.Voter = letter == 'L', letter != 'n'
				case 'x':
					w.Nodes[len(w.Nodes)-1].Dead = true
				}
			}
			want.Consistency = clustersettings.Lease
			observer.Peers.LeaderReport = &peer.Overview{FailureTolerance: 1}
			got, err := observer.Health(t.Context(), observer.operator)
			if (got.Reason == "") != (got.Status == "green") {
				t.Errorf("%s, because of %q", got.Status, got.Reason)
			}
			got.Reason = ""
			if err != nil || got != want {
				t.Errorf("%+v, %v; want %+v", got, err, want)
			}
		})
	}
}

// Operators who wait for green rely on the failure tolerance beside it.
func TestHealthIsNotGreenBeforeTheLeaderCountsTheNewestVoter(t *testing.T) {
	w := newWorld(t)
	n := w.node() // the leader
	w.node()
	w.node()
	for tolerance, want := range []string{"yellow", "green"} {
		n.Peers.LeaderReport = &peer.Overview{FailureTolerance: tolerance}
		if h, err := n.Health(t.Context(), n.operator); err != nil || h.Status != want || h.FailureTolerance != tolerance {
			t.Errorf("%+v, %v; want %s with %d", h, err, want, tolerance)
		}
	}
}

func TestANodeReportsItsFreshness(t *testing.T) {
	n := oneNode(t)
	expect := func(consistency string, age time.Duration) {
		t.Helper()
		want := Freshness{Consistency: consistency, MaxAge: age, Lease: 4900 * time.Millisecond}
		if got := n.Freshness(); got != want {
			t.Errorf("%+v, want %+v", got, want)
		}
		health, err := n.Health(t.Context(), n.operator)
		if health.Consistency != consistency || err != nil {
			t.Errorf("%+v, %v", health, err)
		}
	}
	expect(clustersettings.Lease, 10*time.Minute)
	n.putSettings("auth.consistency=available", "auth.available.max_age=1h")
	expect(clustersettings.Available, time.Hour)
}

func TestTheStateOfANodeIsShown(t *testing.T) {
	well := Node{Member: peer.Member{Voter: true}, Answers: true, Healthy: true}
	for want, change := range map[NodeState]func(*Node){
		StateOK:         func(*Node) {},
		StateLeader:     func(n *Node) { n.Leader = true },
		StateLeaving:    func(n *Node) { n.Leaving, n.Leader = true, true },
		StateSilent:     func(n *Node) { n.Answers = false },
		StateUncallable: func(n *Node) { n.Answers, n.Uncallable = false, true },
		StateCatchingUp: func(n *Node) { n.Lag, n.Voter = behind+1, false },
		StateSettling:   func(n *Node) { n.Voter = false },
		StateUnwell:     func(n *Node) { n.Healthy = false },
	} {
		n := well
		change(&n)
		if got := n.state(true); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	if got := (Node{Answers: true, Replica: true}).state(false); got != StateOK {
		t.Errorf("a replica without a leader's report is %s", got)
	}
}

// A replica that is down leaves the cluster green, and one that answers and that the
// leader does not find well does not.
func TestOnlyMembersThatAreMeantToVoteDecideAboutGreen(t *testing.T) {
	n := oneNode(t)
	n.Member.Leader, n.Member.Voter = true, true
	other := n.world.node()
	other.Dead, other.Member.Voter = true, false
	expect := func(status string, tolerance int) {
		t.Helper()
		h, err := n.Health(t.Context(), n.operator)
		if err != nil || h.Status != status || h.FailureTolerance != tolerance {
			t.Errorf("%+v, %v, want %s and %d", h, err, status, tolerance)
		}
	}
	expect("yellow", 0)
	n.Peers.LeaderReport = &peer.Overview{}
	n.propose(&fsm.CreateJoinToken{Token: fsm.JoinToken{ID: "jt", Expires: 1}})
	n.propose(&fsm.AdmitMember{TokenID: "jt", Member: fsm.Member{ID: "id-1", Name: "node-1"}})
	n.propose(&fsm.SetMemberVoting{ID: "id-1"})
	expect("green", 0)
	n.Peers.LeaderReport = &peer.Overview{FailureTolerance: 1, Expected: 1, Members: map[string]peer.MemberHealth{"id-0": {Healthy: true}, "id-1": {Silence: -1}}}
	expect("yellow", 0) // it was two of three voters a moment ago
	n.Peers.LeaderReport = &peer.Overview{FailureTolerance: 1, Members: map[string]peer.MemberHealth{"id-0": {Healthy: true}, "id-1": {Silence: -1}}}
	expect("green", 0) // the leader has not missed yet what does not answer here
	if r := n.Resilience(); r != (Resilience{Known: true, FailureTolerance: 1, MeantToVote: 1}) {
		t.Errorf("%+v", r)
	}
	other.Dead, other.Member.Voter = false, true
	n.propose(&fsm.SetMemberVoting{ID: "id-1", Voting: true})
	expect("yellow", 0)
}
