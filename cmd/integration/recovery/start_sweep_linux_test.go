package recovery_test

import (
	"strings"
	"testing"

	"jeton/internal/testing/disktest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// startScene is a node that is about to start.
type startScene struct {
	node      *nodetest.Node
	joinToken string
	wantEnd   func()
}

func beforeTheFirstStart(t *testing.T) startScene {
	c := nodetest.StartWith(t, 0, nodetest.Options{})
	return startScene{node: c.Prepare("first"), wantEnd: func() {
		story.WantOneCluster(t, c, 1)
		story.Create(t, c.Leader(), keptName)
	}}
}

func beforeARestart(t *testing.T) startScene {
	s := newSite(t, 1, withSnapshots)
	s.revoke()
	s.fill("token", 12)
	s.awaitSnapshots()
	ids, n := s.ids(), s.Leader()
	n.Stop()
	return startScene{node: n, wantEnd: func() { s.wantNewMembersOnly(ids) }}
}

func beforeAJoin(t *testing.T) startScene {
	s := newSite(t, 1, withSnapshots)
	s.revoke()
	ids := s.ids()
	return startScene{node: s.Prepare("joining"), joinToken: s.JoinToken(), wantEnd: func() { s.wantNewMembersOnly(ids) }}
}

// wantNewMembersOnly checks that all nodes form one cluster, in which the earlier members have kept their ids.
func (s *site) wantNewMembersOnly(earlierIDs string) {
	s.t.Helper()
	story.WantOneCluster(s.t, s.Cluster, len(s.Nodes))
	s.wantRightAnswers()
	if !strings.HasPrefix(s.ids(), earlierIDs) || s.log.Count("is damaged") > 0 {
		s.t.Error("a node has reported damage")
	}
}

// The sweep fails the first file operation of a start, then a later one, and so on until the start needs fewer.
func TestAStartCanBeRepeatedAfterAFailedFileOperation(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.OnlyVirtual(t, "it starts hundreds of clusters")
	stride := int64(29 * testkit.Stride(3))
	if testkit.Large.Chosen() {
		stride = 1
	}
	for name, prepare := range map[string]func(*testing.T) startScene{"first start": beforeTheFirstStart, "restart": beforeARestart, "join": beforeAJoin} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disktest.WithFaults(t, func(t *testing.T, faults *disktest.Faults) {
				cases := 0
				for nth, struck := int64(1), true; struck && !t.Failed(); nth += stride {
					testkit.Virtual(t, func(t *testing.T) { struck = prepare(t).failOperation(t, faults, nth) })
					cases++
				}
				if t.Log(cases, "cases"); cases < 2 {
					t.Error("the start has used no files")
				}
			})
		})
	}
}

// failOperation starts the node, and starts it again if that fails. It reports whether there was an nth operation.
func (s startScene) failOperation(t *testing.T, faults *disktest.Faults, nth int64) bool {
	struck := faults.FailNth(story.DataDir(s.node), nth, false)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("operation %d has failed: %v", nth, struck())
		}
	})
	err := s.node.TryStart(s.joinToken)
	faults.Heal()
	if err != nil && struck() != nil {
		err = s.node.TryStart(s.joinToken)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.wantEnd()
	return struck() != nil
}
