package recovery_test

import (
	"net/http"
	"regexp"
	"slices"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// agreed returns a site whose nodes have snapshots with the revocation, and have compared their states since.
func agreed(t *testing.T, nodes int, tune func(*node.Options)) *site {
	t.Helper()
	s := newSite(t, nodes, func(o *node.Options) {
		withSnapshots(o)
		o.Timing.TrailingLogs = 1000 // so that no node has to install a snapshot
		tune(o)
	})
	s.revoke()
	s.awaitSnapshots()
	s.awaitAgreement()
	return s
}

// awaitAgreement waits until every node has saved that it agrees with all the others.
func (s *site) awaitAgreement() {
	s.t.Helper()
	for _, n := range s.Running() {
		testkit.Eventually(s.t, n.Name+" to agree", func() bool { return story.HasAgreed(n, s.Running()) })
	}
}

// diverge restarts a node with another name for the valid token.
func (s *site) diverge(n *nodetest.Node) {
	s.t.Helper()
	n.Stop()
	story.Diverge(s.t, n, keptName, "kept-tokeo")
	n.RestartAtSameAddress()
}

func TestANodeWhoseStateHasDivergedIsRepaired(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	for _, role := range []string{"follower", "leader"} {
		t.Run(role, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				s := agreed(t, 3, func(*node.Options) {})
				n := s.Follower()
				id := n.ID()
				s.diverge(n)
				if role == "leader" {
					story.Must(t, s.Leader(), http.MethodPost, "/_jeton/leadership/_transfer", `{"node":"`+n.Name+`"}`)
				}
				s.awaitRepair(n, id)
				s.awaitText(s.Leader(), story.Members, n.Name+" repaired itself", "has diverged", "service_token")
			})
		})
	}
}

// wantOnlyYellow checks that a difference is reported, and that no node is blamed for it.
func (s *site) wantOnlyYellow(outlier *nodetest.Node) {
	s.t.Helper()
	s.awaitText(s.Leader(), story.ClusterHealth, "yellow", "the state of "+outlier.Name+" differs", "service_token", "jeton node verify")
	if story.Numbers(s.t, outlier)["jeton_state_differs"] != 1 {
		s.t.Error("the gauge does not report the difference")
	}
	runbook, rule := commandtest.RunbookOfAlert(s.t, "JetonStateDiffers")
	testkit.WantIn(s.t, rule, "jeton_state_differs == 1", "severity: critical")
	status := commandtest.Admin(s.t, s.Leader().URL()).Status()
	testkit.WantIn(s.t, commandtest.RunbookOfFinding(s.t, status, "the state of "+outlier.Name+" differs"), runbook, "damage.md#the-states-differ")
	time.Sleep(10 * time.Second)
	if s.log.Count("is damaged") > 0 {
		s.t.Error("a node was declared damaged")
	}
	for _, n := range s.Nodes { // their states would fail the test
		n.Drop()
	}
}

func TestAMajorityThatHasCopiedAnErrorDoesNotOutvoteTheNodeThatIsRight(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		s := agreed(t, 3, func(o *node.Options) { o.Timing.TrailingLogs = 20 })
		wrong, copying, right := s.Nodes[0], s.Nodes[1], s.Nodes[2]
		copying.Stop()
		s.fill("missed", 30)
		s.awaitSnapshots()
		right.Stop()
		s.diverge(wrong)
		copying.RestartAtSameAddress() // it needs the leader's snapshot
		s.Eventually("a copy of the error", func() error { return copying.Ready(testkit.Within(t, time.Second)) })

		right.RestartAtSameAddress()
		s.wantOnlyYellow(right)
	})
}

func TestANodeOfAnotherReleaseIsNotDeclaredDiverged(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		version := "1.0.0"
		s := agreed(t, 3, func(o *node.Options) { o.Version = version })
		n := s.Follower()
		version = "1.0.1"
		s.diverge(n)
		s.wantOnlyYellow(n)
	})
}

func TestOneOtherVoterCannotDeclareANodeDiverged(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		s := agreed(t, 3, func(*node.Options) {})
		s.Nodes[0].Stop()
		s.diverge(s.Nodes[1])
		s.wantOnlyYellow(s.Nodes[1])
	})
}

func TestAnIdleClusterComparesItsStatesWithinAnHour(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	if testkit.RealTime {
		t.Skip("it takes an hour on the real clock")
	}
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 1, withoutSnapshots)
		s.awaitAgreement()
		n := s.Nodes[0]
		comparisons := func() int {
			s.extendLog(n)
			return len(slices.Compact(slices.Sorted(slices.Values(comparisonEntry.FindAllString(testkit.ReadFile(t, story.LogFile(n)), -1)))))
		}
		before := comparisons()
		time.Sleep(time.Hour)
		if after := comparisons(); after != before+1 {
			t.Errorf("the log had %d comparisons, and has %d an hour later", before, after)
		}
	})
}

// comparisonEntry finds a comparison in a log, whose free pages can have further copies of it.
var comparisonEntry = regexp.MustCompile(`"id":"\w+","seen":\d+,"type":"compare_states"`)
