package recovery_test

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func (s *site) awaitSavedState(n *nodetest.Node) {
	s.t.Helper()
	testkit.Eventually(s.t, n.Name+" to save its state", func() bool {
		saved, _ := filepath.Glob(filepath.Join(story.DataDir(n), "raft.saved", "snapshots", "*[0-9]"))
		return saved != nil
	})
}

// wipe deletes a running node's data directory in one step, so that the node adds no file meanwhile.
func (s *site) wipe(n *nodetest.Node) {
	s.must(os.RemoveAll(story.LogFile(n)))
	s.must(os.Rename(story.DataDir(n), filepath.Join(s.t.TempDir(), "deleted")))
}

func TestAPlaybookThatEmptiesEveryNodeTwiceLosesNothing(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 3, withoutSnapshots)
		s.revoke()
		leader := s.Leader()
		for range 2 {
			for _, n := range s.Nodes {
				s.wipe(n)
			}
			for _, n := range s.Nodes {
				s.awaitSavedState(n)
			}
		}
		for _, n := range s.Nodes {
			n.Drop()
		}
		s.recoverFrom(leader)
		s.wantRightAnswers()
	})
}

func TestANodeThatIsEmptiedAndStoppedAtOnceSavesItsState(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 1, withoutSnapshots)
		s.revoke()
		n := s.Nodes[0]
		s.wipe(n)
		n.Stop()
		s.recoverFrom(n)
		s.wantRightAnswers()
	})
}

func TestOneEmptiedNodeRepairsItself(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 3, withoutSnapshots)
		s.revoke()
		n := s.Follower()
		id := n.ID()
		s.wipe(n)
		s.awaitRepair(n, id)
	})
}

func TestANodeThatCannotSaveItsStateStaysAliveUntilItCan(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 1, withoutSnapshots)
		s.revoke()
		s.awaitAgreement()
		n := s.Nodes[0]
		s.wipe(n)
		s.must(os.Symlink("no/such/disk", story.DataDir(n)))
		s.awaitLog("its state is only in memory, so do not stop it")
		s.awaitLog(waits)
		story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, "/livez", ""), "/livez")

		s.must(os.Remove(story.DataDir(n)))
		s.awaitSavedState(n)
		n.Stop()
		s.recoverFrom(n)
		s.wantRightAnswers()
	})
}

func TestRunningNodesWriteTheirDeletedIdentitiesBack(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 3, withoutSnapshots)
		s.revoke()
		files := map[string]string{}
		clean := func() {
			for _, n := range s.Nodes {
				for _, name := range []string{"node.json", "node.key", "node.crt", "ca.crt"} {
					path := filepath.Join(story.DataDir(n), name)
					if content := testkit.ReadFile(t, path); files[path] == "" {
						files[path] = content
					} else if files[path] != content {
						t.Errorf("%s has changed", path)
					}
					s.must(os.Remove(path))
				}
			}
		}
		s.awaitAgreement()
		clean()
		s.awaitCount("node.json is damaged: it was deleted; this node has replaced that data", 3)

		clean() // and this time they stop before their next check
		for _, n := range s.Nodes {
			n.Drop()
		}
		for _, n := range s.Nodes {
			n.KeepAddress()
			s.must(n.TryStart(""))
		}
		s.WaitReady()
		s.wantRightAnswers()
	})
}

func TestANodeThatStopsWhileItsDirectoryIsAwaySavesItsState(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 1, withoutSnapshots)
		s.revoke()
		n := s.Nodes[0]
		s.moveAway(story.DataDir(n))
		s.awaitLog(waits)
		n.Stop()
		s.recoverFrom(n)
		s.wantRightAnswers()
	})
}

func TestANodeThatResumesKeepsItsSavedStateUntilItHasCaughtUp(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 2, withoutSnapshots)
		s.revoke()
		n := s.Leader()
		s.Follower().Drop()
		back := s.moveAway(story.LogFile(n))
		s.awaitLog(waits)
		back()
		s.awaitLog(resumes)
		time.Sleep(10 * time.Second) // without a leader, the node applies nothing

		s.wipe(n)
		s.awaitCount(waits, 2)
		n.Drop()
		s.recoverFrom(n)
		s.wantRightAnswers()
	})
}

func TestARecoveryKeepsASavedStateThatItCannotRead(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 1, withoutSnapshots)
		n := s.Nodes[0]
		s.revoke()
		s.flipRevocation(n)
		back := s.moveAway(story.LogFile(n))
		n.Stop()
		back()
		saved, _ := filepath.Glob(inData(n, "raft.saved/snapshots/*/state.bin"))
		story.FlipIn(t, saved[0], keptName)

		s.recoverFrom(n)
		if kept, _ := filepath.Glob(inData(n, "raft.before-recovery-*/snapshots/*/state.bin")); kept == nil {
			t.Error("the only newer state was deleted")
		}
	})
}
