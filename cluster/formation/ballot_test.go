package formation

import (
	"math/rand/v2"
	"testing"

	"jeton/internal/testing/testkit"
)

// electorate is the nodes of a list, with their ballots and what they know of each other.
// A node's id is made from its rank.
type electorate struct {
	ballots [5]Ballot
	voted   [5]uint8 // by candidate: whose votes for it are known to it
	passed  [5]uint8 // by candidate: who can no longer bootstrap, as far as it knows
	size    int
}

func newElectorate(size int) electorate {
	e, list := electorate{size: size}, make([]string, size)
	for i := range size {
		e.ballots[i].List = list
	}
	return e
}

// key identifies a state.
type key struct {
	ranks         [5]int8 // of the candidate for whom each node has voted; -1: nobody
	chosen        uint8
	voted, passed [5]uint8
}

func (e electorate) key() key {
	k := key{voted: e.voted, passed: e.passed}
	for i, b := range e.ballots {
		k.ranks[i] = int8(b.Rank)
		if b.Vote == "" {
			k.ranks[i] = -1
		}
		if b.Chosen {
			k.chosen |= 1 << i
		}
	}
	return k
}

func idOf(rank int) string { return "id0 id1 id2 id3 id4"[4*rank : 4*rank+3] }

func (e electorate) passedIDs(n int) (ids []string) {
	for i := range e.size {
		if e.passed[n]&(1<<i) != 0 {
			ids = append(ids, idOf(i))
		}
	}
	return ids
}

// ask lets n ask v for its vote, and v answer. A message that is delayed has the same
// effect as one that is sent late, so the model needs no delays.
func (e electorate) ask(n, v int) electorate {
	e.ballots[v], _ = e.ballots[v].give(idOf(v), candidate{idOf(n), n}, e.passedIDs(n))
	if e.ballots[v].Vote == idOf(n) {
		e.voted[n] |= 1 << v
	}
	return e.look(n, v)
}

// look lets n probe v, which changes no vote.
func (e electorate) look(n, v int) electorate {
	if e.ballots[v].passed(v) {
		e.passed[n] |= 1 << v
	}
	return e
}

func (e electorate) bootstrap(n int) electorate {
	votes := 1
	for v := range e.size {
		if v != n && e.voted[n]&(1<<v) != 0 {
			votes++
		}
	}
	e.ballots[n], _ = e.ballots[n].bootstrap(idOf(n), votes)
	return e
}

// crash makes n forget what is not on disk.
func (e electorate) crash(n int) electorate {
	e.voted[n], e.passed[n] = 0, 0
	return e
}

// next returns all states that can follow.
func (e electorate) next() (states []electorate) {
	for n := range e.size {
		states = append(states, e.bootstrap(n), e.crash(n))
		for v := range e.size {
			states = append(states, e.ask(n, v))
			if v != n {
				states = append(states, e.look(n, v))
			}
		}
	}
	return states
}

func (e electorate) chosen() (n int) {
	for _, b := range e.ballots {
		if b.Chosen {
			n++
		}
	}
	return n
}

// settle runs what happens while all nodes are up: the first of the list asks all,
// including itself, several times.
func (e electorate) settle() electorate {
	for range 2 * e.size {
		for v := range e.size {
			e = e.look(0, v)
		}
		for v := range e.size {
			e = e.ask(0, v)
		}
		e = e.bootstrap(0)
	}
	return e
}

// check fails unless at most one node bootstraps, and one can while all are up.
func check(t *testing.T, e electorate) {
	t.Helper()
	if e.chosen() > 1 {
		t.Fatalf("two nodes bootstrap: %+v", e.key())
	}
	if e.chosen() == 0 && e.settle().chosen() != 1 {
		t.Fatalf("nobody bootstraps while all nodes are up: %+v", e.key())
	}
}

// The search tries every order of questions, probes, crashes and decisions.
func TestNoOrderOfEventsMakesTwoNodesBootstrap(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	for size := 1; size <= 4; size++ {
		seen := map[key]bool{}
		open := []electorate{newElectorate(size)}
		for len(open) > 0 && len(seen) < 100_000 {
			e := open[0]
			open = open[1:]
			for _, next := range e.next() {
				if k := next.key(); !seen[k] {
					seen[k] = true
					check(t, next)
					open = append(open, next)
				}
			}
		}
		t.Logf("%d nodes: %d states, %d not followed", size, len(seen), len(open))
		if size <= 3 && len(open) > 0 {
			t.Errorf("%d nodes: the search was cut off", size)
		}
	}
}

func TestOfFiveNodesAtMostOneBootstraps(t *testing.T) {
	t.Parallel()
	for walk := range uint64(2_000) {
		chance := rand.New(rand.NewPCG(walk, 5))
		e := newElectorate(5)
		for range 10 + chance.IntN(60) {
			n, v := chance.IntN(5), chance.IntN(5)
			switch chance.IntN(8) {
			case 0:
				e = e.bootstrap(n)
			case 1:
				e = e.crash(n)
			case 2:
				if v != n {
					e = e.look(n, v)
				}
			default:
				e = e.ask(n, v)
			}
		}
		check(t, e)
	}
}

// This shows that the rule is needed, and that the search would notice.
func TestAVoteThatMovesAgainstTheRulesMakesTwoNodesBootstrap(t *testing.T) {
	t.Parallel()
	e := newElectorate(3)
	e = e.ask(1, 1).ask(1, 2)
	e.ballots[2].Vote, e.ballots[2].Rank = idOf(0), 0 // although its candidate could still bootstrap
	e = e.ask(0, 0).ask(0, 2).bootstrap(0).bootstrap(1)
	if e.chosen() != 2 {
		t.Errorf("%d nodes bootstrap", e.chosen())
	}
}

func TestAChosenNodeKeepsItsVote(t *testing.T) {
	t.Parallel()
	e := newElectorate(3).ask(1, 1)
	e = e.ask(1, 2).bootstrap(1)
	if e = e.ask(0, 1); e.ballots[1].Vote != idOf(1) || !e.ballots[1].Chosen {
		t.Errorf("%+v", e.ballots[1])
	}
}

func TestAChosenNodeStaysChosenAfterARestart(t *testing.T) {
	t.Parallel()
	b := Ballot{List: []string{"a", "b", "c"}, Vote: "x", Chosen: true}
	if next, ok := b.bootstrap("x", 1); !ok || !next.Chosen {
		t.Error("it is no longer chosen")
	}
}
