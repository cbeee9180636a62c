package recovery_test

import (
	"os"
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// crash stops a node, and puts back the files that it had while it ran.
func (s *site) crash(n *nodetest.Node) {
	s.awaitAgreement() // no further entry is due
	running := readImage(s.t, story.DataDir(n))
	n.Drop()
	running.write(s.t, story.DataDir(n))
}

func TestANodeThatHasCrashedFindsARevocationInItsJournal(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 1, withoutSnapshots)
		s.revoke()
		n := s.Nodes[0]
		s.crash(n)
		testkit.WantIn(t, testkit.ReadFile(t, story.JournalFile(n)), revokedName)
		testkit.WantIn(t, testkit.ReadFile(t, inData(n, "node.json")), `"format":3`)

		n.Restart()
		s.wantRightAnswers()
	})
}

func TestAVoterWhoseJournalWasDamagedInACrashRejoinsUnderANewID(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 3, withoutSnapshots)
		s.revoke()
		n := s.Follower()
		id := n.ID()
		s.crash(n)
		story.FlipIn(t, story.JournalFile(n), "compare_states") // the last entries

		n.Restart()
		s.awaitRepair(n, id)
		s.awaitText(s.Leader(), story.Members, "raft.journal is damaged")
	})
}

func TestNodesWhoseJournalsAreAllDeletedLoseNothing(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 3, withoutSnapshots)
		s.revoke()
		s.awaitAgreement()
		ids := s.ids()
		for _, n := range s.Nodes {
			s.must(os.Remove(story.JournalFile(n)))
		}
		s.awaitCount("raft.journal is damaged: it was deleted; this node has replaced that data", len(s.Nodes))

		n := s.Follower()
		s.crash(n)
		n.Restart()
		s.wantRightAnswers()
		if s.ids() != ids {
			t.Error("a node was replaced")
		}
	})
}

func TestAClusterBelowTheJournalsLevelKeepsEverythingInItsLogFile(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 1, func(o *node.Options) { o.Settings.NodeMaxFeatureLevel = fsm.JournalLevel - 1 })
		s.revoke()
		s.awaitAgreement()
		n := s.Nodes[0]
		if _, err := os.Stat(story.JournalFile(n)); !os.IsNotExist(err) {
			t.Errorf("the node has a journal: %v", err)
		}
		testkit.WantIn(t, testkit.ReadFile(t, inData(n, "node.json")), `"format":2`)
	})
}
