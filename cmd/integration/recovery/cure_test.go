package recovery_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
)

func TestALeaderNeverSendsADamagedEntryAndCuresItsLog(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 3, withoutSnapshots)
		leader, lagging := s.Leader(), s.Follower()
		id := leader.ID()
		lagging.Stop()
		s.fill("before", 140) // more than the message that the leader has prepared already
		s.revoke()
		s.fill("after", 260) // more than the leader caches
		s.flipRevocation(leader)

		lagging.Restart()
		story.Healthy(t, s.Cluster, "green", 1)
		s.wantRightAnswers()
		s.awaitText(leader, story.Members, leader.Name+" repaired itself", "the checksum is wrong")
		story.InAudit(s.Cluster, t, leader, "repair_node", "the checksum is wrong")

		leader.Stop()
		leader.Restart()
		story.Healthy(t, s.Cluster, "green", 1)
		if leader.ID() != id {
			t.Error("the damage was still on the disk")
		}
	})
}

func TestALeaderReplacesItsDamagedSnapshotSoThatANodeCanJoin(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.OnlyVirtual(t, "a regular snapshot can replace the damaged one first")
	for how, damage := range map[string]func(s *site, dir string){
		"state":    func(s *site, dir string) { story.FlipIn(s.t, filepath.Join(dir, "state.bin"), keptName) },
		"metadata": func(s *site, dir string) { story.FlipIn(s.t, filepath.Join(dir, "meta.json"), `"Suffrage":0`) },
		"deleted":  func(s *site, dir string) { s.must(os.RemoveAll(filepath.Dir(dir))) },
	} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				s := newSite(t, 1, withSnapshots)
				s.revoke()
				s.awaitSnapshots()
				leader := s.Leader()
				id := leader.ID()
				dir, _ := story.NewestSnapshot(leader)
				damage(s, dir)

				s.Add()
				story.WantOneCluster(t, s.Cluster, 2)
				s.wantRightAnswers()
				s.awaitText(leader, story.Members, leader.Name+" repaired itself", runbook)
				if leader.ID() != id {
					t.Error("the leader has rejoined")
				}
			})
		})
	}
}

func TestANodeRegularlyLooksForDamageThatNobodyReads(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 1, func(o *node.Options) { o.Timing.Verify = 10 * time.Second })
		s.revoke()
		n := s.Nodes[0]
		s.flipRevocation(n)
		s.awaitText(n, story.Members, n.Name+" repaired itself", "the checksum is wrong")
		n.Drop()
		n.Restart()
		s.wantRightAnswers()
	})
}

func TestANodeThatCannotWriteASnapshotReportsItsDamageUntilItCan(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 1, func(o *node.Options) { o.Timing.Verify = 10 * time.Second })
		s.revoke()
		n := s.Nodes[0]
		snapshots := filepath.Join(story.DataDir(n), "raft", "snapshots")
		s.must(os.Remove(snapshots))
		s.must(os.Symlink("nowhere", snapshots))
		s.flipRevocation(n)
		s.awaitText(n, story.ClusterHealth, "yellow", "the checksum is wrong", "may not start again")
		if story.Numbers(t, n)["jeton_damaged"] != 1 {
			t.Error("the gauge does not report the damage")
		}
		s.wantRightAnswers()

		s.must(os.Remove(snapshots))
		s.awaitText(n, story.Members, n.Name+" repaired itself")
		story.Healthy(t, s.Cluster, "green", 0)
	})
}

func TestAStartWarnsOfADamagedCache(t *testing.T) {
	t.Parallel()
	for file, text := range map[string]string{"raft/members.json": "keys", "comparison.json": "lineage", "audit-coverage/jeton_changes_audit.json": "since"} {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				s := newSite(t, 1, withoutSnapshots)
				s.awaitAgreement()
				n := s.Nodes[0]
				n.Stop()
				story.FlipIn(t, filepath.Join(story.DataDir(n), file), text)
				n.Restart()
				s.awaitLog(filepath.Base(file) + " is damaged: the checksum is wrong; this node does without that file")
			})
		})
	}
}
