package recovery_test

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// withSeedHosts returns three nodes that can find each other without their files.
func withSeedHosts(t *testing.T) *site {
	var seeds []string
	s := newSite(t, 3, func(o *node.Options) { o.Settings.SeedHosts = seeds })
	for _, n := range s.Nodes {
		seeds = append(seeds, n.TransportAddress())
		n.KeepAddress()
	}
	return s
}

// unmount leaves an empty directory in place of a node's log and snapshots.
func (s *site) unmount(n *nodetest.Node) (mount func()) {
	dir, volume := filepath.Dir(story.LogFile(n)), filepath.Join(n.Dir, "volume")
	s.must(os.Rename(dir, volume))
	s.must(os.Mkdir(dir, 0o700))
	return func() {
		s.must(os.RemoveAll(dir))
		s.must(os.Rename(volume, dir))
	}
}

func TestVolumesThatAreMountedLateCostNothing(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := withSeedHosts(t)
		s.revoke()
		for _, n := range s.Nodes {
			n.Drop()
		}
		for _, n := range s.Nodes {
			mount := s.unmount(n)
			testkit.WantError(t, n.TryStart(""), "raft.db is damaged: it is missing", "mount it, or delete", runbook)
			mount()
			s.must(n.TryStart(""))
		}
		s.WaitReady()
		s.wantRightAnswers()
	})
}

func TestAVolumeFromBeforeARepairIsNotUsedUnderTheNewID(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		s := withSeedHosts(t)
		a := s.Leader()
		b, c := s.others(a)[0], s.others(a)[1]
		id := b.ID()
		b.Stop()
		mount := s.unmount(b)
		s.must(os.Remove(filepath.Dir(story.LogFile(b)))) // as the message says for a lost volume
		b.Restart()
		testkit.Eventually(t, "the repair", func() bool { return b.ID() != id })
		story.Healthy(t, s.Cluster, "green", 1)
		c.Stop()
		s.revoke()
		a.Drop()
		b.Drop()

		mount()
		c.Restart()
		testkit.WantError(t, b.TryStartFor(10*time.Second, ""), "raft.db is damaged", "to this node before a repair")
		story.WantStatus(t, http.StatusServiceUnavailable, c.Do(http.MethodGet, story.WhoAmI, "", s.revoked), "the revoked token at the node that missed it")
		c.Drop()
	})
}

func TestANodeThatHasLostTheListOfMembersAsksForSeedHosts(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		var seeds []string
		s := newSite(t, 3, func(o *node.Options) { o.Settings.SeedHosts = seeds })
		s.revoke()
		n := s.Follower()
		id := n.ID()
		n.Stop()
		s.must(os.RemoveAll(filepath.Dir(story.LogFile(n))))
		testkit.WantError(t, n.TryStart(""), "it has lost the list of members", "set discovery.seed_hosts")
		// A look at the disk must not leave an empty directory, which would pass for a volume that is not mounted.
		_, err := node.DryRun(story.RecoverOptions(n))
		testkit.WantError(t, err, "nothing before the damage can be recovered")
		seeds = []string{s.Leader().TransportAddress()}
		n.Restart()
		s.awaitRepair(n, id)
	})
}

func TestANewNodeStartsWithAnEmptyVolumeAtRaft(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 1, withoutSnapshots)
		n := s.Prepare("new")
		s.must(os.MkdirAll(filepath.Join(story.DataDir(n), "raft", "lost+found"), 0o700))
		s.must(n.TryStart(s.JoinToken()))
		n.Stop()
	})
}

func TestANodeThatCannotTellHowFarItsLogReachedWarnsWhenItResumes(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := withSeedHosts(t)
		s.withoutRepairs()
		n := s.Follower()
		n.Stop()
		back := s.moveAway(filepath.Dir(story.LogFile(n)))
		starting := s.begin(n)
		back()
		starting.Wait()
		s.awaitText(s.Leader(), story.Members, "with an older copy, revoked credentials may work again")
	})
}
