package client

import (
	"context"
	"slices"
	"time"

	"jeton/client/sleep"
)

// If its service has an outage time, a Guard keeps the cache of a failed session as its fallback. It migrates the
// fallback's callers to the next session, so that it still knows them in the next outage.
// docs/internals/outage-protocol.md explains why revocations stay honest.

// maxMigrationAttempts bounds the attempts to migrate a caller that a node accepts but does not lend.
const maxMigrationAttempts = 3

// migrate has the node of a new session lend the fallback's callers and open requests again, and then makes that
// session the fallback. It gives up when ctx ends with the session.
func (g *Guard) migrate(ctx context.Context, s *session) {
	var callers map[recheckItem]*cachedDecision
	g.step(func(instant) { callers = g.state.callersToMigrate(s) })
	for attempts, done := 0, false; ctx.Err() == nil; sleep.For(ctx, retryPause) {
		g.prefer(s.node) // a failover may have chosen a node that accepts but cannot lend
		if !g.migrateCallers(ctx, s, callers) || !g.migrateRequests(ctx, s) {
			continue
		}
		if attempts++; len(callers) == 0 || attempts >= maxMigrationAttempts {
			g.step(func(now instant) { done = g.state.migrated(s, now) })
		}
		if done {
			g.announceLease()
			return
		}
	}
}

// migrateCallers deletes the callers that need no further attempt from the map. It reports whether the node has
// decided about all callers.
func (g *Guard) migrateCallers(ctx context.Context, s *session, callers map[recheckItem]*cachedDecision) bool {
	for _, items := range inMessages(callers) {
		r, asked, err := g.askAbout(ctx, s, items)
		if err != nil || len(r.Undecided) > 0 {
			return false
		}
		g.step(func(instant) {
			for i, message := range r.Requests {
				if s.inherit(callers[items[i]], message, asked) {
					delete(callers, items[i])
				}
			}
		})
	}
	return true
}

// migrateRequests reports whether a node has decided about all open requests that rely on the fallback.
func (g *Guard) migrateRequests(ctx context.Context, s *session) bool {
	var due map[recheckItem][]*openRequest
	g.step(func(now instant) { due = g.state.requestsToMigrate(s, now) })
	return !slices.ContainsFunc(inMessages(due), func(items []recheckItem) bool { return !g.recheck(ctx, s, items, due) })
}

func (st *guardState) callersToMigrate(s *session) map[recheckItem]*cachedDecision {
	callers := map[recheckItem]*cachedDecision{}
	if f := st.fallback; f != nil && f.terms.TokenHeader == s.terms.TokenHeader && f.terms.ForwardKeys == s.terms.ForwardKeys {
		for _, d := range f.byCredential {
			if !d.Pinned {
				callers[recheckItem{Basis: d.Basis, Carry: true, loan: d.Loan}] = d
			}
		}
	}
	return callers
}

func (st *guardState) requestsToMigrate(s *session, now instant) map[recheckItem][]*openRequest {
	due := map[recheckItem][]*openRequest{}
	for o := range st.open {
		if st.fallbackCover(o, now) > 0 && o.decision.session != s {
			due[o.recheckItem()] = append(due[o.recheckItem()], o)
		}
	}
	return due
}

// inherit applies a node's response about a caller of the fallback, and reports whether that settles the caller.
// No node has seen the credential itself, so the new loan admits it only in an outage.
func (s *session) inherit(old *cachedDecision, message *allowMessage, asked time.Duration) (settled bool) {
	if message == nil {
		old.forget()
	}
	if old.session == nil { // a node may also have refused the caller meanwhile
		return true
	}
	d := &cachedDecision{allowMessage: *message, identity: old.identity, forwardAuthorization: old.forwardAuthorization, forwardKey: old.forwardKey}
	d.Basis, d.Extends = old.Basis, old.Extends
	if !s.keep(d, asked) {
		return false
	}
	d.expires, d.valid, d.used = asked, old.valid, old.used
	d.origin, old.origin = old, nil
	s.cache(d, old.key)
	return true
}

// migrated lets the Guard use the session's lease, and in the same step abandons the previous fallback. It reports
// false and does nothing without a lease, because the node may have lent nothing for that reason.
func (st *guardState) migrated(s *session, now instant) bool {
	if st.session != s || now.boot >= s.leaseEnds.boot {
		return false
	}
	if s.outageLeft(now) == 0 && st.fallback.outageLeft(now) > 0 { // a first lease may come without outage time
		return false
	}
	s.migrating = false
	st.replaceFallback(s)
	return true
}
