package cluster

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

func TestANodeAtANewAddressIsFoundAgain(t *testing.T) {
	t.Parallel()
	t.Run("one moves", func(t *testing.T) {
		t.Parallel()
		testkit.Virtual(t, func(t *testing.T) {
			tm := newTeam(t, 3)
			tm.leader()
			moved := tm.members[1]
			moved.stop()
			moved.move()
			tm.members[0].commit(command{ID: "meanwhile"})
			moved.restart()
			moved.catchUp()
			tm.wantKnownEverywhere(moved)
		})
	})
	t.Run("the leader moves", func(t *testing.T) {
		t.Parallel()
		testkit.Virtual(t, func(t *testing.T) {
			tm := newTeam(t, 3)
			moved := tm.leader()
			moved.stop()
			moved.move()
			moved.restart()
			moved.catchUp()
			tm.wantKnownEverywhere(moved)
		})
	})
	t.Run("a majority moves while all are down", func(t *testing.T) {
		t.Parallel()
		testkit.Virtual(t, func(t *testing.T) {
			tm := newTeam(t, 3)
			for _, m := range tm.members {
				m.stop()
			}
			tm.members[0].move()
			tm.members[1].move()
			for _, m := range tm.members {
				m.restart()
			}
			tm.members[2].commit(command{ID: "together again"})
			tm.wantKnownEverywhere(tm.members[:2]...)
		})
	})
	t.Run("it and the leader know only each other's old address", func(t *testing.T) {
		t.Parallel()
		testkit.Virtual(t, func(t *testing.T) {
			tm := newTeam(t, 3)
			leader, moved, stayed := tm.members[0], tm.members[1], tm.members[2]
			for _, m := range tm.members {
				m.stop()
			}
			leader.move()
			moved.move()
			leader.restart()
			stayed.restart()
			tm.eventually("it to lead", func() bool { return stayed.TransferLeadership(within(t, patience), leader.self.ID) == nil })
			moved.restart()
			tm.wantKnownEverywhere(leader, moved)
		})
	})
	t.Run("its old address belongs to another member now", func(t *testing.T) {
		t.Parallel()
		testkit.Virtual(t, func(t *testing.T) {
			tm := newTeam(t, 3)
			a, b := tm.members[1], tm.members[2]
			a.stop()
			b.stop()
			a.self.TransportAddress, b.self.TransportAddress = b.self.TransportAddress, a.self.TransportAddress
			a.restart()
			b.restart()
			tm.members[0].commit(command{ID: "sorted out"})
			tm.wantKnownEverywhere(a, b)
		})
	})
	t.Run("a renamed node", func(t *testing.T) {
		t.Parallel()
		testkit.Virtual(t, func(t *testing.T) {
			tm := newTeam(t, 3)
			m := tm.follower()
			m.stop()
			m.self.Name = "another name"
			m.restart()
			tm.wantKnownEverywhere(m)
		})
	})
}

// wantKnownEverywhere waits until every node's registry and address book have the present
// names and addresses of the given nodes.
func (tm *team) wantKnownEverywhere(of ...*member) {
	tm.t.Helper()
	tm.eventually("the new addresses to be known", func() bool {
		for _, m := range tm.running() {
			for _, o := range of {
				known := false
				for _, n := range m.registry.Nodes() {
					known = known || n == o.Self()
				}
				if at := m.addresses(o.self.ID); !known || len(at) == 0 || at[0] != o.self.TransportAddress {
					return false
				}
			}
		}
		return true
	})
	tm.waitEqual()
}

func TestAnUnreachableAddressIsNotRecorded(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	leader, m := tm.leader(), tm.follower()
	before, wrong := m.self.TransportAddress, testkit.FreeAddress(t)
	m.moved.Store(&wrong)
	tm.eventually("the member to say so", func() bool {
		return m.journal.Count("the new address of this node was not recorded") > 0
	})
	if !slices.ContainsFunc(leader.registry.Nodes(), func(n peer.Node) bool { return n.ID == m.self.ID && n.TransportAddress == before }) {
		t.Errorf("recorded: %+v", leader.registry.Nodes())
	}
	m.commit(command{ID: "all well"})
}

// A member announces a false address for a stopped one: its own.
func TestAFalseAnnouncementIsRefused(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	leader := tm.leader()
	answerAlways, victim := tm.others(leader)[0], tm.others(leader)[1]
	wrong := victim.self
	wrong.TransportAddress = answerAlways.self.TransportAddress
	announcement, err := json.Marshal(wrong)
	if err != nil {
		t.Fatal(err)
	}
	victim.stop()
	wantNotYet(t, answerAlways.wire.call(within(t, patience), leader.self.ID, rpcAnnounce, announcement, &struct{}{}))
	victim.restart()
	tm.wantKnownEverywhere(victim)
	victim.commit(command{ID: "all well"})
}

func TestANodeWhoseNewNameIsTakenStops(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	m := tm.follower()
	name := m.self.Name
	m.stop()
	m.self.Name = tm.leader().self.Name
	m.restart()
	wantRefusal(t, <-m.fatal, "the name is taken")
	wait(t.Context(), 10*tm.timing.Tick) // it announces itself until it is stopped
	if len(m.fatal) > 0 {
		t.Error("reported more than once")
	}
	m.stop()
	m.self.Name = name
	m.restart()
	m.catchUp()
}

func TestARunningNodeAnnouncesItsNewAddress(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	moved := tm.follower()
	now := strings.Replace(moved.self.TransportAddress, "127.0.0.1", "localhost", 1)
	tm.place(moved.self.ID, now)
	moved.moved.Store(&now)
	tm.eventually("all to know the new address", func() bool {
		return !slices.ContainsFunc(tm.running(), func(m *member) bool {
			return !slices.ContainsFunc(m.registry.Nodes(), func(n peer.Node) bool { return n.ID == moved.self.ID && n.TransportAddress == now })
		})
	})
}

// A node that is being removed no longer has a record. It must not stop yet, because its vote
// may be needed.
func TestANodeCanAnnounceItselfDuringItsRemoval(t *testing.T) {
	t.Parallel()
	tm := newLeasedTeam(t, 4, Freshness{Lease: time.Minute})
	leader := tm.leader()
	dead, gone := tm.others(leader)[0], tm.others(leader)[1]
	dead.stop()
	tm.removing(leader, gone) // waits for the lease of the stopped node
	tm.eventually("its retirement", func() bool { return leader.registry.Removed(gone.self.ID) })
	gone.announcer.announce()
	select {
	case err := <-gone.fatal:
		t.Error("the node was stopped:", err)
	default:
	}
	if gone.removed.Load() > 0 {
		t.Error("it left while it was in the configuration")
	}
}
