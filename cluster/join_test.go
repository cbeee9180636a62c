package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

func TestAFollowerPassesAJoinOnToTheLeader(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	follower := tm.follower()
	newNode := tm.join(follower)
	tm.waitVoters(4)
	newNode.commit(command{ID: "from the new node"})
	signed := false
	for _, m := range tm.members {
		signs := m.registry.signs.Load() > 0
		signed = signed || signs
		if signs && m.leaderTerm.Load() == nil {
			t.Error(m.self.Name, "has signed, and never led")
		}
	}
	if !signed {
		t.Error("nobody has signed")
	}
	if n := len(newNode.addresses(tm.leader().self.ID)); n != 1 {
		t.Errorf("the new node has %d addresses of the leader", n)
	}
}

// A join may be interrupted after each step. The same node can then join with the same
// token.
func TestAnInterruptedJoinCanBeRepeated(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	for about, cutOff := range map[string]func(m *member, token peer.JoinToken){
		"before anything happened": func(*member, peer.JoinToken) {},
		"after the token was spent": func(m *member, token peer.JoinToken) {
			tm.leader().commit(command{ID: peer.NewID(), Op: opAdmit, Node: m.self, Token: token.ID})
		},
		"before the answer arrived": func(m *member, token peer.JoinToken) {
			if err := tm.ask(token, m.self, 1); err != nil {
				t.Error(err)
			}
		},
		"before the answer was saved, twice": func(m *member, token peer.JoinToken) {
			for range 2 {
				if err := tm.ask(token, m.self, 1); err != nil {
					t.Error(err)
				}
			}
		},
	} {
		t.Run(about, func(t *testing.T) {
			m := tm.newMember(about)
			token := tm.newToken(tm.leader(), tm.follower())
			cutOff(m, token)
			m.requestJoin(token)
			m.listenAndOpen(false)
			m.catchUp()
			tm.waitVoters(len(tm.members))
			wantRefusal(t, tm.ask(token, peer.Node{ID: peer.NewID(), Name: "another"}, 1), "was used")
		})
	}
}

func TestAMemberThatNeverStartedHasNoVote(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 1)
	only := tm.leader()
	never := tm.newMember("never")
	never.requestJoin(tm.newToken(only))
	only.commit(command{ID: "one voter of one"})
	if err := only.CatchUp(within(t, patience)); err != nil {
		t.Error(err)
	}
	if err := only.Remove(within(t, patience), never.self.ID); err != nil {
		t.Error(err)
	}
}

func TestAJoinIsRefusedWithAReason(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 2)
	gone := tm.follower()
	if err := tm.leader().Remove(within(t, patience), gone.self.ID); err != nil {
		t.Fatal(err)
	}
	gone.stop()
	member := tm.leader()
	returning, _, csr, stop := tm.callable(gone.self)
	defer stop()
	wrong := tm.newToken(member)
	wrong.Secret = "guessed"
	for about, c := range map[string]struct {
		token peer.JoinToken
		node  peer.Node
		csr   []byte
		says  string
	}{
		"a wrong secret":         {wrong, peer.Node{ID: peer.NewID(), Name: "new"}, csr, "unknown join token"},
		"a removed node's id":    {tm.newToken(member), returning, csr, "was removed"},
		"no certificate request": {tm.newToken(member), peer.Node{ID: peer.NewID(), Name: "new"}, []byte("hello"), "certificate request"},
	} {
		_, err := peer.RequestJoinWith(within(t, patience), new(net.Dialer).DialContext, c.token, c.node, 1, c.csr)
		if err == nil {
			t.Errorf("%s: joined", about)
			continue
		}
		wantRefusal(t, err, c.says)
	}
	if n := len(member.Members()); n != 1 {
		t.Errorf("%d members", n)
	}
}

// Strangers must not learn who votes, nor delay new nodes with a valid token.
func TestAWrongJoinTokenIsRefusedFirst(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 2)
	tm.restartWithLevels(2, 2)
	leader, voter := tm.leader(), tm.follower()
	leader.raiseLevel()
	tm.eventually("the level to be raised", func() bool { return leader.registry.Level() == 2 })
	unlock, err := leader.membership.lock(t.Context()) // a change is under way
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	_, csr := newCSR(t)
	for about, c := range map[string]struct {
		node  peer.Node
		level int
	}{
		"a new node":               {peer.Node{ID: peer.NewID(), Name: "new"}, 2},
		"the id of a voter":        {voter.self, 2},
		"a node of an old release": {peer.Node{ID: peer.NewID(), Name: "old"}, 1},
	} {
		wrong := tm.newToken(voter)
		wrong.Secret = "guessed"
		_, err := peer.RequestJoinWith(within(t, patience), new(net.Dialer).DialContext, wrong, c.node, c.level, csr)
		if refusal, ok := errors.AsType[*peer.Refusal](err); !ok || refusal.Reason != "unknown join token" {
			t.Errorf("%s: %v", about, err)
		}
	}
}

func TestAJoinWithoutALeaderCanBeRetried(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 2, func(timing *Timing) { timing.Attempt = 300 * time.Millisecond })
		left := tm.follower()
		tm.leader().stop()
		tm.eventually("the survivor to notice", func() bool { return left.leaderID() == "" })
		_, csr := newCSR(t)
		_, err := peer.RequestJoinWith(within(t, patience), tm.dial, tm.newToken(left), peer.Node{ID: peer.NewID(), Name: "new"}, 1, csr)
		if !errors.Is(err, peer.ErrNoLeader) || definite(err) {
			t.Errorf("%v, want %v", err, peer.ErrNoLeader)
		}
	})
}

func TestConcurrentJoinsAreLimited(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 1, func(timing *Timing) { timing.Attempt = patience }) // the joins run one at a time
	only := tm.leader()
	unlock, err := only.membership.lock(t.Context()) // all joins wait for it
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	results := make(chan error, maxJoins+1)
	for i := range maxJoins + 1 {
		wg.Go(func() {
			token := peer.JoinToken{CA: tm.fingerprint(), Addresses: []string{only.self.TransportAddress}, ID: fmt.Sprint("token", i)}
			token.Secret = secretOf(token.ID)
			results <- tm.ask(token, peer.Node{ID: peer.NewID(), Name: fmt.Sprint("new", i)}, 1)
		})
	}
	if err := <-results; !errors.Is(err, peer.ErrOverloaded) {
		t.Errorf("%v, want %v for the last one", err, peer.ErrOverloaded)
	}
	unlock()
	wg.Wait()
	for range maxJoins {
		if err := <-results; err != nil {
			t.Error(err)
		}
	}
}

func (m *member) nodes() int { return len(m.registry.Nodes()) }

func TestABadCertificateRequestDoesNotSpendTheToken(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 1)
	only := tm.leader()
	token, node := tm.newToken(only), peer.Node{ID: peer.NewID(), Name: "new"}
	_, err := peer.RequestJoinWith(within(t, patience), new(net.Dialer).DialContext, token, node, 1, []byte("no request"))
	wantRefusal(t, err, "certificate request")
	if n := only.nodes(); n != 1 {
		t.Errorf("%d nodes are recorded, want only the first", n)
	}
	if err := tm.ask(token, peer.Node{ID: peer.NewID(), Name: "another"}, 1); err != nil {
		t.Errorf("the token was spent: %v", err)
	}
}

// The copy also has the token by which the original was admitted.
func TestACopyOfAVoterIsRefusedInSpiteOfItsToken(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 2)
	leader := tm.leader()
	original := tm.newMember("original")
	token := tm.newToken(leader)
	original.requestJoin(token)
	original.listenAndOpen(false)
	tm.waitVoters(3)
	original.stop()
	wantRefusal(t, tm.ask(token, original.self, 1), "never with a copy")
}

// A raise whose outcome was unknown may be committed just before the new node's record.
func TestALevelRaisedDuringAJoinKeepsAnOldReleaseOut(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 1)
	only := tm.leader()
	_, csr := newCSR(t)
	old := peer.Node{ID: peer.NewID(), Name: "old", TransportAddress: "127.0.0.1:1"}
	_, err := only.admission.add(within(t, patience), peer.JoinRequest{Node: old, CSR: csr, Level: 1}, func() error {
		only.commit(command{ID: "raise", Op: opRaise, Level: 2})
		return nil
	})
	wantRefusal(t, err, "feature level 2")
	if s := only.suffrage(old.ID); s != raft.ServerSuffrage(-1) {
		t.Errorf("it became a server with suffrage %v", s)
	}
}

// callable lets a new node answer call backs until stop is called, at its address or, if it
// has none, at a new one.
func (tm *team) callable(node peer.Node) (_ peer.Node, key, csr []byte, stop func()) {
	tm.t.Helper()
	if node.TransportAddress == "" {
		node.TransportAddress = testkit.FreeAddress(tm.t)
	}
	tm.place(node.ID, node.TransportAddress)
	l, err := testkit.Machine(tm.t).Listen(node.TransportAddress)
	if err != nil {
		tm.t.Fatal(err)
	}
	key, csr = newCSR(tm.t)
	answering, err := peer.AnswerCallBacks(l, key, slog.New(slog.DiscardHandler))
	if err != nil {
		tm.t.Fatal(err)
	}
	return node, key, csr, func() {
		if err := errors.Join(answering(), l.Close()); err != nil {
			tm.t.Error(err)
		}
	}
}

// ask asks the token's addresses to admit the node, which answers call backs meanwhile.
func (tm *team) ask(token peer.JoinToken, node peer.Node, level int) error {
	tm.t.Helper()
	node, _, csr, stop := tm.callable(node)
	defer stop()
	_, err := peer.RequestJoinWith(within(tm.t, patience), tm.dial, token, node, level, csr)
	return err
}

func TestANodeThatTheLeaderCannotCallIsNotAdmitted(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		// Each refusal takes peer.ConnectTimeout, however short the team's other times are.
		tm := newTeam(t, 3, func(timing *Timing) { timing.Attempt, timing.Heartbeat = patience, 2*time.Second })
		leader, follower := tm.leader(), tm.follower()
		node, _, csr, stop := tm.callable(peer.Node{ID: peer.NewID(), Name: "new"})
		defer stop()
		reachable := node.TransportAddress
		token := tm.newToken(follower)
		for about, address := range map[string]string{
			"nobody listens there":                      testkit.FreeAddress(t),
			"another node is there, as on loopback":     leader.self.TransportAddress,
			"the name is not known where the leader is": "no-such-host.invalid:9300",
		} {
			node.TransportAddress = address
			step := "network.host"
			if address == "no-such-host.invalid:9300" {
				step = "transport.publish_host"
			}
			began := time.Now()
			_, err := peer.RequestJoinWith(within(t, patience), tm.dial, token, node, 1, csr)
			wantNotYet(t, err)
			wantError(t, err, "cannot connect to this node at "+address, step)
			if took := time.Since(began); took < peer.ConnectTimeout {
				t.Errorf("%s: refused after %s, which reveals what is there", about, took)
			}
			_, err = leader.admission.admitSeeded(within(t, patience), peer.AdmitRequest{Node: node, CSR: csr, Level: 1})
			wantNotYet(t, err)
		}
		if n := len(leader.Members()); n != 3 || len(leader.registry.Nodes()) != 3 {
			t.Errorf("%d members, %d records", n, len(leader.registry.Nodes()))
		}
		node.TransportAddress = reachable
		if _, err := peer.RequestJoinWith(within(t, patience), tm.dial, token, node, 1, csr); err != nil {
			t.Error("with the same token, once it can be reached:", err)
		}
	})
}

// A change of the leader interrupts a call back. The next leader tries again.
func TestAnInterruptedCallBackDoesNotBlameTheNode(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 1)
	node, _, _, stop := tm.callable(peer.Node{ID: peer.NewID(), Name: "new"})
	defer stop()
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	if err := tm.leader().admission.callBack(interrupted, node); !errors.Is(err, peer.ErrNotLeader) {
		t.Errorf("%v, want %v", err, peer.ErrNotLeader)
	}
}

func TestTheLeaderDoesNotCallBackForAWrongToken(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 1)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	called := make(chan error, 1)
	go func() {
		_, err := l.Accept()
		called <- err
	}()
	token := tm.newToken(tm.leader())
	token.Secret = "guessed"
	_, csr := newCSR(t)
	_, err = peer.RequestJoinWith(within(t, patience), new(net.Dialer).DialContext, token, peer.Node{ID: peer.NewID(), Name: "new", TransportAddress: l.Addr().String()}, 1, csr)
	wantRefusal(t, err, "unknown join token")
	if _ = l.Close(); <-called == nil {
		t.Error("the leader has connected to the address")
	}
}
