package client

import (
	"errors"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"sync/atomic"
	"time"
)

const (
	// handoverTime is how long a Guard prefers the nodes to its fallback after a session has ended gracefully.
	// The audit log does not learn whom the fallback admits.
	handoverTime = 2 * time.Second
	// maxAbandoned is how many sessions a node forgets for one request.
	maxAbandoned = 16
)

var (
	errNotConnected = errors.New("jeton: the guard has not reached a node yet")
	errNoMajority   = errors.New("jeton: a node decides without a majority, and opens no session")
	errGuardClosed  = errors.New("jeton: the guard is closed")
)

// guardState is the state machine of a Guard. It does no I/O, starts no goroutine and reads no clock, so a test can
// walk its events. Each event is one atomic step under Guard.mu, and returns what the Guard must do next.
//
// This file has the events of sessions. Those of requests are in guard_admit.go and guard_watch.go, and those of a
// migration in guard_migrate.go. docs/internals/guard-protocol.md has an overview.
type guardState struct {
	session *session // nil between two sessions
	terms   *terms   // of the latest session; nil before the first
	// fallback is the session whose cache admits callers in an outage. It may be the current session, or nil.
	fallback  *session
	abandoned []string // ids of sessions that the cluster may still take for fallbacks
	// unheard is set if the latest farewell may not have reached a node, so the cluster may lack abandoned.
	unheard bool

	handoverEnds time.Duration
	err          error // why no node accepts the Guard
	noMajority   bool  // when the Guard last tried the nodes, one responded without opening a session
	// leaving is set once the Guard is shutting down, announced once a node knows that, and done by Close.
	leaving, announced, done bool

	// tokenHeader is the service's token_header as a node last stated it, or "". Nodes refuse a wrong one.
	// It is the only field that needs no lock.
	tokenHeader atomic.Pointer[string]

	open       map[*openRequest]struct{}
	counts     GuardStatus // only the counters
	unreported unreported

	// What the log has said last, so that it does not repeat itself.
	loggedFailure string
	loggedOutage  bool
}

func newGuardState() *guardState {
	st := &guardState{err: errNotConnected, open: map[*openRequest]struct{}{}}
	st.tokenHeader.Store(new(string))
	return st
}

// A phase says who decides about a Guard's requests.
type phase int

const (
	phaseConnecting phase = iota // it has neither a lease nor outage time, so it asks a node about each request
	phaseLeased                  // it admits callers from the cache of its session
	phaseMigrating               // a new session is taking over the fallback's callers, and its lease must wait
	phaseWithheld                // its node responds to renewals, but grants no lease
	phaseHandover                // a session has just ended gracefully, so the next one is expected
	phaseOutage                  // no node is known to respond, so the fallback admits its callers at once
	phaseClosed
)

func (st *guardState) phase(now instant) phase {
	switch s := st.session; {
	case st.done:
		return phaseClosed
	case s != nil && s.migrating:
		return phaseMigrating
	case s != nil && now.before(s.leaseEnds):
		return phaseLeased
	case s != nil && s.withheld:
		return phaseWithheld
	case s == nil && now.boot < st.handoverEnds:
		return phaseHandover
	case st.fallback.outageLeft(now) > 0:
		return phaseOutage
	}
	return phaseConnecting
}

func (st *guardState) status(now instant) GuardStatus {
	status := st.counts
	status.Err, status.Open, status.TokenHeader = st.err, len(st.open), *st.tokenHeader.Load()
	if t := st.terms; t != nil {
		status.URL, status.Upstream = t.URL, t.Upstream
	}
	if s := st.session; s != nil {
		status.Node, status.Cached = s.node.String(), len(s.byCredential)
	}
	switch st.phase(now) {
	case phaseLeased:
		status.Lease = true
	case phaseMigrating, phaseWithheld, phaseHandover, phaseOutage:
		if left := st.fallback.outageLeft(now); left > 0 {
			status.Err, status.Outage, status.Cached = nil, left, len(st.fallback.byCredential)
		}
	case phaseConnecting:
	case phaseClosed:
		status.Err = errGuardClosed
	}
	return status
}

// effects are what a Guard must do after an event, once it has released the lock.
type effects struct {
	migrate bool // start to migrate the fallback's callers to the session
	wake    bool // review the open requests now
	send    *farewell
	logs    []logLine
}

// A farewell is a message that ends a session, or gives up a fallback. Its response does not matter.
type farewell struct {
	node    *url.URL
	message leaseRequest
	wait    bool // the node is likely to respond, so the Guard waits for it
}

type logLine struct {
	level   slog.Level
	message string
	args    []any
}

func (e *effects) log(level slog.Level, message string, args ...any) {
	e.logs = append(e.logs, logLine{level, message, args})
}

// opened applies a node's response to the request for a session. A node without a majority sends only the terms.
func (st *guardState) opened(node *url.URL, r leaseResponse) (*session, error) {
	st.err, st.noMajority = nil, r.Session == ""
	if !st.noMajority || st.terms == nil { // terms without a session may be older than those that the Guard has
		st.terms = r.Terms
		st.tokenHeader.Store(&r.Terms.TokenHeader)
	}
	if st.noMajority {
		return nil, errNoMajority
	}
	s := newSession(r.Session, node, r.Terms)
	st.session, st.loggedFailure = s, ""
	switch {
	case s.terms.Outage == 0:
		st.replaceFallback(nil)
	case st.leaving: // the session was requested before the shutdown began
		st.replaceFallback(nil)
		st.abandon(s)
	case st.fallback == nil:
		st.fallback = s
	default:
		s.migrating = true
	}
	return s, nil
}

// renewing returns the next request for a lease. It confirms the recalls of the previous response.
func (st *guardState) renewing(now instant) leaseRequest {
	message := st.session.report(now.boot, false)
	message.Forget = slices.Clone(st.abandoned)
	return message
}

// renewed applies the response to a renewal. The lease counts from when the Guard asked.
func (st *guardState) renewed(message leaseRequest, r leaseResponse, asked, now instant) (e effects) {
	s := st.session
	s.renew(r, asked, now)
	st.err, st.loggedFailure = nil, "" // the node may have been silent
	if r.Forgotten {
		st.abandoned = slices.DeleteFunc(st.abandoned, func(id string) bool { return slices.Contains(message.Forget, id) })
	}
	e.wake = len(r.Recalled) > 0
	if r.Lease > 0 && s.migrating && !s.migrationStarted {
		e.migrate, s.migrationStarted = true, true
	}
	if r.Lease > 0 && st.loggedOutage {
		st.loggedOutage = false
		e.log(slog.LevelInfo, "this guard has a lease again, so it no longer runs on the service's outage time")
	}
	if r.Refusal != s.loggedRefusal && r.Refusal != "" {
		e.log(slog.LevelWarn, "this guard has no lease, so it asks a node about every request", "reason", r.Refusal)
	}
	s.loggedRefusal = r.Refusal
	return e
}

// sessionEnd says how a session has ended. The zero value is a failure, which the fallback survives.
type sessionEnd struct {
	graceful bool        // the node or the Guard has chosen to end the session
	abandon  bool        // the fallback ends too
	canceled [][3]uint64 // the uses in a canceled renewal, which may not have arrived
}

// ended gives up the lease, and the cache unless that is the fallback. The farewell saves the node from waiting
// for the lease to expire.
func (st *guardState) ended(end sessionEnd, now instant) effects {
	s := st.session
	st.session, s.canceled = nil, end.canceled
	message := s.report(now.boot, true)
	if count := s.leftOver(); count > 0 {
		st.unreported.add(count, s.reported)
	}
	if end.graceful {
		st.handoverEnds = now.boot + handoverTime
	}
	if s != st.fallback {
		s.forgetLoans()
		st.abandon(s)
	}
	if end.abandon {
		st.abandon(st.fallback)
	}
	message.Forget = slices.Clone(st.abandoned)
	return effects{wake: true, send: &farewell{s.node, message, end.graceful}}
}

// unreachable records why no node has opened or renewed a session. The Guard stays ready if a node responds to its checks.
func (st *guardState) unreachable(err error, now instant) (e effects) {
	st.err, st.handoverEnds = err, 0
	if st.noMajority = errors.Is(err, errNoMajority); st.noMajority {
		st.err = nil
	}
	left, trouble := st.fallback.outageLeft(now), "this guard has no session at any node"
	if s := st.session; s != nil {
		s.withheld, trouble = false, "no node responds to this guard"
	}
	switch outageEnded := st.loggedOutage && left == 0; {
	case st.loggedFailure == err.Error() && !outageEnded:
	case left > 0:
		e.log(slog.LevelError, trouble+", so it admits the callers that it knows until the service's outage time ends", "left", left.Round(time.Second).String(), "error", err)
	default:
		e.log(slog.LevelError, trouble+", so it needs a node for every request, and closes those that stay open", "error", err)
	}
	st.loggedFailure, st.loggedOutage = err.Error(), left > 0
	return e
}

// refused records that a node has refused the Guard's own credential, or does not have its service. That is no
// outage, so the fallback ends. A refused Guard sends no renewal, so it repeats a farewell that was lost.
func (st *guardState) refused(node *url.URL) effects {
	if st.unheard && len(st.abandoned) > 0 {
		return st.reportAbandoned(node)
	}
	return st.giveUpFallback(node)
}

// draining gives up all outage time, but keeps the lease. The farewell goes to node if there is no session.
func (st *guardState) draining(node *url.URL) effects {
	st.leaving = true
	st.abandon(st.fallback)
	if s := st.session; s != nil {
		st.abandon(s)
		node = s.node
	}
	return st.giveUpFallback(node)
}

// closing makes all further messages say that the Guard is shutting down.
func (st *guardState) closing() { st.leaving = true }

// stopped records that the Guard has no session, and will open no other.
func (st *guardState) stopped(node *url.URL) effects { return st.giveUpFallback(node) }

// closed is the last event. It returns the requests to abort.
func (st *guardState) closed() []*openRequest {
	st.done = true
	st.replaceFallback(nil)
	defer clear(st.open)
	return slices.Collect(maps.Keys(st.open))
}

// sending completes a message for a node, with what the audit log must know to be missing.
func (st *guardState) sending(message *leaseRequest, now instant) {
	message.Leaving = st.leaving
	if u := st.unreported; u.count > 0 && message.Session != "" {
		message.Unreported, message.UnreportedAge = u.count, (now.boot - u.since).Milliseconds()
	}
}

// delivered records that a node has accepted a message.
func (st *guardState) delivered(message leaseRequest) {
	st.announced = st.announced || message.Leaving
	if !message.End { // a node that has lost the session does not believe its last message
		st.unreported.count = max(0, st.unreported.count-message.Unreported)
	}
}

// lost records that a message may not have reached its node.
func (st *guardState) lost(message leaseRequest, sent instant) {
	for _, use := range message.Uses {
		st.unreported.add(int64(use[2]), sent.boot)
	}
}

// farewellSent records whether a node has seen a farewell. A node refuses a farewell that leaves it nothing to release.
func (st *guardState) farewellSent(err error) { st.unheard = err != nil && !refusesGuard(err) }

// giveUpFallback abandons the fallback, and tells a node at once. There may be no next renewal, and revocations
// would warn about the Guard until its outage time expires.
func (st *guardState) giveUpFallback(node *url.URL) effects {
	inUse := st.fallback != nil && !st.fallback.abandoned
	unannounced := st.leaving && !st.announced && st.terms != nil
	if !inUse && !unannounced {
		return effects{}
	}
	return st.reportAbandoned(node)
}

// reportAbandoned abandons the fallback, and sends a node all abandoned sessions.
func (st *guardState) reportAbandoned(node *url.URL) effects {
	st.abandon(st.fallback)
	return effects{wake: true, send: &farewell{node, leaseRequest{End: true, Forget: slices.Clone(st.abandoned)}, true}}
}

func (st *guardState) replaceFallback(s *session) {
	if f := st.fallback; f != nil {
		st.abandon(f)
		f.forgetLoans()
	}
	st.fallback = s
}

// abandon stops a session from admitting anybody in an outage, and lists it for the nodes to forget. The callers
// of an abandoned fallback can still be migrated. s may be nil.
func (st *guardState) abandon(s *session) {
	if s == nil || s.terms.Outage == 0 || s.abandoned {
		return
	}
	s.abandoned, s.outageEnds = true, instant{}
	st.abandoned = append(st.abandoned[max(0, len(st.abandoned)+1-maxAbandoned):], s.id)
}
