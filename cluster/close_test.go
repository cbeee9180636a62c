package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

// soon is how long Close may take. It must not wait for anything.
const soon = 3 * time.Second

func (m *member) stopSoon() {
	m.team.t.Helper()
	began := time.Now()
	m.stop()
	if took := time.Since(began); took > soon {
		m.team.t.Errorf("closing %s took %s", m.self.Name, took)
	}
}

func TestAllCallersReturnWhenANodeIsClosed(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	for _, closing := range []*member{tm.leader(), tm.follower()} {
		node, machine := closing.Cluster, closing.machine
		at := machine.Index()
		var callers sync.WaitGroup
		ctx := within(t, patience)
		for i := range 24 {
			callers.Go(func() {
				for n := 0; ; n++ {
					err := node.Commit(ctx, peer.AnyTerm, command{ID: fmt.Sprint(node.cfg.Self.ID, i, "/", n)}.entry())
					if i%2 == 0 && err == nil {
						_, err = node.ReadIndex(ctx)
					}
					if err != nil {
						if !errors.Is(err, peer.ErrNoLeader) && !errors.Is(err, peer.ErrOutcomeUnknown) {
							t.Errorf("got %v", err)
						}
						return
					}
				}
			})
		}
		eventually(t, "traffic", func() bool { return machine.Index() > at+30 })
		closing.stopSoon()
		began := time.Now()
		callers.Wait()
		if took := time.Since(began); took > soon {
			t.Errorf("the last caller returned %s after the close", took)
		}
		if err := node.Remove(within(t, patience), closing.self.ID); err == nil {
			t.Error("a closed node removed a member")
		}
		closing.restart()
		tm.leader()
	}
}

// That includes the time when it becomes ready.
func TestALeaderCanBeClosedAtAnyMoment(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 1, func(timing *Timing) {
		timing.Heartbeat, timing.Tick = 100*time.Millisecond, time.Millisecond
	})
	only := tm.members[0]
	for range 12 {
		only.stop()
		only.restart()
		tm.eventually("a leader", only.Leads)
		wait(t.Context(), time.Duration(rand.IntN(int(2*time.Millisecond))))
		closed := make(chan error, 1)
		go func() { closed <- only.Close() }()
		select {
		case err := <-closed:
			if err != nil {
				t.Fatal(err)
			}
		case <-time.After(patience):
			t.Fatal("the close does not return")
		}
		only.Cluster = nil
		only.restart()
	}
}

func TestClosingDoesNotWaitForUnreachableNodes(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	leader := tm.leader()
	tm.split([]*member{leader}, tm.others(leader))
	tm.eventually("the leader to step down, with questions under way", func() bool { return !leader.Leads() })
	leader.stopSoon()
}

func TestClosingEndsAllConnections(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	closing := tm.leader()
	other := tm.others(closing)[0]
	var conns []net.Conn
	for _, proto := range []string{protoRaft, protoPeer, protoJoin} {
		conn, err := other.dial(closing, proto)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conns = append(conns, conn)
	}
	closing.stopSoon()
	for _, conn := range conns {
		_ = conn.SetReadDeadline(time.Now().Add(soon))
		if _, err := conn.Read(make([]byte, 1)); err == nil || errors.Is(err, context.DeadlineExceeded) || isTimeout(err) {
			t.Errorf("%s: the connection is still open after the close: %v", conn.(*tls.Conn).ConnectionState().NegotiatedProtocol, err)
		}
	}
}

// Not parallel, because it counts goroutines.
func TestAClosedNodeLeavesNoGoroutines(t *testing.T) {
	before := ownGoroutines()
	tm := newTeam(t, 3)
	for _, m := range tm.members {
		m.commit(command{ID: m.self.Name})
		m.catchUp()
	}
	for _, m := range tm.members {
		m.stop()
	}
	eventually(t, "all goroutines to end:\n"+stacks(), func() bool { return ownGoroutines() <= before })
}

// ownGoroutines returns how many goroutines belong to the cluster.
func ownGoroutines() int {
	n := 0
	for g := range strings.SplitSeq(stacks(), "\n\n") {
		if strings.Contains(g, "jeton/cluster") || strings.Contains(g, "hashicorp/raft") || strings.Contains(g, "net/http.") {
			n++
		}
	}
	return n
}

// Not parallel, because it counts goroutines.
func TestLostElectionsLeaveNoGoroutines(t *testing.T) {
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3, func(timing *Timing) { timing.Heartbeat = 100 * time.Millisecond })
		alone := tm.follower()
		others := tm.others(alone)
		for _, m := range others {
			m.stop()
		}
		tm.eventually("many elections", func() bool { return alone.journal.Count("entering candidate state") > 25 })
		if n := strings.Count(stacks(), "(*stream).Dial"); n > 12 {
			t.Errorf("%d goroutines wait for a connection", n)
		}
		// A leader keeps calling each member, because Raft waits longer and longer after calls that
		// failed.
		others[0].restart()
		var n int
		tm.eventually("a second of one term", func() (one bool) {
			n, one = alone.failedCalls(others[0], time.Second)
			return one
		})
		if n > 1 {
			t.Errorf("%d calls of the leader failed", n)
		}
		others[1].restart()
		others[1].catchUp()
	})
}

// failedCalls makes the node the leader, and counts its calls that fail. It returns false if
// the term has changed meanwhile.
func (m *member) failedCalls(other *member, during time.Duration) (n int, one bool) {
	ctx, cancel := context.WithTimeout(m.team.t.Context(), 2*time.Second)
	defer cancel()
	_ = other.TransferLeadership(ctx, m.self.ID)
	before, ok := m.leading()
	failed := m.journal.Count("failed to appendEntries to")
	wait(m.team.t.Context(), during)
	n = m.journal.Count("failed to appendEntries to") - failed
	after, still := m.leading()
	return n, ok && still && before == after
}

// After an answer from a later term, no replication may wait for ever, and Close with it.
func TestANodeThatLedUnderLoadCanBeClosed(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var d attempts
	wg := d.commits(ctx, tm.members, 8)
	for range 6 {
		leader := tm.leader()
		rest := tm.others(leader)
		tm.sever([]*member{leader}, rest)
		tm.leaderOf(rest...)
		tm.heal() // delayed messages now arrive
	}
	tm.leader()
	cancel()
	wg.Wait()
	for _, m := range tm.members {
		m.stopSoon()
	}
}
