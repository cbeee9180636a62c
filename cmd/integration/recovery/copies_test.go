package recovery_test

import (
	"context"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"jeton/internal/system/machine"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

func TestADamagedCopyNeverTakesThePlaceOfItsOriginal(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newSite(t, 3, withoutSnapshots)
		s.awaitAgreement()
		original, drill := s.Follower(), s.Prepare("drill")
		id := original.ID()
		s.must(os.CopyFS(story.DataDir(drill), os.DirFS(story.DataDir(original))))
		back := s.moveAway(story.LogFile(drill))
		testkit.WantError(t, drill.TryStart(""), "this data directory is a copy")

		original.Stop()
		testkit.WantError(t, drill.TryStart(""), "this data directory is a copy")
		back()
		testkit.WantError(t, drill.TryStart(""), "this data directory is a copy")
		original.Restart()
		story.Healthy(t, s.Cluster, "green", 1)
		if original.ID() != id {
			t.Error("the original was replaced")
		}
	})
}

// partition is a node's network, which makes no new connection from or to the isolated node.
type partition struct {
	machine.Network
	name     string
	isolated *atomic.Pointer[nodetest.Node]
}

func (p partition) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if n := p.isolated.Load(); n != nil && (n.Name == p.name || n.TransportAddress() == address) {
		return nil, os.ErrDeadlineExceeded
	}
	return p.Network.DialContext(ctx, network, address)
}

func TestTheOnlyNodeThatRemembersARevocationReportsTheRollback(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.OnlyVirtual(t, "there is no simulated network to disturb")
	testkit.Virtual(t, func(t *testing.T) {
		var isolated atomic.Pointer[nodetest.Node]
		s := newSite(t, 3, func(o *node.Options) {
			o.Machine.Network = partition{o.Machine.Network, o.Settings.NodeName, &isolated}
		})
		a := s.Leader()
		b, c := s.others(a)[0], s.others(a)[1]
		id := a.ID()
		b.KeepAddress()
		c.KeepAddress()
		b.Stop()
		rollBack := s.copyData(b)
		b.Restart()
		s.WaitReady()
		c.Stop()
		s.revoke()
		b.Drop()
		rollBack()
		isolated.Store(a)
		b.Restart()
		c.Restart()
		s.Eventually("a new leader", func() error { return b.Ready(testkit.Within(t, time.Second)) })

		isolated.Store(nil)
		s.awaitText(b, story.ClusterHealth, "yellow", a.Name, "was rolled back", "recover from this node")
		time.Sleep(time.Minute)
		story.WantStatus(t, http.StatusServiceUnavailable, a.Do(http.MethodGet, story.WhoAmI, "", s.revoked), "the revoked token")
		if a.ID() != id {
			t.Fatal("the only right node was repaired")
		}

		for _, n := range s.Nodes {
			n.Drop()
		}
		s.recoverFrom(a)
		s.wantRightAnswers()
	})
}
