package recovery_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// recoverFrom makes a stopped node the only member of a new cluster, and starts it.
func (s *site) recoverFrom(n *nodetest.Node) {
	s.t.Helper()
	_, err := node.Recover(context.Background(), story.RecoverOptions(n))
	s.must(err)
	n.Restart()
}

func TestOfTwoVotersTheDamagedOneKeepsItsFiles(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 2, withoutSnapshots)
		s.revoke()
		n := s.Follower()
		n.Stop()
		s.flipRevocation(n)
		damaged := testkit.ReadFile(t, story.LogFile(n))

		starting := s.begin(n)
		s.awaitLog("has not been repaired, and keeps its files")
		_, err := node.DryRun(story.RecoverOptions(n))
		testkit.WantError(t, err, "is in use")
		starting.End()
		if testkit.ReadFile(t, story.LogFile(n)) != damaged {
			t.Error("the log has changed")
		}
	})
}

func TestALoneNodeStopsAndRecoversWhatCanBeTrusted(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 1, withoutSnapshots)
		n := s.Nodes[0]
		before, _ := n.Fingerprint()
		s.revoke()
		n.Stop()
		s.flipRevocation(n)

		err := n.TryStart("")
		if testkit.WantError(t, err, story.LogFile(n)+" is damaged", "no other member", runbook); strings.Contains(err.Error(), "\n") {
			t.Errorf("the message has several lines: %v", err)
		}
		survivor, err := node.DryRun(story.RecoverOptions(n))
		if err != nil || survivor.Damage == "" || survivor.LastIndex < before || survivor.LastIndex >= survivor.HadIndex {
			t.Fatalf("%+v, %v; the revocation follows index %d", survivor, err, before)
		}

		s.recoverFrom(n)
		s.revoke() // as the command says
		s.wantRightAnswers()
	})
}

func TestADamagedIdentityNeedsAnOperator(t *testing.T) {
	t.Parallel()
	for _, file := range []string{"node.json", "node.key", "node.crt", "ca.crt"} {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				s := newSite(t, 1, withoutSnapshots)
				s.revoke()
				n := s.Nodes[0]
				path := filepath.Join(story.DataDir(n), file)
				s.must(os.Truncate(path, 30))
				s.awaitText(n, story.ClusterHealth, "yellow", file+" is damaged", runbook)
				s.wantRightAnswers()
				n.Stop()
				testkit.WantError(t, n.TryStart(""), path+" is damaged", "only if the other voters are a majority", runbook)

				s.recoverFrom(n)
				s.wantRightAnswers()
			})
		})
	}
}

func TestALoneNodeThatLosesItsLogSavesItsStateForARecovery(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	for how, lose := range map[string]func(log string) error{
		"emptied":            func(log string) error { return os.Truncate(log, 0) },
		"deleted":            os.Remove,
		"its directory gone": func(log string) error { return os.RemoveAll(filepath.Dir(log)) },
		"path.data gone":     func(log string) error { return os.RemoveAll(filepath.Dir(filepath.Dir(log))) },
	} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				s := newSite(t, 1, withoutSnapshots)
				s.revoke()
				n := s.Nodes[0]
				s.must(lose(story.LogFile(n)))
				s.awaitLog("waits, because it knows no other member")
				n.Drop()
				s.recoverFrom(n)
				s.wantRightAnswers()
			})
		})
	}
}

func TestNodesThatLoseTheirLogsTogetherSaveTheirStates(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 3, withoutSnapshots)
		s.revoke()
		leader := s.Leader()
		for _, n := range s.Nodes {
			s.must(os.Remove(story.LogFile(n)))
		}
		testkit.Eventually(t, "all to ask for a repair", func() bool { return s.log.Count("asks the cluster to replace it") == 3 })
		for _, n := range s.Nodes {
			n.Drop()
			if _, err := node.DryRun(story.RecoverOptions(n)); err != nil {
				t.Errorf("%s: %v", n.Name, err)
			}
		}
		s.recoverFrom(leader)
		s.wantRightAnswers()
	})
}
