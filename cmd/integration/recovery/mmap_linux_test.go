package recovery_test

import (
	"fmt"
	"net/http"
	"sync"
	"testing"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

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
					_, _ = s.Nodes[size.nodes-1].Try(http.MethodPost, fmt.Sprint(story.Tokens, "/grow-", created), "") // it may fail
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
