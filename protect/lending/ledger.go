package lending

import "maps"

// The limits of one node. A guard that gets no session or no loan still works, by asking.
const (
	maxSessionsOfBudget = 2000
	// maxLoansOfSession is more than a guard keeps. The rest are loans whose response was lost.
	maxLoansOfSession = 40_000

	// A budget gets no further loan beyond maxLoanBytes, and no further session beyond maxBudgetBytes.
	maxLoanBytes   = 32 << 20
	maxBudgetBytes = maxLoanBytes + 8<<20
	// maxForeignBytes is for the callers of one other budget, which must leave room for the rest.
	maxForeignBytes = maxLoanBytes * 3 / 4
	maxNodeBytes    = 5 * maxLoanBytes
)

// What the lender's own structures take, in bytes.
const (
	sessionBytes = 1000
	factBytes    = 600
	nameBytes    = 64 // for each name that a fact rests on
	loanBytes    = 160
)

// usage is what the guards of one budget take up.
type usage[S State] struct {
	sessions, bytes int
	byCaller        map[string]int // bytes, by Outline.Caller
	facts           table[factKey[S], *sharedFact[S]]
}

type factKey[S State] struct {
	terms Fact[S]
	key   string
}

// sharedFact is a fact with all loans that rely on it.
type sharedFact[S State] struct {
	Fact[S]
	Outline
	terms Fact[S]
	usage *usage[S]
	loans table[loan[S], struct{}]
}

// loan is the right of one guard to rely on a fact until it confirms the recall.
type loan[S State] struct {
	session *session[S]
	id      uint64
}

// termsLoan is the id of a session's terms. Recalling them ends the session.
const termsLoan = 0

func (o Outline) size() int { return factBytes + o.Bytes + len(o.Key) + nameBytes*len(o.RestsOn) }

// cost returns the bytes that one more loan would add.
func (u *usage[S]) cost(terms Fact[S], o Outline) int {
	if u.facts.entries[factKey[S]{terms, o.Key}] != nil {
		return loanBytes
	}
	return loanBytes + o.size()
}

func (l *Lender[S]) hasRoom(s *session[S], o Outline) bool {
	cost := s.usage.cost(s.terms, o)
	if o.Caller != s.Budget && s.usage.byCaller[o.Caller]+cost > maxForeignBytes {
		return false
	}
	return s.usage.bytes+cost <= maxLoanBytes && l.bytes+cost <= maxNodeBytes
}

func (l *Lender[S]) charge(u *usage[S], caller string, bytes int) {
	l.bytes += bytes
	u.bytes += bytes
	if u.byCaller[caller] += bytes; u.byCaller[caller] == 0 {
		delete(u.byCaller, caller)
	}
}

// add records a loan. It keeps the fact only if no other loan of the budget has an equal one.
func (l *Lender[S]) add(s *session[S], id uint64, fact Fact[S], o Outline) {
	key := factKey[S]{s.terms, o.Key}
	f := s.usage.facts.entries[key]
	if f == nil {
		f = &sharedFact[S]{Fact: fact, Outline: o, terms: s.terms, usage: s.usage}
		s.usage.facts.put(key, f)
		l.charge(f.usage, f.Caller, f.size())
		for _, name := range f.RestsOn {
			resting := l.restingOn[name]
			resting.put(f, struct{}{})
			l.restingOn[name] = resting
		}
	}
	f.loans.put(loan[S]{s, id}, struct{}{})
	s.loans.put(id, f)
	l.charge(f.usage, f.Caller, loanBytes)
}

// unindex hides a fact from sweeps and from new loans. Its uses can still be reported.
func (l *Lender[S]) unindex(f *sharedFact[S]) {
	key := factKey[S]{f.terms, f.Key}
	if f.usage.facts.entries[key] != f {
		return
	}
	f.usage.facts.remove(key)
	for _, name := range f.RestsOn {
		resting := l.restingOn[name]
		resting.remove(f)
		if l.restingOn[name] = resting; len(resting.entries) == 0 {
			delete(l.restingOn, name)
		}
	}
}

// remove forgets a loan that its guard no longer relies on, if it exists.
func (l *Lender[S]) remove(s *session[S], id uint64) {
	f := s.loans.entries[id]
	if f == nil {
		return
	}
	s.loans.remove(id)
	f.loans.remove(loan[S]{s, id})
	l.charge(f.usage, f.Caller, -loanBytes)
	if len(f.loans.entries) == 0 {
		l.unindex(f)
		l.charge(f.usage, f.Caller, -f.size())
	}
}

// table is a map that gives memory back. A plain map keeps its largest size, so guards could fill and
// empty one after another without being charged.
type table[K comparable, V any] struct {
	entries map[K]V
	largest int
}

func (t *table[K, V]) put(key K, value V) {
	if t.entries == nil {
		t.entries = map[K]V{}
	}
	t.entries[key] = value
	t.largest = max(t.largest, len(t.entries))
}

func (t *table[K, V]) remove(key K) {
	const smallest = 8 // the size of any map
	if delete(t.entries, key); t.largest > smallest && len(t.entries) < t.largest/2 {
		smaller := make(map[K]V, len(t.entries))
		maps.Copy(smaller, t.entries)
		t.entries, t.largest = smaller, len(smaller)
	}
}
