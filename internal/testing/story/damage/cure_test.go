package damage_test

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
