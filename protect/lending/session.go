package lending

import (
	"context"
	"crypto/rand"
	"errors"
	"math"
	"slices"
	"time"
)

// Guard says who has opened a session.
type Guard struct {
	Service string `json:"service"` // also the name of its account
	Name    string `json:"name"`    // as the guard states it
	Address string `json:"address"`
	// Budget names the namespace of the service, or the namespaces that share their limits with it.
	Budget string `json:"-"`
	// Instance and Host are how the fleet lists the guard.
	Instance string `json:"-"`
	Host     string `json:"-"`
	// Outdated guards do not know every key of their service, so they must not decide by themselves.
	Outdated bool `json:"outdated,omitempty"`
}

// session is the connection of one guard to this node, across many requests.
type session[S State] struct {
	Guard
	id    string
	since time.Time
	usage *usage[S]
	terms Fact[S]
	loans table[uint64, *sharedFact[S]]
	// unreported is the time under a lease for which the guard has not reported requests yet.
	unreported time.Duration
	// until is when the guard's lease has certainly expired. It never decreases.
	until     time.Duration
	sequence  uint64       // of the latest recall
	recalls   []*recall[S] // unconfirmed, the oldest first
	ended     bool         // the terms are recalled, so it gets no further lease or loan
	wake      chan struct{}
	idle      *time.Timer
	reprieved bool          // the idle limit has been extended since its latest request
	heard     time.Duration // when its latest request arrived
	report    uint64        // the highest Request.Report
	// pollDue is the Poll that its next response carries, if any, and polled the latest that it has answered.
	pollDue, polled uint64
}

// ErrRefused means that this node opens no session at the moment. Another one may.
var ErrRefused = errors.New("this node takes no further guard at the moment")

const (
	// maxUses is more than a guard reports in one request. Further uses are ignored.
	maxUses = 25_000
	// quickestRequest is less than a guard needs for a request, so it bounds what a guard can claim.
	quickestRequest = time.Microsecond
)

// idleLimit is how long a session outlives its latest request.
func (l *Lender[S]) idleLimit() time.Duration { return 5 * l.cfg.Length }

// Open begins a session, which lasts while its terms hold, and returns its secret id. It grants no
// lease yet, so a response that is lost delays nobody.
func (l *Lender[S]) Open(g Guard, terms Fact[S]) (id string, err error) {
	if err := l.record(true); err != nil {
		return "", err
	}
	outline := terms.Outline()
	l.mu.Lock()
	defer l.mu.Unlock()
	state := l.cfg.State()
	if l.sweep(state); len(l.sessions) > 0 {
		state = l.swept
	}
	used := l.budgets[g.Budget]
	if used == nil {
		used = &usage[S]{byCaller: map[string]int{}}
	}
	full := used.sessions >= maxSessionsOfBudget || used.bytes+sessionBytes+used.cost(terms, outline) > maxBudgetBytes
	if l.dismissed || full || !terms.Holds(state) {
		return "", ErrRefused
	}
	s := &session[S]{Guard: g, id: rand.Text(), since: time.Now(), usage: used, terms: terms, wake: make(chan struct{}, 1)}
	s.idle = time.AfterFunc(l.idleLimit(), func() { l.dropIfIdle(s) })
	l.swept, l.sessions[s.id], l.budgets[g.Budget] = state, s, used
	used.sessions++
	l.charge(used, g.Budget, sessionBytes)
	l.add(s, termsLoan, terms, outline)
	return s.id, nil
}

// dropIfIdle runs when a session reaches the idle limit. A late node waits once more, because the guard's
// renewal may be waiting in a socket.
func (l *Lender[S]) dropIfIdle(s *session[S]) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.cfg.Clock() <= s.until: // a request has just arrived
	case !s.reprieved && l.cfg.Lateness().RecentStall > 0:
		s.reprieved = true
		s.idle.Reset(l.idleLimit())
	default:
		l.noteSilence(s)
		l.drop(s)
	}
}

// drop forgets a session whose guard has no lease.
func (l *Lender[S]) drop(s *session[S]) {
	if l.sessions[s.id] != s {
		return
	}
	s.ended = true
	s.idle.Stop()
	l.settle(s, math.MaxUint64)
	for id := range s.loans.entries {
		l.remove(s, id)
	}
	l.charge(s.usage, s.Budget, -sessionBytes)
	if s.usage.sessions--; s.usage.sessions == 0 {
		delete(l.budgets, s.Budget)
	}
	if delete(l.sessions, s.id); len(l.sessions) == 0 {
		l.swept = *new(S) // it would keep replaced records in memory
	}
}

// Renew answers a request of the service's guard. It waits until there is a recall, or the lease needs
// renewing.
func (l *Lender[S]) Renew(ctx context.Context, service string, r Request) Response {
	arrived := l.cfg.Clock()
	s, used, hold := l.receive(service, r, arrived)
	for _, u := range used {
		u.fact.Used(u.rule, u.count, u.from)
	}
	if s == nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.ended(r.Session)
	}
	if r.Polled != 0 {
		l.notePolled(s, r.Polled)
	}
	select {
	case <-s.wake:
	case <-time.After(hold):
	case <-ctx.Done():
	}
	return l.respond(s, r, arrived)
}

// use is a number of requests that a guard claims to have admitted.
type use[S State] struct {
	fact  Fact[S]
	rule  int
	count int64
	from  Addresses
}

// credit returns as much of the reported uses as the session's loans and leases could have admitted, and
// the number of those whose loan is gone.
func (s *session[S]) credit(r Request) (used []use[S], lost int64) {
	reported := r.Uses
	if r.Report > s.report+1 {
		reported = slices.Concat(r.Repeated, r.Uses)
	}
	s.report = max(s.report, r.Report)
	repeated := len(reported) - len(r.Uses)
	for i, u := range reported[:min(len(reported), maxUses)] {
		id, rule, count := u[0], u[1], min(u[2], uint64(s.unreported/quickestRequest))
		if f := s.loans.entries[id]; f == nil {
			lost += int64(count)
		} else if count > 0 {
			s.unreported -= time.Duration(count) * quickestRequest
			used = append(used, use[S]{f.Fact, int(rule), int64(count), r.addressesOf(i - repeated)})
		}
	}
	return used, lost
}

// receive takes in what a request reports. It returns the session unless that has ended, the uses that
// count, and for how long to hold the request.
func (l *Lender[S]) receive(service string, r Request, now time.Duration) (s *session[S], used []use[S], hold time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if s = l.sessions[r.Session]; s == nil || s.Service != service {
		l.noteDiscarded(service, r)
		return nil, nil, 0
	}
	used, lost := s.credit(r)
	// Uses count as recent when they arrive, so those of a guard that has hung are missing from their own time.
	if silence := now - s.heard; lost > 0 || len(used) > 0 && silence > l.cfg.Length {
		l.cfg.Unreported(s.Guard, lost, silence)
	}
	s.heard, s.reprieved = now, false
	l.noteUnreported(s.Guard, r)
	if r.End {
		l.drop(s)
	}
	if s.ended {
		return nil, used, 0
	}
	s.idle.Reset(l.idleLimit())
	l.settle(s, r.Confirmed)
	l.dropIfOverdue(s)
	for _, id := range r.Released[:min(len(r.Released), maxLoansOfSession)] {
		if id != termsLoan {
			l.remove(s, id)
		}
	}
	return s, used, l.hold(s, r, now)
}

// hold returns for how long a request waits unless its session is woken.
func (l *Lender[S]) hold(s *session[S], r Request, now time.Duration) (hold time.Duration) {
	_, refusal := l.offer(s, r)
	select {
	case <-s.wake: // its recall may be confirmed already
	default:
	}
	switch reserve := l.cfg.Length * 2 / 5; {
	case s.ended || len(s.recalls) > 0 || s.pollDue != 0:
		return 0
	case refusal != "": // as long as with a lease, so that trouble does not multiply the renewals
		hold = l.cfg.Length - reserve
		if !s.Outdated && !r.NoClock {
			l.watchRefused(s)
		}
	case now < s.until:
		// The response must reach the guard well before its lease ends. A distant guard asks later, and so is
		// held for less.
		left := s.until - now
		hold = max(left-reserve, left/3, l.cfg.Length/40)
	default:
		return 0
	}
	// Holds end together, because waking a thread for each would cost more than the renewal.
	return hold - (now+hold)%(l.cfg.Length/50)
}

// watchRefused ends the hold of a session soon after the session can have a lease again. All sessions share one timer.
func (l *Lender[S]) watchRefused(s *session[S]) {
	if l.refused == nil {
		l.refused = map[*session[S]]struct{}{}
		time.AfterFunc(l.cfg.Length/40, l.wakeRefused)
	}
	l.refused[s] = struct{}{}
}

func (l *Lender[S]) wakeRefused() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if left, epoch := l.cfg.Lease(); l.canLend(left, epoch, l.cfg.State()) {
		now := l.cfg.Clock()
		for s := range l.refused {
			if l.penalties.left(s.Guard, now) == 0 {
				s.wakeUp()
			}
		}
	}
	if len(l.refused) == 0 {
		l.refused = nil
		return
	}
	time.AfterFunc(l.cfg.Length/40, l.wakeRefused)
}

// canLend reports whether the node's own lease is worth lending with a state.
func (l *Lender[S]) canLend(left time.Duration, epoch uint64, state S) bool {
	return left >= l.cfg.Length/8 && state.Epoch() == epoch
}

// offer returns until when the guard can have a lease, or else why it cannot. It sweeps the state that
// goes with the node's lease.
func (l *Lender[S]) offer(s *session[S], r Request) (until time.Duration, refusal string) {
	now := l.cfg.Clock()
	left, epoch := l.cfg.Lease() // before the state, as for the node's own answers
	state := l.cfg.State()
	l.sweep(state)
	switch {
	case s.Outdated:
		return 0, "the service has keys that this guard's release does not know: upgrade the guard"
	case r.NoClock:
		return 0, "the guard has no clock that runs while its machine sleeps"
	case l.penalties.left(s.Guard, now) > 0:
		return 0, "a guard of this service or namespace has delayed a revocation, so its leases are suspended for a while"
	case !l.canLend(left, epoch, state):
		return 0, "the node has no lease: auth.consistency is quorum, or the node cannot reach a leader"
	}
	return now + min(l.cfg.Length, left), ""
}

func (l *Lender[S]) respond(s *session[S], r Request, arrived time.Duration) Response {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.refused, s)
	until, refusal := l.offer(s, r)
	if s.ended {
		return l.ended(s.id)
	}
	s.unreported = min(s.unreported+max(0, until-max(s.until, arrived)), l.idleLimit())
	s.until = max(s.until, until)
	response := Response{Sequence: s.sequence, Refusal: refusal, Poll: s.pollDue}
	s.pollDue = 0
	for _, recalled := range s.recalls {
		response.Recalled = append(response.Recalled, recalled.loans...)
	}
	// The guard counts from when it asked, so the length includes the hold. Its clock may be slower.
	if refusal == "" {
		length := until - arrived + r.Waited
		response.Lease = max(0, Shortened(length)-l.cfg.Grain.Milliseconds())
	}
	return response
}

// ended returns the response for a session that has ended. The caller holds l.mu.
func (l *Lender[S]) ended(id string) Response {
	return Response{Ended: true, Withdrawn: l.sessions[id] != nil && (!l.dismissed || l.disowned)}
}

// Shortened returns the milliseconds that have certainly passed on a guard's clock when d has passed on the
// node's. Each clock may be off by 1%.
func Shortened(d time.Duration) int64 { return (d - d/50).Milliseconds() }
