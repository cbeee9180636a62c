package client

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestEveryShortSequenceOfEvents walks the state machine from several starting points. After each sequence, it
// compares whom the guard admits, and what it has reported, with a record of what the nodes have granted.
// It also requires that a healthy node then gives the guard a lease.
func TestEveryShortSequenceOfEvents(t *testing.T) {
	const (
		cached    = "open, renew, lend, receive"
		migrating = cached + ", fail, open, renew"
	)
	seen := map[phase]int{}
	explore(t, nil, 5, seen)
	for _, start := range []string{
		"open strict, renew, lend, receive",
		cached,
		cached + ", fail",
		migrating,
		migrating + ", migrate, inherit",
	} {
		explore(t, parseEvents(start), 4, seen)
	}
	for p := phaseConnecting; p <= phaseClosed; p++ {
		if seen[p] == 0 {
			t.Errorf("no sequence ends in phase %d", p)
		}
	}
	t.Logf("sequences by phase: %v", seen)
}

func parseEvents(names string) (events []walkEvent) {
	for name := range strings.SplitSeq(names, ", ") {
		events = append(events, walkEvents[slices.IndexFunc(walkEvents, func(e walkEvent) bool { return e.name == name })])
	}
	return events
}

// explore checks a sequence and all its continuations. It replays each from the start, so no state is copied.
func explore(t *testing.T, path []walkEvent, depth int, seen map[phase]int) {
	w := &walk{st: newGuardState(), now: instant{time.Hour, time.Unix(1e9, 0)}}
	for i, e := range path {
		if !e.possible(w) {
			t.Fatalf("after %v:\nthe event %q is not possible", path[:i], e.name)
		}
		e.apply(w)
	}
	seen[w.st.phase(w.now)]++
	if err := errors.Join(w.mistake, w.checkOpenRequest(), w.checkLease(), w.checkFallback(), w.checkReports()); err != nil {
		t.Fatalf("after %v:\n%v", path, err)
	}
	for _, e := range walkEvents {
		if depth > 0 && e.possible(w) {
			explore(t, append(path, e), depth-1, seen)
		}
	}
	if err := w.checkProgress(); err != nil { // last, because it applies more events
		t.Fatalf("after %v:\n%v", path, err)
	}
}

const (
	walkLease  = 2 * time.Second
	walkOutage = time.Minute
)

var fullGrant = leaseResponse{Lease: walkLease.Milliseconds(), Outage: walkOutage.Milliseconds(), Forgotten: true}

// A walk drives a guardState in place of the Guard's goroutines, and plays the nodes. There is one caller.
type walk struct {
	st  *guardState
	now instant

	renewal  leaseRequest // in flight while there is a session
	asked    instant      // when the renewal was sent
	inFlight *walkLoan    // on its way from a node
	request  *openRequest // that the latest check has admitted
	migrate  bool         // the guard was told to migrate, and has not finished

	// The record. It never reads the guard's state.
	sessions          []*walkSession
	current, fallback *walkSession
	loans             []*walkLoan // loan n is at n-1
	leaving, closed   bool
	withheld          bool    // the current session's node has withheld the lease, and has not been silent since
	handedOver        instant // when a session has last ended gracefully, unless all nodes have failed since
	mistake           error   // that an event has shown
}

type walkSession struct {
	guard                 *session // only to pass to events
	id                    string
	strict                bool
	sequence              uint64
	leaseFrom, outageFrom instant // when the guard asked for the latest grants; zero: there is none
	abandoned             bool    // the guard must not use it in an outage, and must report that
	urgent                bool    // the report must not wait for a renewal, because the process may be killed
	reported              bool    // a farewell, or a renewal that a node has responded to, has named it
}

type walkLoan struct {
	at       *walkSession
	message  allowMessage
	asked    time.Duration
	origin   *walkLoan       // the loan in the fallback that it was migrated from
	old      *cachedDecision // the guard's copy of origin
	received bool
	recalled bool // or refused by a node
}

type walkEvent struct {
	name     string
	possible func(*walk) bool
	apply    func(*walk)
}

func (e walkEvent) String() string { return e.name + ";" }

func running(w *walk) bool { return !w.closed }

var walkNode = &url.URL{Scheme: "https", Host: "node0:9200"}

func inSession(w *walk) bool       { return w.current != nil }
func betweenSessions(w *walk) bool { return w.current == nil && !w.closed }

var walkEvents = []walkEvent{
	{"open", betweenSessions, func(w *walk) { w.open(false) }},
	{"open strict", betweenSessions, func(w *walk) { w.open(true) }},
	{"no majority", betweenSessions, func(w *walk) { _, _ = w.st.opened(walkNode, leaseResponse{Terms: walkTerms(false)}) }},
	{"unreachable", running, (*walk).unreachable},
	{"refuse", betweenSessions, (*walk).refuse},
	{"refuse after a lost farewell", betweenSessions, func(w *walk) { w.lose(w.st.refused(walkNode)); w.refuse() }},

	{"renew", inSession, func(w *walk) { w.renew(fullGrant, nil) }},
	{"grant only a lease", inSession, func(w *walk) { w.renew(leaseResponse{Lease: fullGrant.Lease}, nil) }},
	{"withhold", inSession, func(w *walk) { w.renew(leaseResponse{Forgotten: true}, nil) }},
	{"recall", func(w *walk) bool { return len(w.outstanding()) > 0 }, func(w *walk) { w.renew(fullGrant, w.outstanding()) }},
	{"fail", inSession, func(w *walk) { w.end(sessionEnd{}) }},
	{"hand over", inSession, func(w *walk) { w.end(sessionEnd{graceful: true}) }},
	{"withdraw", inSession, func(w *walk) { w.end(sessionEnd{graceful: true, abandon: true}) }},

	{"lend", func(w *walk) bool { return w.inFlight == nil && w.leased() }, func(w *walk) { w.lend() }},
	{"receive", func(w *walk) bool { return w.inFlight != nil && w.inFlight.old == nil }, (*walk).receive},
	{"deny", func(w *walk) bool { return w.fallback.loan(w) != nil }, (*walk).deny},
	{"migrate", func(w *walk) bool { return w.migrate && w.inFlight == nil && w.fallback.loan(w) != nil }, (*walk).lendAgain},
	{"inherit", func(w *walk) bool { return w.inFlight != nil && w.inFlight.old != nil }, (*walk).inherit},
	{"migrated", func(w *walk) bool { return w.migrate && w.inFlight == nil }, (*walk).migrated},

	{"a lease passes", running, func(w *walk) { w.now = w.now.add(walkLease) }},
	{"the boot clock jumps", running, func(w *walk) { w.now.boot += walkOutage }},
	{"the wall clock jumps", running, func(w *walk) { w.now.wall = w.now.wall.Add(walkOutage) }},

	{"drain", func(w *walk) bool { return !w.leaving }, (*walk).drain},
	{"close", running, (*walk).close},
}

func walkTerms(strict bool) *terms {
	t := &terms{Grace: 5000, Outage: walkOutage.Milliseconds()}
	t.Rules = slices.Grow(t.Rules, 1)[:1] // admits every method and path
	if strict {
		t.Outage = 0
	}
	return t
}

func walkRequest() *openRequest { return &openRequest{method: "GET", path: "/", single: true} }

func (w *walk) open(strict bool) {
	s := &walkSession{id: fmt.Sprint(len(w.sessions)), strict: strict}
	w.current, w.sessions = s, append(w.sessions, s)
	if w.leaving {
		s.abandon()
	}
	if strict || w.leaving {
		w.fallback.abandon()
		w.fallback = nil
	} else if w.fallback == nil {
		w.fallback = s
	}
	s.guard, _ = w.st.opened(walkNode, leaseResponse{Session: s.id, Terms: walkTerms(strict)})
	w.renewal, w.asked = w.st.renewing(w.now), w.now
}

func (w *walk) unreachable() {
	w.withheld, w.handedOver = false, instant{}
	w.perform(w.st.unreachable(errors.New("down"), w.now))
}

func (w *walk) refuse() {
	w.fallback.abandon()
	w.perform(w.st.refused(walkNode))
}

// renew responds to the renewal in flight. The guard sends the next one at once.
func (w *walk) renew(r leaseResponse, recall []*walkLoan) {
	s := w.current
	if s.strict {
		r.Outage = 0
	}
	switch w.withheld = r.Lease == 0; {
	case r.Lease == 0:
		s.leaseFrom = instant{}
	case r.Outage == 0:
		s.leaseFrom, s.outageFrom = w.asked, instant{}
	default:
		s.leaseFrom, s.outageFrom = w.asked, w.asked
	}
	for _, l := range recall {
		r.Recalled, l.recalled = append(r.Recalled, l.message.Loan), true
		if l.received && l.origin != nil {
			l.origin.recalled = true
		}
		s.sequence++
	}
	r.Sequence = s.sequence
	if r.Forgotten {
		w.deliver(w.renewal)
	}
	e := w.st.renewed(w.renewal, r, w.asked, w.now)
	if w.perform(e); recall != nil && !e.wake {
		w.mistake = errors.New("a recall starts no review of the open requests")
	}
	w.renewal, w.asked = w.st.renewing(w.now), w.now
}

func (w *walk) end(how sessionEnd) {
	if w.current != w.fallback {
		w.current.abandon()
	}
	if how.abandon {
		w.fallback.abandon()
	}
	if how.graceful {
		w.handedOver = w.now
	}
	w.current, w.migrate, w.withheld = nil, false, false
	w.perform(w.st.ended(how, w.now))
}

func (w *walk) lend() *walkLoan {
	message := allowMessage{Loan: uint64(len(w.loans) + 1), Sequence: w.current.sequence, Basis: "basis", Rules: []int{0}}
	w.inFlight = &walkLoan{at: w.current, message: message, asked: w.now.boot}
	w.loans = append(w.loans, w.inFlight)
	return w.inFlight
}

func (w *walk) receive() {
	l, o := w.inFlight, walkRequest()
	w.inFlight, l.received, w.request = nil, true, o
	_, _ = w.st.admitByCheck(o, &cachedDecision{allowMessage: l.message}, l.at.guard, l.asked, w.now)
}

func (w *walk) deny() {
	for _, l := range w.loans {
		l.recalled = l.recalled || l.at == w.fallback && l.received
	}
	w.st.denied(walkRequest(), true, w.now)
}

func (w *walk) lendAgain() {
	for _, old := range w.st.callersToMigrate(w.current.guard) {
		l := w.lend()
		l.origin, l.old = w.loans[old.Loan-1], old
	}
}

func (w *walk) inherit() {
	l := w.inFlight
	w.inFlight, l.received = nil, !l.origin.recalled // the guard must ignore the loan of a caller that was denied meanwhile
	l.at.guard.inherit(l.old, &l.message, l.asked)
}

// migrated expects that the guard replaces its fallback only under a lease, and never loses outage time by that.
func (w *walk) migrated() {
	want := w.now.boot-w.current.leaseFrom.boot < walkLease && (w.hasOutageTime(w.current) || !w.hasOutageTime(w.fallback))
	if got := w.st.migrated(w.current.guard, w.now); got != want {
		w.mistake = fmt.Errorf("the migration has ended: %v", got)
	}
	if want {
		w.fallback.abandon()
		w.fallback, w.migrate = w.current, false
	}
}

func (w *walk) drain() {
	w.leaving = true
	w.current.abandon()
	w.fallback.abandon()
	for _, s := range w.sessions {
		s.urgent = true
	}
	w.perform(w.st.draining(walkNode))
}

func (w *walk) close() {
	w.leaving, w.closed = true, true
	w.st.closing()
	if w.current != nil {
		w.end(sessionEnd{graceful: true, abandon: true})
	}
	w.fallback.abandon()
	w.perform(w.st.stopped(walkNode))
	w.fallback = nil
	w.st.closed()
}

func (w *walk) perform(e effects) {
	w.migrate = w.migrate || e.migrate
	if e.send != nil {
		w.deliver(e.send.message)
		w.st.farewellSent(nil)
	}
}

// lose lets the farewell of an event time out.
func (w *walk) lose(e effects) {
	if e.send != nil {
		w.st.farewellSent(context.DeadlineExceeded)
	}
}

func (w *walk) deliver(message leaseRequest) {
	w.st.sending(&message, w.now)
	w.st.delivered(message)
	for _, s := range w.sessions {
		s.reported = s.reported || slices.Contains(message.Forget, s.id)
	}
}

func (s *walkSession) abandon() {
	if s != nil && !s.strict {
		s.abandoned = true
	}
}

// loan returns the latest loan that the guard has received in a session, unless that was recalled. s may be nil.
func (s *walkSession) loan(w *walk) *walkLoan {
	for _, l := range slices.Backward(w.loans) {
		if l.at == s && l.received && !l.recalled {
			return l
		}
	}
	return nil
}

// outstanding returns the loans that the current session's node can recall.
func (w *walk) outstanding() []*walkLoan {
	return slices.DeleteFunc(slices.Clone(w.loans), func(l *walkLoan) bool { return l.at != w.current || l.recalled })
}

// within reports whether less than d has passed since a time, by both clocks.
func (w *walk) within(d time.Duration, since instant) bool {
	return w.now.boot-since.boot < d && w.now.wall.Sub(since.wall) < d
}

// leased reports whether the guard may use a lease. It may not while it has an older fallback.
func (w *walk) leased() bool {
	s := w.current
	return s != nil && w.within(walkLease, s.leaseFrom) && (w.fallback == nil || w.fallback == s)
}

// hasOutageTime may be called with nil.
func (w *walk) hasOutageTime(s *walkSession) bool {
	return s != nil && !s.abandoned && w.within(walkOutage, s.outageFrom)
}

// mustAskFirst reports whether a node is likely to respond, so that the fallback may only follow a failed check.
func (w *walk) mustAskFirst() bool {
	if w.current == nil {
		return w.now.boot-w.handedOver.boot < handoverTime
	}
	return w.leased() || w.withheld || w.current != w.fallback
}

// healthyEvents are what happens while a node is healthy. Responses in flight arrive before the migration. There are
// two renewals, because the first may have been requested so long ago that its lease has expired.
var healthyEvents = parseEvents("open, renew, renew, receive, inherit, migrate, inherit, migrated")

// checkProgress applies the healthyEvents that are possible, and requires a lease unless the guard is closed.
func (w *walk) checkProgress() error {
	if w.closed {
		return nil
	}
	for _, e := range healthyEvents {
		if e.possible(w) {
			e.apply(w)
		}
	}
	if p := w.st.phase(w.now); p != phaseLeased {
		return fmt.Errorf("healthy renewals leave the guard without a lease, in phase %d", p)
	}
	return w.mistake
}

func (w *walk) checkLease() error {
	if lease := w.st.status(w.now).Lease; lease != w.leased() {
		return fmt.Errorf("the status has Lease = %v", lease)
	}
	want := w.current.loan(w)
	if !w.leased() || want != nil && want.origin != nil { // a migrated loan counts only in an outage
		want = nil
	}
	o := walkRequest()
	d, _ := w.st.admitByLease(o, nil, "", w.now)
	return w.checkAdmission("lease", o, d, want)
}

func (w *walk) checkFallback() error {
	f := w.fallback
	usable := w.hasOutageTime(f)
	if left := w.st.status(w.now).Outage; (left > 0) != (usable && !w.leased()) {
		return fmt.Errorf("the status has Outage = %v", left)
	}
	want := f.loan(w)
	if !usable {
		want = nil
	}
	o := walkRequest()
	d, _ := w.st.admitByFallback(o, true, w.now)
	if err := w.checkAdmission("fallback", o, d, want); err != nil {
		return err
	}
	if w.mustAskFirst() {
		want = nil
	}
	o = walkRequest()
	d, _ = w.st.admitByFallback(o, false, w.now)
	return w.checkAdmission("fallback without a check", o, d, want)
}

func (w *walk) checkAdmission(by string, o *openRequest, d *cachedDecision, want *walkLoan) error {
	_, registered := w.st.open[o]
	switch {
	case d != nil && w.loans[d.Loan-1].recalled:
		return fmt.Errorf("the %s admits the caller by a recalled loan", by)
	case d != nil && want == nil:
		return fmt.Errorf("the %s admits the caller, and must not", by)
	case d == nil && want != nil:
		return fmt.Errorf("the %s does not admit the caller", by)
	case registered != (d != nil):
		return fmt.Errorf("the %s has registered the request: %v, and admitted it: %v", by, registered, d != nil)
	}
	return nil
}

// checkOpenRequest requires that a recall has the loan's open request rechecked or aborted at once.
func (w *walk) checkOpenRequest() error {
	o := w.request
	if _, open := w.st.open[o]; !open {
		return nil
	}
	if w.closed {
		return errors.New("a closed guard has an open request")
	}
	r := w.st.review(w.now)
	if w.loans[o.decision.Loan-1].recalled && !slices.Contains(r.expired, o) && !slices.Contains(r.due[o.recheckItem()], o) {
		return errors.New("a request stays open by a recalled loan")
	}
	return nil
}

// checkReports requires that exactly the abandoned sessions are reported. A report may wait for the next renewal,
// if there is one.
func (w *walk) checkReports() error {
	var next leaseRequest
	if w.current != nil {
		next = w.st.renewing(w.now)
	}
	for _, s := range w.sessions {
		if reported := s.reported || !s.urgent && slices.Contains(next.Forget, s.id); reported != s.abandoned {
			return fmt.Errorf("session %s is abandoned: %v, and reported: %v", s.id, s.abandoned, reported)
		}
	}
	return nil
}
