package recovery_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const largeRole = "/_security/role/large"

// All logs grow alike, so all nodes need a larger mapping at the same entry.
func TestNodesThatCannotMapTheirGrowingLogsResume(t *testing.T) {
	for _, size := range []struct{ struck, nodes int }{{1, 1}, {1, 3}, {3, 3}} {
		t.Run(fmt.Sprint(size.struck, " of ", size.nodes), func(t *testing.T) {
			withFaults(t, func(t *testing.T, faults *disktest.Faults) {
				s := newSite(t, size.nodes, withoutSnapshots)
				s.revoke()
				s.awaitAgreement()
				ids := s.ids()
				var unstruck sync.Map
				for _, n := range s.Nodes[:size.struck] {
					unstruck.Store(story.LogFile(n), true)
				}
				faults.Fail(func(call disktest.Call) bool {
					return call.Op == disktest.Mmap && unstruck.CompareAndDelete(call.Path, true)
				})

				created := 0
				testkit.Eventually(t, "the nodes to resume", func() bool {
					created++
					_, _ = s.Nodes[size.nodes-1].Try(http.MethodPut, largeRole, story.LargeRole(fmt.Sprint(created))) // it may fail
					return s.log.Count(resumes) == size.struck
				})
				s.WaitReady()
				s.wantRightAnswers()
				if s.ids() != ids {
					t.Error("a node was replaced")
				}
			})
		})
	}
}

// turnReadOnly makes a node's disk refuse a larger mapping of its log, and from then on every write. It returns
// once the node has found its files intact, and has failed to start from them.
func (s *site) turnReadOnly(n *nodetest.Node, faults *disktest.Faults) {
	s.t.Helper()
	writes := []disktest.Op{disktest.Fsync, disktest.Fdatasync, disktest.Write, disktest.Pwrite, disktest.Truncate, disktest.Rename, disktest.Mkdir}
	var struck atomic.Bool
	dir := story.DataDir(n)
	faults.Fail(func(call disktest.Call) bool {
		if call.Op == disktest.Mmap && call.Below(dir) && !struck.Swap(true) {
			return true
		}
		return struck.Load() && call.Below(dir) && slices.Contains(writes, call.Op)
	})
	created := 0
	testkit.Eventually(s.t, "the log to outgrow its mapping", func() bool {
		created++
		_, _ = s.Nodes[0].Try(http.MethodPut, largeRole, story.LargeRole(fmt.Sprint(created))) // it may fail
		return struck.Load()
	})
	testkit.Eventually(s.t, "a start to fail", func() bool {
		select {
		case <-n.Done():
			s.t.Fatalf("the node has stopped: %v", n.Err())
		default:
		}
		return s.log.Count(keepsTrying) > 0
	})
}

func TestANodeWhoseDiskTakesNoWritesResumesOnlyOnceItDoes(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint("1 of ", nodes), func(t *testing.T) {
			withFaults(t, func(t *testing.T, faults *disktest.Faults) {
				s := newSite(t, nodes, withoutSnapshots)
				s.revoke()
				s.awaitAgreement()
				ids, n := s.ids(), s.Nodes[nodes-1]
				s.turnReadOnly(n, faults)

				for range 60 {
					time.Sleep(time.Second)
					story.WantStatus(t, http.StatusOK, n.Do(http.MethodGet, "/livez", ""), "/livez")
					story.WantStatus(t, http.StatusServiceUnavailable, n.Do(http.MethodGet, story.WhoAmI, "", s.revoked), "the revoked token")
				}
				// The first attempt is followed by pauses of 1, 2, 4, 8, 16 and 20 seconds.
				if attempts := s.log.Count(keepsTrying); attempts != 7 {
					t.Errorf("the node has tried to start %d times in a minute", attempts)
				}
				if s.log.Count("the fault has passed") > 0 {
					t.Error("the log says that the fault has passed")
				}

				faults.Heal()
				s.awaitLog(resumes)
				s.WaitReady()
				s.wantRightAnswers()
				if s.ids() != ids {
					t.Error("a node was replaced")
				}
			})
		})
	}
}

// An operator may replace the disk while the node tries to start from it.
func TestANodeThatTriesToResumeStillRefusesAnOlderCopy(t *testing.T) {
	withFaults(t, func(t *testing.T, faults *disktest.Faults) {
		s := newSite(t, 1, withoutSnapshots)
		n := s.Nodes[0]
		dir, older := filepath.Dir(story.LogFile(n)), t.TempDir()
		n.Stop()
		s.must(os.CopyFS(older, os.DirFS(dir)))
		n.Restart()
		s.revoke()
		s.turnReadOnly(n, faults)

		faults.Heal()
		back := s.moveAway(dir)
		s.must(os.CopyFS(dir, os.DirFS(older)))
		testkit.Eventually(t, "the copy to be refused", func() bool {
			story.WantStatus(t, http.StatusServiceUnavailable, n.Do(http.MethodGet, story.WhoAmI, "", s.revoked), "the revoked token")
			return s.log.Count("it is an older copy") > 0
		})

		s.must(os.RemoveAll(dir))
		back()
		s.awaitLog(resumes)
		s.WaitReady()
		s.wantRightAnswers()
	})
}
