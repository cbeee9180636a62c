// Package lending lends a part of a node's lease to guards, so that they can admit requests without
// asking. It records each yes that a guard may cache as a loan, and recalls the loan when the state no
// longer supports it. docs/guard-protocol.md has the protocol and its proof.
//
// The package does not know what a credential is, so the simulation of package cluster runs it too.
package lending

import (
	"cmp"
	"log/slog"
	"sync"
	"time"
)

// State is one immutable state of the node.
type State interface {
	comparable
	Index() uint64
	Epoch() uint64
}

// A Fact is something that a guard relies on. It must be comparable.
type Fact[S State] interface {
	// RestsOn returns the names that Config.Changes reports if Holds may have become false. The
	// result never changes.
	RestsOn() []string
	Holds(S) bool
	// Used reports that the guard has admitted that many requests by one rule of its service.
	Used(rule int, count int64)
}

// Node is what a Lender needs from its node. With the zero value, it lends nothing.
type Node struct {
	// Clock is the boot clock, on which leases are measured.
	Clock func() time.Duration
	// Lease returns how much longer the node may answer from states of an epoch.
	Lease func() (left time.Duration, epoch uint64)
	// HasLent is what Record last wrote before this process started.
	HasLent bool
	// Record writes to the disk whether guards may hold leases.
	Record func(lent bool) error
	Log    *slog.Logger
}

// Config is what New needs.
type Config[S State] struct {
	Node
	State func() S
	// Changes returns the names of what differs between two states, or all if it cannot tell.
	Changes func(before, after S) (names []string, all bool)
	// Length is that of a guard's lease, and the unit of all other times; default 2 s. Grain is the
	// part of its margin that is for timers; default 100 ms.
	Length, Grain time.Duration
}

// The limits of one node. A guard that gets no session or no loan still works, by asking.
const (
	maxSessionsOfNamespace = 2000
	// maxLoansOfSession is more than a guard keeps. The rest are loans whose response was lost.
	maxLoansOfSession   = 40_000
	maxLoansOfNamespace = 200_000
	maxLoans            = 1_000_000
)

// Lender has the sessions of all guards at one node.
type Lender[S State] struct {
	cfg Config[S]
	// inherited is when the leases of this node's previous process have certainly expired.
	inherited time.Duration

	recording sync.Mutex // held while Record runs; guards recorded
	recorded  bool

	mu       sync.Mutex
	sessions map[string]*session[S] // by their secret ids
	// swept is the newest state seen since the oldest session began. Every loan holds in it.
	swept       S
	restingOn   map[string]map[*loan[S]]struct{}
	unconfirmed map[*recall[S]]struct{}
	namespaces  map[string]*usage
	loans       int
	lastLoan    uint64
	dismissed   bool
	penalties   penalties
	delays      uint64 // see Status
}

// usage is what the guards of one namespace take up.
type usage struct{ sessions, loans int }

// New returns a Lender without sessions.
func New[S State](cfg Config[S]) *Lender[S] {
	cfg.Length, cfg.Grain = cmp.Or(cfg.Length, 2*time.Second), cmp.Or(cfg.Grain, 100*time.Millisecond)
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	if cfg.Lease == nil {
		start := time.Now()
		cfg.Clock = func() time.Duration { return time.Since(start) }
		cfg.Lease = func() (time.Duration, uint64) { return 0, 0 }
		cfg.Record = func(bool) error { return nil }
	}
	l := &Lender[S]{
		cfg:         cfg,
		recorded:    cfg.HasLent,
		sessions:    map[string]*session[S]{},
		restingOn:   map[string]map[*loan[S]]struct{}{},
		unconfirmed: map[*recall[S]]struct{}{},
		namespaces:  map[string]*usage{},
		penalties:   penalties{maxDebt: cfg.Length * 3 / 4, first: 5 * cfg.Length, of: map[string]*penalty{}},
	}
	if cfg.HasLent {
		l.inherited = cfg.Clock() + cfg.Length
	}
	return l
}

// loan is a fact that one guard may rely on until it confirms the recall.
type loan[S State] struct {
	Fact[S]
	id      uint64
	session *session[S]
}

// termsLoan is the id of a session's terms. Recalling them ends the session.
const termsLoan = 0

// Lend lets the guard of a session cache a yes that was decided under these terms. It returns the
// zero Loan if the guard must not.
func (l *Lender[S]) Lend(sessionID string, terms, yes Fact[S]) Loan {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.sessions[sessionID]
	if s == nil || s.usage.loans >= maxLoansOfNamespace || l.loans >= maxLoans {
		return Loan{}
	}
	if len(s.loans) >= maxLoansOfSession {
		l.end(s)
	}
	// The yes may come from a state that earlier sweeps have left behind.
	l.sweep(l.cfg.State())
	if s.ended || s.loans[termsLoan].Fact != terms || l.cfg.Clock() >= s.until || !yes.Holds(l.swept) {
		return Loan{}
	}
	l.lastLoan++
	l.add(&loan[S]{yes, l.lastLoan, s})
	return Loan{ID: l.lastLoan, Sequence: s.sequence}
}

// Knows reports whether a session is at this node.
func (l *Lender[S]) Knows(sessionID string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.sessions[sessionID] != nil
}

// RestsOn reports whether any loan rests on a name.
func (l *Lender[S]) RestsOn(name string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.restingOn[name] != nil
}

func (l *Lender[S]) add(lent *loan[S]) {
	lent.session.loans[lent.id] = lent
	lent.session.usage.loans++
	l.loans++
	for _, name := range lent.RestsOn() {
		if l.restingOn[name] == nil {
			l.restingOn[name] = map[*loan[S]]struct{}{}
		}
		l.restingOn[name][lent] = struct{}{}
	}
}

// unindex hides a loan from sweeps. Its uses can still be reported.
func (l *Lender[S]) unindex(lent *loan[S]) {
	for _, name := range lent.RestsOn() {
		if delete(l.restingOn[name], lent); len(l.restingOn[name]) == 0 {
			delete(l.restingOn, name)
		}
	}
}

// remove forgets a loan that its guard no longer relies on, if it exists.
func (l *Lender[S]) remove(s *session[S], id uint64) {
	if lent := s.loans[id]; lent != nil {
		l.unindex(lent)
		delete(s.loans, id)
		s.usage.loans--
		l.loans--
	}
}
