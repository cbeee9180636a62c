package recovery_test

import (
	"os"
	"path/filepath"
	"testing"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/testkit"
	"jeton/node"
)

// stoppedOnFullDisk runs a story with a lone node, whose disk has filled up after its stop.
func stoppedOnFullDisk(t *testing.T, mount func(testing.TB) disktest.Disk, test func(s *site, makeRoom func())) {
	t.Parallel()
	disktest.InNamespace(t, func(t *testing.T) {
		disk := mount(t)
		testkit.Virtual(t, func(t *testing.T) {
			s := newSite(t, 1, func(o *node.Options) {
				o.Settings.PathData, o.Settings.PathLogs = filepath.Join(disk.Dir, "data"), filepath.Join(disk.Dir, "logs")
			})
			s.revoke()
			s.Nodes[0].KeepAddress()
			s.Nodes[0].Stop()
			// A disk fills up in the middle of an audit event, or of a rollover.
			s.must(os.Truncate(filepath.Join(disk.Dir, "logs", "jeton_changes_audit.json"), 64<<10))
			s.must(os.Remove(filepath.Join(disk.Dir, "logs", "jeton_audit.json")))
			test(s, disk.Fill(t))
		})
	})
}

// A full XFS overwrites files, but creates none.
func TestANodeStartsOnAFullXFS(t *testing.T) {
	stoppedOnFullDisk(t, disktest.XFS, func(s *site, makeRoom func()) {
		defer makeRoom() // for the audit events that wait
		s.Nodes[0].Restart()
		s.wantRightAnswers()
	})
}

// A full btrfs takes no write at all.
func TestAStartOnAFullBtrfsWaitsForRoom(t *testing.T) {
	stoppedOnFullDisk(t, disktest.DefaultBtrfs, func(s *site, makeRoom func()) {
		starting := s.Nodes[0].Begin()
		testkit.Eventually(s.t, "a second attempt", func() bool { return s.log.Count("this node starts once its disk has room") > 1 })
		testkit.Eventually(s.t, "the node to answer /livez", starting.Alive)
		makeRoom()
		starting.Wait()
		s.WaitReady()
		s.wantRightAnswers()
	})
}
