package recovery_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// restartWithOlderCopies revokes the token, stops all nodes, and starts them again. Meanwhile, some nodes get a copy
// of raft from before the revocation.
func (s *site) restartWithOlderCopies(rolledBack ...*nodetest.Node) {
	restart := func(meanwhile func(raft, older string)) {
		for _, n := range s.Nodes {
			n.Stop()
		}
		for _, n := range rolledBack {
			meanwhile(inData(n, "raft"), filepath.Join(n.Dir, "older"))
		}
		for _, n := range s.Nodes {
			s.must(n.TryStart(""))
		}
		s.WaitReady()
	}
	restart(func(raft, older string) { s.must(os.CopyFS(older, os.DirFS(raft))) })
	s.revoke()
	s.wantRightAnswers()
	restart(func(raft, older string) {
		s.must(os.RemoveAll(raft))
		s.must(os.Rename(older, raft))
	})
}

// This test keeps "What is not detected" in docs/operate/damage.md true.
func TestOlderCopiesOfRaftAtStoppedNodesReviveATokenWithoutAWarning(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := withSeedHosts(t)
		s.restartWithOlderCopies(s.Nodes...)
		story.Healthy(t, s.Cluster, "green", 1)
		for _, n := range s.Nodes {
			story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, story.WhoAmI, "", s.revoked), "the revoked token at "+n.Name)
		}
		const warning = "may work again"
		if s.log.Count(warning) > 0 || strings.Contains(s.Leader().Do(http.MethodGet, story.Members, "").Body, warning) {
			t.Errorf("a node warns, so %s is outdated", runbook)
		}
	})
}

func TestOneOlderCopyOfRaftCatchesUpWithTheOtherNodes(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := withSeedHosts(t)
		s.restartWithOlderCopies(s.Nodes[0])
		s.wantRightAnswers()
	})
}
