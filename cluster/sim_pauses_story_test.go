package cluster

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// pausedStory is a simulated cluster without faults or clients, whose first node leads.
type pausedStory struct {
	*simWorld
	t   *testing.T
	old *simLife
}

// tellPaused runs the story, waits until all nodes have the same state, and reports what the
// simulation has found.
func tellPaused(t *testing.T, story func(s pausedStory)) {
	withoutRaceDetector(t)
	synctest.Test(t, func(t *testing.T) {
		w := newSimWorld(1, profile{slowLeader: true})
		s := pausedStory{w, t, w.nodes[0].alive()}
		defer func() {
			close(w.over)
			for _, n := range w.nodes {
				n.crash()
			}
			w.closing.Wait()
			for _, failure := range w.failures {
				t.Error(failure)
			}
		}()
		eventually(t, "the first node to lead", func() bool {
			if l := w.leaders(); len(l) > 0 && l[0] != s.old.node.id {
				w.callElection(l[0], s.old.node.id)
				time.Sleep(60 * time.Millisecond)
			}
			_, ready := s.old.cluster.leading()
			return ready
		})
		s.commit(s.old, "shared")
		s.settle()
		story(s)
		s.settle()
	})
}

func (s pausedStory) settle() {
	eventually(s.t, "all nodes to have the same index", func() bool {
		return !slices.ContainsFunc(s.nodes, func(n *simNode) bool { return n.alive().cluster.index() != s.old.cluster.index() })
	})
}

// write makes a leader append an entry.
func (s pausedStory) write(leader *simLife, name string) raft.Future {
	defer synctest.Wait()
	return leader.cluster.raft.Apply(simCommand{ID: name, Op: simCreate, Name: name}.entry(), 0)
}

func (s pausedStory) commit(leader *simLife, name string) {
	if err := s.write(leader, name).Error(); err != nil {
		s.t.Fatalf("commit %q: %v", name, err)
	}
}

func (s pausedStory) split(side ...string) {
	rest := without(s.ids(s.rand), side...)
	s.net.sever(side, rest)
	s.net.sever(rest, side)
}

// next waits for a second node to lead.
func (s pausedStory) next() *simLife {
	var ids []string
	eventually(s.t, "another leader", func() bool {
		ids = without(s.leaders(), s.old.node.id)
		return len(ids) > 0
	})
	return s.byID(ids[0]).alive()
}

func (s pausedStory) until(released <-chan struct{}) {
	select {
	case <-released:
	case <-s.over:
	}
}

// A leader reads its last index, calls EncodePeer, and reads its commit index. If entries are
// committed in between, its message has none of them, and a commit index that covers them.
func TestADeposedLeaderAppliesNoneOfItsUncommittedEntries(t *testing.T) {
	tellPaused(t, func(s pausedStory) {
		var armed, held atomic.Bool
		others, last := make(chan struct{}), make(chan struct{})
		s.script.Store(new(func(l *simLife, point string) {
			switch {
			case l == s.old || !l.cluster.Leads():
			case point == "StoreLogs", strings.HasPrefix(point, "AppendEntries ") && point != "AppendEntries "+s.old.node.id:
				s.until(others) // so the next call of EncodePeer is for the deposed leader
			case point == "EncodePeer" && armed.CompareAndSwap(true, false):
				held.Store(true)
				s.until(last)
			}
		}))
		s.split(s.old.node.id)
		for i := range 3 {
			s.write(s.old, fmt.Sprint("uncommitted ", i))
		}
		next := s.next()
		synctest.Wait()
		armed.Store(true)
		s.net.heal()
		eventually(s.t, "the pause between the two reads", held.Load)
		close(others)
		s.commit(next, "committed")
		close(last)
		s.settle()
		if got := s.old.machine.current.Load().Secrets; len(got) != 2 || s.old.machine.current.Load().Outcomes["committed"] != simOK {
			s.t.Errorf("the deposed leader holds %v, want the shared and the committed entry", got)
		}
	})
}

// A leader reads the entry before those that it sends, and then these. If it is deposed in between,
// they are the next leader's, and follow a different entry.
func TestADeposedLeaderSendsNoEntriesOfTheNextOne(t *testing.T) {
	tellPaused(t, func(s pausedStory) {
		loyal := s.nodes[simVoters].alive()
		s.split(s.old.node.id, loyal.node.id)
		s.write(s.old, "uncommitted 1")
		eventually(s.t, "the non-voter to store the entry", func() bool { return loyal.cluster.raft.LastIndex() == s.old.cluster.raft.LastIndex() })
		second, released := fmt.Sprint("GetLog ", s.old.cluster.raft.LastIndex()+1), make(chan struct{})
		s.script.Store(new(func(l *simLife, point string) {
			if l == s.old && point == second && l.cluster.Leads() {
				s.until(released)
			}
		}))
		s.write(s.old, "uncommitted 2")
		next := s.next()
		s.commit(next, "committed")
		s.net.change(func() {
			for _, id := range without(s.ids(s.rand), loyal.node.id) {
				delete(s.net.cut, [2]string{id, s.old.node.id})
				delete(s.net.cut, [2]string{s.old.node.id, id})
			}
		})
		eventually(s.t, "the deposed leader to follow", func() bool { return s.old.machine.current.Load().Outcomes["committed"] == simOK })
		close(released)
		time.Sleep(10 * time.Millisecond) // on the bubble's clock, for the message to arrive
		s.net.heal()
	})
}
