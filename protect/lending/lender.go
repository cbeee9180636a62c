// Package lending lends a part of a node's lease to guards, so that they can admit requests without
// asking. It records each yes that a guard may cache as a loan, and recalls the loan when the state no
// longer supports it. docs/internals/guard-protocol.md has the protocol and its proof.
//
// The package does not know what a credential is, so the simulation of package cluster runs it too.
package lending

import (
	"cmp"
	"log/slog"
	"sync"
	"time"

	"jeton/internal/overload"
)

// DefaultLength is how long a guard's lease lasts if Config does not say.
const DefaultLength = 2 * time.Second

// State is one immutable state of the node.
type State interface {
	comparable
	Index() uint64
	Epoch() uint64
}

// A Fact is something that a guard relies on. It must be comparable.
type Fact[S State] interface {
	Outline() Outline
	// Holds runs under the lender's lock, so it must be quick. Where it cannot be, it returns false: a
	// needless recall is always correct.
	Holds(S) bool
	// Used reports that the guard has admitted that many requests by one rule of its service.
	Used(rule int, count int64, from Addresses)
}

// Outline is what the lender needs to store a Fact.
type Outline struct {
	// Key is equal for facts that are interchangeable under the same terms. Only terms have none.
	Key string
	// RestsOn has the few names that Config.Changes reports if Holds may have become false.
	RestsOn []string
	// Bytes is the memory that the fact keeps in use.
	Bytes int
	// Caller is the budget of the credential's account; see Guard.Budget.
	Caller string
}

// Node is what a Lender needs from its node. With the zero value, it lends nothing.
type Node struct {
	// Clock is the boot clock, on which leases are measured.
	Clock func() time.Duration
	// Lease returns how much longer the node may answer from states of an epoch.
	Lease func() (left time.Duration, epoch uint64)
	// Lateness returns the node's own delays, for which no guard is blamed. It may be nil.
	Lateness func() overload.Lateness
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
	// Unreported learns that a guard has admitted requests, up to this age, whose uses no Fact will get. A count
	// of 0 is unknown. It runs under the lender's lock, and may be nil.
	Unreported func(g Guard, count int64, age time.Duration)
}

// Lender has the sessions of all guards at one node.
type Lender[S State] struct {
	cfg Config[S]
	// inherited is when the leases of this node's previous process have certainly expired.
	inherited time.Duration

	recording sync.Mutex // held while Record runs; guards recorded
	recorded  bool

	mu       sync.Mutex
	sessions map[string]*session[S] // by their secret ids
	// swept is the newest state seen since the oldest session began. Every loan that a guard has holds in it.
	swept       S
	restingOn   map[string]table[*sharedFact[S], struct{}]
	unconfirmed map[*recall[S]]struct{}
	// refused has the sessions whose renewals are held without a lease. It is nil unless wakeRefused is scheduled.
	refused   map[*session[S]]struct{}
	budgets   map[string]*usage[S]
	bytes     int // of all budgets
	lastLoan  uint64
	dismissed bool
	disowned  bool // see Disown
	penalties penalties
	delays    uint64 // see Status
	polls     uint64 // the number of the latest Poll
}

// New returns a Lender without sessions.
func New[S State](cfg Config[S]) *Lender[S] {
	cfg.Length, cfg.Grain = cmp.Or(cfg.Length, DefaultLength), cmp.Or(cfg.Grain, 100*time.Millisecond)
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	if cfg.Unreported == nil {
		cfg.Unreported = func(Guard, int64, time.Duration) {}
	}
	if cfg.Lateness == nil {
		cfg.Lateness = func() overload.Lateness { return overload.Lateness{} }
	}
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
		restingOn:   map[string]table[*sharedFact[S], struct{}]{},
		unconfirmed: map[*recall[S]]struct{}{},
		budgets:     map[string]*usage[S]{},
		penalties:   penalties{maxDebt: cfg.Length * 3 / 4, first: 5 * cfg.Length, of: map[string]*penalty{}},
	}
	if cfg.HasLent {
		l.inherited = cfg.Clock() + cfg.Length
	}
	return l
}

// Lend lets the guard of a session cache a yes that was decided under these terms. It returns the
// zero Loan if the guard must not. holds is the full check of the yes, which may take long.
func (l *Lender[S]) Lend(sessionID string, terms, yes Fact[S], holds func(S) bool) Loan {
	s, lent, swept := l.reserve(sessionID, terms, yes, yes.Outline())
	// The yes may come from a state that earlier sweeps have left behind. Later sweeps see the loan.
	if s != nil && !holds(swept) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.remove(s, lent.ID)
		return Loan{}
	}
	return lent
}

// reserve records a loan that is not checked yet, and returns the state to check it against. The session is
// nil if it gets no loan.
func (l *Lender[S]) reserve(sessionID string, terms, yes Fact[S], o Outline) (s *session[S], lent Loan, swept S) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if s = l.sessions[sessionID]; s == nil || !l.hasRoom(s, o) {
		return nil, lent, swept
	}
	if len(s.loans.entries) >= maxLoansOfSession {
		l.end(s)
	}
	l.sweep(l.cfg.State())
	if s.ended || s.terms != terms || l.cfg.Clock() >= s.until {
		return nil, lent, swept
	}
	l.lastLoan++
	l.add(s, l.lastLoan, yes, o)
	return s, Loan{ID: l.lastLoan, Sequence: s.sequence}, l.swept
}

// Knows reports whether a session is at this node.
func (l *Lender[S]) Knows(sessionID string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.sessions[sessionID] != nil
}

// BudgetOf returns the Guard.Budget of a session, or "" if the session is not at this node.
func (l *Lender[S]) BudgetOf(sessionID string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if s := l.sessions[sessionID]; s != nil {
		return s.Budget
	}
	return ""
}

// ServicesOn returns the services whose guards have a loan that rests on a name. It may repeat one.
func (l *Lender[S]) ServicesOn(name string) (services []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for f := range l.restingOn[name].entries {
		for lent := range f.loans.entries {
			services = append(services, lent.session.Service)
			break // all loans of a fact have the same terms
		}
	}
	return services
}
