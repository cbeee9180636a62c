package client

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"
)

// If its service has an outage time, a Guard keeps the cache of a session that has failed as its fallback.
// docs/internals/outage-protocol.md explains why revocations stay honest.

const (
	// fallbackDelay is how long a request that the fallback would admit waits for a node.
	fallbackDelay = 500 * time.Millisecond
	// handoverTime is more than a Guard needs to move from a node that stops to one that runs. It asks the nodes
	// meanwhile, because the audit log does not learn whom the fallback admits.
	handoverTime = 2 * time.Second
	// maxMigrationAttempts bounds the attempts to carry a caller that a node accepts but does not lend.
	maxMigrationAttempts = 3
	// maxForgotten is how many sessions a node releases for one request.
	maxForgotten = 16
)

// outageLeft returns how much longer the session may admit callers without a lease. s may be nil.
func (s *session) outageLeft(now time.Duration) time.Duration {
	if s == nil || s.outageUntil <= now {
		return 0
	}
	return max(0, min(s.outageUntil-now, time.Until(s.wallOutageUntil)))
}

// outlasts reports whether a cached credential is valid in an outage that began after the latest lease. An
// access token that was valid then stays valid, because nobody can get a new one.
func (s *session) outlasts(d *cachedDecision, now time.Duration) bool {
	began := s.outageUntil - time.Duration(s.terms.Outage)*time.Millisecond
	return s.terms.Outage > 0 && now < d.ends && (now < d.valid || d.Extends && began < d.valid)
}

// byFallback admits and registers a request. Unless the nodes have already failed to decide about it, it
// leaves the request to a node that may answer, and returns how long to wait for that.
func (g *Guard) byFallback(o *openRequest, single, asked bool) (d *cachedDecision, timeout time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f, s, now := g.fallback, g.session, g.now()
	if f.outageLeft(now) == 0 || o.tokenHeader != f.terms.TokenHeader || len(o.method)+len(o.path) > maxLocalTarget {
		return nil, checkTimeout
	}
	lease := s != nil && s.hasLease(now)
	nodeAnswers := lease || s != nil && (s.migrating || s.refused) || s == nil && now < g.handover
	d, rule, _ := f.decide(o, single, f.outlasts, now)
	public := d == f.public
	if d == nil {
		// Only a node knows which values a service with forward_keys may get.
		if !f.terms.Observed || f.terms.ForwardKeys && single || lease && !asked {
			return nil, checkTimeout
		}
		// A node without a lease can still name the caller.
		d, o.anyPath, nodeAnswers = f.public, true, nodeAnswers || g.served
	}
	if nodeAnswers && !asked {
		return nil, fallbackDelay
	}
	o.decision, o.basis, o.confirmed, g.open[o] = d, d.Basis, now, struct{}{}
	g.status.Local++
	if !public {
		g.unreported.add(1, now)
	}
	if d != f.public {
		o.writer.decision.noteRule(f.terms, d.Rules[rule])
	}
	return d, 0
}

// askOrFallBack decides about a request that no lease admits.
func (g *Guard) askOrFallBack(o *openRequest, r *http.Request, s *session, key credentialKey, single bool) (*cachedDecision, error) {
	d, timeout := g.byFallback(o, single, false)
	if d != nil {
		return d, nil
	}
	d, err := g.ask(o, r, s, key, timeout)
	switch {
	case err == nil || r.Context().Err() != nil:
	case isRefusal(err):
		g.forgetCaller(o, key, errors.Is(err, ErrUnauthenticated))
	default:
		if d, _ := g.byFallback(o, single, true); d != nil {
			return d, nil
		}
		err = g.challengeInOutage(o, r, err)
	}
	return d, err
}

// forgetCaller lets a node's refusal win over the fallback.
func (g *Guard) forgetCaller(o *openRequest, key credentialKey, invalid bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if f := g.fallback; f != nil {
		if d, _, _ := f.decide(o, true, f.outlasts, g.now()); invalid || d == f.byCredential[key] {
			f.byCredential[key].forget()
		}
	}
}

// forget removes a loan that a node has refused from its session, if it has one. d may be nil.
func (d *cachedDecision) forget() {
	if d != nil && d.Loan != 0 && d.session != nil {
		d.session.release(d)
	}
}

// challengeInOutage turns the failure of a request without a credential into a 401, if the service's callers
// wait for one before they send theirs. git does.
func (g *Guard) challengeInOutage(o *openRequest, r *http.Request, failure error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	f := g.fallback
	if f.outageLeft(g.now()) == 0 || f.terms.Challenge == "" || o.tokenHeader != "" || r.Header["Authorization"] != nil || r.Header[keyHeader] != nil {
		return failure
	}
	header := http.Header{"Www-Authenticate": {f.terms.Challenge}, decisionHeader: {decidedNoCredential}}
	return &Error{Status: http.StatusUnauthorized, Response: &http.Response{Header: header}, kind: ErrUnauthenticated}
}

// fallbackCover returns how much longer the fallback keeps a request open. The caller holds g.mu.
func (g *Guard) fallbackCover(o *openRequest, now time.Duration) time.Duration {
	f := g.fallback
	if f == nil {
		return 0
	}
	if o.decision.session == f {
		o.fallbackLoan = o.decision
	} else if o.basis == "" && !o.unverifiable && f.terms.passesAnybody(o) {
		o.fallbackLoan = f.public
	} else if d := f.byCredential[o.key]; d != nil && d.Basis == o.basis && f.admits(d, o) {
		o.fallbackLoan = d // a node has admitted the request without a loan, or its loan was replaced
	}
	if o.fallbackLoan == nil || o.fallbackLoan.session != f {
		return 0
	}
	return min(f.outageLeft(now), o.fallbackLoan.ends-now)
}

// admits reports whether a rule that names the caller of a loan admits the request.
func (s *session) admits(d *cachedDecision, o *openRequest) bool {
	_, admitted := s.terms.admit(d.Rules, o, &requestPath{text: o.path})
	return admitted
}

// adopt decides what a new session means for the fallback. The caller holds g.mu.
func (g *Guard) adopt(s *session) {
	switch {
	case s.terms.Outage == 0:
		g.replaceFallback(nil)
	case g.leaving.Load(): // the session was requested before the shutdown began
		g.replaceFallback(nil)
		g.abandon(s)
	case g.fallback == nil:
		g.fallback = s
	default:
		s.migrating = true
	}
}

func (g *Guard) replaceFallback(s *session) {
	g.abandon(g.fallback)
	if f := g.fallback; f != nil {
		f.forgetLoans()
	}
	g.fallback = s
}

// abandon stops a session from admitting anybody in an outage, and has that told to the nodes. The callers of
// a fallback can still be carried. The caller holds g.mu, and s may be nil.
func (g *Guard) abandon(s *session) {
	if s == nil || s.terms.Outage == 0 || s.abandoned {
		return
	}
	s.abandoned, s.outageUntil = true, 0
	g.abandoned = append(g.abandoned[max(0, len(g.abandoned)+1-maxForgotten):], s.id)
}

// migrate has the node of a new session lend the fallback's callers and open requests again, and then makes that
// session the fallback. It gives up when ctx ends with the session.
func (g *Guard) migrate(ctx context.Context, s *session) {
	g.mu.Lock()
	callers := map[recheckItem]*cachedDecision{}
	if f := g.fallback; f != nil && f.terms.TokenHeader == s.terms.TokenHeader && f.terms.ForwardKeys == s.terms.ForwardKeys {
		for _, d := range f.byCredential {
			if !d.Pinned {
				callers[recheckItem{Basis: d.Basis, Carry: true, loan: d.Loan}] = d
			}
		}
	}
	g.mu.Unlock()
	for attempts := 0; ctx.Err() == nil; sleep(ctx, retryPause) {
		g.checker.client.current.Store(int32(s.node)) // a failover may have chosen a node that accepts but cannot lend
		if !g.migrateCallers(ctx, s, callers) || !g.migrateRequests(ctx, s) {
			continue
		}
		if attempts++; (len(callers) == 0 || attempts >= maxMigrationAttempts) && g.promote(s) {
			return
		}
	}
}

// migrateCallers deletes those from the map that need no further attempt. It reports whether the node has
// decided about all.
func (g *Guard) migrateCallers(ctx context.Context, s *session, callers map[recheckItem]*cachedDecision) bool {
	for _, items := range inMessages(callers) {
		answers, asked, err := g.askAbout(ctx, s, items)
		if err != nil || len(answers.Undecided) > 0 {
			return false
		}
		g.mu.Lock()
		for i, message := range answers.Requests {
			old := callers[items[i]]
			if message == nil {
				old.forget()
			}
			if old.session == nil || s.inherit(old, *message, asked) { // a node may also have refused it meanwhile
				delete(callers, items[i])
			}
		}
		g.mu.Unlock()
	}
	return true
}

// inherit caches a caller of the fallback under a new loan. No node has seen the credential itself, so the loan
// admits it only in an outage.
func (s *session) inherit(old *cachedDecision, message allowMessage, asked time.Duration) bool {
	message.Basis, message.Extends = old.Basis, old.Extends
	d := &cachedDecision{allowMessage: message, identity: old.identity, forwardAuthorization: old.forwardAuthorization, forwardKey: old.forwardKey}
	if !s.keep(d, asked) {
		return false
	}
	d.expires, d.valid, d.used = asked, old.valid, old.used
	d.origin, old.origin = old, nil
	s.cache(d, old.key)
	return true
}

// migrateRequests reports whether a node has decided about all open requests that rely on the fallback.
func (g *Guard) migrateRequests(ctx context.Context, s *session) bool {
	g.mu.Lock()
	due := map[recheckItem][]*openRequest{}
	for o := range g.open {
		if g.fallbackCover(o, g.now()) > 0 && o.decision.session != s {
			due[o.recheckItem()] = append(due[o.recheckItem()], o)
		}
	}
	g.mu.Unlock()
	return !slices.ContainsFunc(inMessages(due), func(items []recheckItem) bool { return !g.recheck(ctx, s, items, due) })
}

// promote lets the Guard use the session's lease, and in the same step gives up the previous fallback. It
// does nothing without a lease, because the node may have lent nothing for that reason.
func (g *Guard) promote(s *session) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := g.now()
	if g.session != s || now >= s.until {
		return false
	}
	if s.outageLeft(now) == 0 && g.fallback.outageLeft(now) > 0 { // a first lease may come without outage time
		return false
	}
	s.migrating = false
	g.replaceFallback(s)
	return true
}

// refusesGuard reports whether a node has refused the Guard's own credential, or does not have its service.
// That is no outage. A proxy may use the same statuses when no node is left.
func refusesGuard(err error) bool {
	var e *Error
	return errors.As(err, &e) && (isRefusal(e) || errors.Is(e, ErrNotFound)) && e.Response.Header.Get("X-Elastic-Product") != ""
}
