package recovery_test

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/system/machine"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// certificateOf returns what a node proves its id with.
func (s *site) certificateOf(n *nodetest.Node) *tls.Certificate {
	pair, err := tls.LoadX509KeyPair(filepath.Join(story.DataDir(n), "node.crt"), filepath.Join(story.DataDir(n), "node.key"))
	s.must(err)
	return &pair
}

// requestFor returns the request of a new node, which answers call backs, for the place of a member. It has no proof.
func (s *site) requestFor(member *nodetest.Node) peer.RepairRequest {
	key, err := peer.NewKey()
	s.must(err)
	csr, err := peer.NewCSR(key, nil)
	s.must(err)
	port, err := testkit.Machine(s.t).Listen("127.0.0.1:0")
	s.must(err)
	stop, err := peer.AnswerCallBacks(port, key, slog.New(slog.DiscardHandler))
	s.must(err)
	s.t.Cleanup(func() { _, _ = stop(), port.Close() })
	address := port.Addr().String()
	return peer.RepairRequest{Node: peer.Node{ID: peer.NewID(), Name: member.Name, TransportAddress: address, HTTPAddress: address}, CSR: csr, Level: fsm.Level, Replaces: member.ID()}
}

// A request for a repair has no join secret, so only its proof protects a member's place and the CA's key.
func TestOnlyAMemberThatHasStoppedCanAskForItsOwnRepair(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	s := newSite(t, 3, withoutSnapshots)
	member, other := s.Nodes[1], s.Nodes[2]
	cluster, err := peer.ParseJoinToken(s.JoinToken())
	s.must(err)
	wantRefusal := func(request peer.RepairRequest, text string) {
		t.Helper()
		s.Eventually("the refusal: "+text, func() error { // a busy machine can cause an election
			_, err := peer.RequestRepair(t.Context(), new(net.Dialer).DialContext, cluster, request)
			if err == nil {
				t.Fatal("the member was replaced")
			}
			if strings.Contains(err.Error(), text) {
				return nil
			}
			return err
		})
	}
	own, unproven, others, reused := s.requestFor(member), s.requestFor(member), s.requestFor(member), s.requestFor(member)
	s.must(own.Prove(s.certificateOf(member)))
	s.must(others.Prove(s.certificateOf(other)))
	reused.Node.ID, reused.Proof = own.Node.ID, own.Proof

	wantRefusal(own, "a node with its id still answers")
	member.Stop()
	for _, request := range []peer.RepairRequest{unproven, others, reused} {
		wantRefusal(request, "is not a member of the cluster")
	}
}

// slowDials is a network whose connections take a while, once an address is set. That address never answers.
type slowDials struct {
	machine.Network
	silent *atomic.Pointer[string]
}

func (d slowDials) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if silent := d.silent.Load(); silent != nil && *silent == address {
		<-ctx.Done()
		return nil, ctx.Err()
	} else if silent != nil {
		time.Sleep(peer.ConnectTimeout / 2)
	}
	return d.Network.DialContext(ctx, network, address)
}

// A repair records that the old id decides nothing by an outage time, which is untrue of a node that has resumed.
func TestTheLeaderDropsARepairWhoseNodeItHasHeardFromMeanwhile(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "there is no simulated network to disturb")
	testkit.Virtual(t, func(t *testing.T) {
		var silent atomic.Pointer[string]
		s := newSite(t, 3, func(o *node.Options) {
			if o.Settings.NodeName == "node0" { // the leader
				o.Machine.Network = slowDials{o.Machine.Network, &silent}
			}
		})
		member := s.Follower()
		cluster, err := peer.ParseJoinToken(s.JoinToken())
		s.must(err)
		request := s.requestFor(member)
		s.must(request.Prove(s.certificateOf(member)))
		silent.Store(new(member.TransportAddress()))
		member.Stop()
		member.RestartAtSameAddress()

		_, err = peer.RequestRepair(t.Context(), testkit.Machine(t).DialContext, cluster, request)
		silent.Store(nil)
		testkit.WantError(t, err, "whether a node with its id still runs")
	})
}
