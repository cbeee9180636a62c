package recovery_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/cluster/raftstore"
	"jeton/fsm"
	"jeton/internal/testing/disktest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

const (
	startsAgain = "so this node starts again from its files"
	keepsTrying = "cannot start again yet"
)

// withFaults runs a story in which file operations can fail.
func withFaults(t *testing.T, run func(*testing.T, *disktest.Faults)) {
	t.Parallel()
	testkit.OnlyVirtual(t, "its pauses would take minutes")
	disktest.WithFaults(t, func(t *testing.T, faults *disktest.Faults) {
		testkit.Virtual(t, func(t *testing.T) { run(t, faults) })
	})
}

// leaveBehind stops a node, and changes so much that the node will need a snapshot.
func (s *site) leaveBehind(n *nodetest.Node) {
	s.t.Helper()
	n.KeepAddress()
	n.Stop()
	left, _ := s.Leader().Fingerprint()
	testkit.Eventually(s.t, "a snapshot at the leader", func() bool {
		index, _ := s.Leader().Fingerprint()
		s.fill(fmt.Sprint("at-", index, "-"), 5)
		_, end := story.NewestSnapshot(s.Leader())
		return end > left+10
	})
	time.Sleep(time.Second) // the compaction follows the snapshot
}

// afterRename returns a fault that begins once a node has renamed a snapshot, and then fails the calls below its
// data directory for which strikes reports true.
func afterRename(n *nodetest.Node, strikes func(disktest.Call) bool) func(disktest.Call) bool {
	var renamed atomic.Bool
	dir := story.DataDir(n)
	return func(call disktest.Call) bool {
		if call.Op == disktest.Rename && filepath.Dir(call.Path) == filepath.Join(dir, "raft", "snapshots") && !renamed.Swap(true) {
			return false
		}
		return renamed.Load() && call.Below(dir) && strikes(call)
	}
}

// failInstallation makes a node miss the revocation, and starts the node with a fault after its snapshot's rename.
func (s *site) failInstallation(n *nodetest.Node, faults *disktest.Faults, strikes func(disktest.Call) bool) {
	s.t.Helper()
	s.leaveBehind(n)
	s.revoke()
	faults.Fail(afterRename(n, strikes))
	n.Restart()
}

func once() func(disktest.Call) bool {
	var struck atomic.Bool
	return func(call disktest.Call) bool {
		return filepath.Base(call.Path) == "snapshots" && call.Op == disktest.Fsync && !struck.Swap(true)
	}
}

func always(disktest.Call) bool { return true }

// wantNoRepair checks that the cluster is whole, and that no node has taken its fault for damage.
func (s *site) wantNoRepair(ids string) {
	s.t.Helper()
	s.WaitReady()
	s.wantRightAnswers()
	story.Healthy(s.t, s.Cluster, "green", 1)
	if s.ids() != ids || s.log.Count("is damaged") > 0 {
		s.t.Error("a node has reported damage")
	}
	for _, n := range s.Nodes {
		for _, name := range []string{"repair.json", "resumed.json", "raft.saved"} {
			if _, err := os.Stat(inData(n, name)); err == nil {
				s.t.Errorf("%s has %s", n.Name, name)
			}
		}
	}
}

func TestFiveFailedInstallationsOnBothFollowersReplaceNoMember(t *testing.T) {
	withFaults(t, func(t *testing.T, faults *disktest.Faults) {
		s := newSite(t, 3, withSnapshots)
		s.revoke()
		ids, followers := s.ids(), s.others(s.Leader())
		for i := range 5 * len(followers) {
			n := followers[i%len(followers)]
			s.leaveBehind(n)
			faults.Fail(afterRename(n, once()))
			n.Restart()
			s.awaitCount(startsAgain, i+1)
			s.WaitReady()
		}
		s.wantNoRepair(ids)
	})
}

func TestANodeThatCannotStartAfterAFailedInstallationKeepsTrying(t *testing.T) {
	withFaults(t, func(t *testing.T, faults *disktest.Faults) {
		s := newSite(t, 3, withSnapshots)
		ids, n := s.ids(), s.Follower()
		s.failInstallation(n, faults, always)
		s.awaitLog(startsAgain)

		for range 120 {
			time.Sleep(time.Second)
			story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, "/livez", ""), "/livez")
			story.WantStatus(t, http.StatusServiceUnavailable, n.Do(http.MethodGet, story.WhoAmI, "", s.revoked), "the revoked token")
		}
		// The pauses are 1, 2, 4, 8 and 16 seconds, and then 20 seconds each.
		if attempts := s.log.Count(keepsTrying); attempts != 9 {
			t.Errorf("the node has tried to start %d times in two minutes", attempts)
		}
		faults.Heal()
		s.wantNoRepair(ids)
	})
}

func TestANodeThatWaitsToStartAgainCanBeStopped(t *testing.T) {
	withFaults(t, func(t *testing.T, faults *disktest.Faults) {
		s := newSite(t, 3, withSnapshots)
		ids, n := s.ids(), s.Follower()
		s.failInstallation(n, faults, always)
		s.awaitCount(keepsTrying, 2)
		n.Stop()

		faults.Heal()
		n.Restart()
		s.wantNoRepair(ids)
	})
}

func TestANodeThatStartsAgainWaitsForItsVolume(t *testing.T) {
	for volume, remove := range map[string]func(*site, *nodetest.Node) (back func()){
		"raft":      (*site).unmount,
		"path.data": func(s *site, n *nodetest.Node) func() { return s.moveAway(story.DataDir(n)) },
	} {
		t.Run(volume, func(t *testing.T) {
			withFaults(t, func(t *testing.T, faults *disktest.Faults) {
				s := newSite(t, 3, withSnapshots)
				ids, n := s.ids(), s.Follower()
				s.failInstallation(n, faults, always)
				s.awaitCount(keepsTrying, 2)
				faults.Heal()
				back := remove(s, n)
				time.Sleep(time.Minute)
				story.WantStatus(t, http.StatusServiceUnavailable, n.Do(http.MethodGet, "/readyz", ""), "/readyz")

				back()
				s.WaitReady()
				s.wantRightAnswers()
				if s.ids() != ids {
					t.Error("a node was replaced")
				}
			})
		})
	}
}

func TestDamageThatTheRestartFindsIsRepaired(t *testing.T) {
	withFaults(t, func(t *testing.T, faults *disktest.Faults) {
		s := newSite(t, 3, withSnapshots)
		n := s.Follower()
		id := n.ID()
		s.failInstallation(n, faults, func(call disktest.Call) bool { return call.Op == disktest.Fsync })
		s.awaitLog(keepsTrying)
		s.emptyLog(n)

		faults.Heal()
		s.awaitRepair(n, id)
	})
}

func TestASnapshotOfANewerLevelStillStopsANodeThatStartsAgain(t *testing.T) {
	withFaults(t, func(t *testing.T, faults *disktest.Faults) {
		level := fsm.Level + 1
		s := newSite(t, 3, func(o *node.Options) {
			withSnapshots(o)
			o.Level = level
		})
		n := s.Follower()
		s.leaveBehind(n)
		for _, stored := range []string{"snapshots", "end.json", "raft.db"} { // they would show the level before the transfer
			s.must(os.RemoveAll(inData(n, "raft/"+stored)))
		}
		testkit.WriteFile(t, story.LogFile(n), emptyLog(t))
		level = fsm.Level
		faults.Fail(afterRename(n, once()))
		n.Restart()

		if err := n.Err(); s.log.Count(startsAgain) != 1 || !strings.Contains(fmt.Sprint(err, s.log), "run a newer release") {
			t.Errorf("the node has stopped with %v", err)
		}
		n.Drop()
	})
}

// emptyLog returns a raft.db without entries.
func emptyLog(t *testing.T) string {
	dir := t.TempDir()
	store, err := raftstore.Open(dir, raftstore.NewQuietLogger(slog.New(slog.DiscardHandler)))
	if err == nil {
		err = store.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return testkit.ReadFile(t, filepath.Join(dir, "raft.db"))
}
