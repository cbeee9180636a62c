package recovery_test

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

func TestALogThatReturnsAfterItsRepairCostsOneMoreRepair(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.OnlyVirtual(t, "it cannot wait until the nodes are idle")
	halve := func(log string) error { return os.Truncate(log, 8192) }
	overwrite := func(s *site, log, old string) { s.must(os.WriteFile(log, []byte(old), 0o600)) }
	for how, c := range testkit.Sample(2, map[string]struct {
		lose    func(log string) error
		putBack func(s *site, log, old string)
	}{
		"it is copied late":         {os.Remove, overwrite},
		"half a copy is repeated":   {halve, overwrite},
		"a write disturbs the copy": {os.Remove, func(s *site, log, old string) { overwrite(s, log, old[:8192]) }},
		"the new directory is deleted first": {os.Remove, func(s *site, log, old string) {
			s.must(os.RemoveAll(filepath.Dir(log)))
			time.Sleep(10 * time.Second)
			s.must(os.Mkdir(filepath.Dir(log), 0o700))
			overwrite(s, log, old)
		}},
	}) {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				s := newSite(t, 3, withoutSnapshots)
				s.revoke()
				n := s.Follower()
				id, log := n.ID(), story.LogFile(n)
				n.Stop()
				old := testkit.ReadFile(t, log)
				s.must(c.lose(log))
				n.Restart()
				s.awaitRepair(n, id)

				id = n.ID()
				synctest.Wait()
				c.putBack(s, log, old)
				s.awaitRepair(n, id)

				synctest.Wait()
				c.putBack(s, log, old)
				time.Sleep(25 * time.Second) // for the next check of its files
				s.awaitText(s.others(n)[0], story.ClusterHealth, "already repaired less than a day earlier")
				n.Stop()
			})
		})
	}
}

func TestALogThatReturnsDuringItsRepairCostsOneMoreRepair(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "it cannot wait until the nodes are idle")
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 3, withoutSnapshots)
		s.revoke()
		n := s.Follower()
		id := n.ID()
		synctest.Wait()
		old := testkit.ReadFile(t, story.LogFile(n))
		s.interruptRepair(n)()
		resume := s.obstruct(inData(n, "node.crt")) // the node has its new id, but no new log yet
		testkit.WantError(t, n.TryStart(""), "node.crt")
		resume()

		testkit.WriteFile(t, story.LogFile(n), old)
		s.must(n.TryStart(""))
		s.awaitRepair(n, id)
	})
}

func TestALogThatKeepsDisappearingIsRepairedOnlyOnce(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 3, withoutSnapshots)
		s.revoke()
		n := s.Follower()
		id := n.ID()
		s.must(os.Remove(story.LogFile(n)))
		s.awaitRepair(n, id)

		s.must(os.Remove(story.LogFile(n)))
		s.awaitText(s.others(n)[0], story.ClusterHealth, "already repaired less than a day earlier")
		n.Stop()
	})
}
