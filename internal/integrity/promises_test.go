package integrity_test

import (
	"testing"

	"jeton/internal/integrity"
)

func TestAStoreKeepsItsPromisesOnlyWithItsLatestLogAndVote(t *testing.T) {
	type promises = integrity.Promises
	promised := promises{LastIndex: 10, LastTerm: 2, Term: 3, VoteTerm: 3, Candidate: "a"}
	for _, c := range []struct {
		store  string
		change func(*promises)
		keeps  bool
	}{
		{"is unchanged", func(*promises) {}, true},
		{"has a further entry", func(p *promises) { p.LastIndex++ }, true},
		{"was shortened by a later leader", func(p *promises) { p.LastIndex, p.LastTerm = 8, 3 }, true},
		{"has half of a later vote", func(p *promises) { p.Term, p.Candidate = 4, "b" }, true},
		{"lacks the last entry", func(p *promises) { p.LastIndex-- }, false},
		{"has more entries of an earlier term", func(p *promises) { p.LastIndex, p.LastTerm = 12, 1 }, false},
		{"lacks the term", func(p *promises) { p.Term, p.VoteTerm = 2, 2 }, false},
		{"lacks the vote", func(p *promises) { p.VoteTerm = 2 }, false},
		{"has another vote", func(p *promises) { p.Candidate = "b" }, false},
		{"is empty", func(p *promises) { *p = promises{} }, false},
	} {
		held := promised
		c.change(&held)
		if held.Keep(promised) != c.keeps {
			t.Errorf("for a store that %s, Keep returns %t", c.store, !c.keeps)
		}
		if !held.Merge(promised).Keep(promised) {
			t.Errorf("a store that %s lowers the promises", c.store)
		}
	}
}
