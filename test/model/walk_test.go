package model

import (
	"hash/maphash"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// walk takes random actions and calls see in each state on the way.
func walk(t *rapid.T, m *model, see func(s *state)) {
	s := m.start()
	for range rapid.IntRange(0, 60).Draw(t, "steps") {
		after := successors(m, s)
		s = after[rapid.IntRange(0, len(after)-1).Draw(t, "step")].state
		see(&s)
	}
}

func successors(m *model, s state) []successor {
	return slices.Clone(m.successors(&s))
}

func everything(t *rapid.T) *model {
	sc := small("", atNonVoter, restoring, refusing, clocks)
	sc.removes, sc.target = true, serverD
	sc.counter = rapid.Bool().Draw(t, "counter")
	return newModel(sc, "")
}

func TestTwinsCanBeExchangedInEveryState(t *testing.T) {
	t.Parallel()
	seed := maphash.MakeSeed()
	rapid.Check(t, func(t *rapid.T) {
		m := everything(t)
		walk(t, m, func(s *state) {
			after, mirrored := map[uint64]bool{}, map[uint64]bool{}
			for _, to := range successors(m, *s) {
				after[maphash.Comparable(seed, to.state)] = true
			}
			for _, to := range successors(m, exchanged(*s, serverB, serverC)) {
				mirrored[maphash.Comparable(seed, exchanged(to.state, serverB, serverC))] = true
			}
			if !maps.Equal(after, mirrored) {
				t.Fatal("the actions of the twins differ")
			}
		})
	})
}

// The model of Raft must keep the guarantees that the protocol relies on.
func TestTheModelOfRaftKeepsItsGuarantees(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		m := everything(t)
		walk(t, m, func(s *state) {
			for v := range m.servers {
				srv := &s.srv[v]
				if srv.idx > s.ncom || !samePrefix(&srv.log, &s.com, srv.idx) {
					t.Fatalf("%s has applied an uncommitted entry", name(v))
				}
			}
			last := int(s.terms[s.began-1].leader) - 1
			if s.leads(last, int(s.began)) && !samePrefix(&s.srv[last].log, &s.com, s.ncom) {
				t.Fatalf("%s leads the latest term but lacks a committed entry", name(last))
			}
		})
	})
}

func TestALeaseExpiresBeforeTheLeaderStopsWaitingForIt(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(small("", restoring, oneTerm), "") // one clock, one leader
		walk(t, m, func(s *state) {
			if s.deleted {
				return // recorded grants do not matter after the delete
			}
			if held := m.held(s, serverA, 1, serverB); s.srv[serverB].lease.left > held {
				t.Fatalf("B's lease is valid for %d more ticks, but A waits for %d", s.srv[serverB].lease.left, held)
			}
		})
	})
}
