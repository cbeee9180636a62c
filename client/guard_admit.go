package client

import (
	"context"
	"errors"
	"net/http"
	"time"
)

// A request passes in one of three ways: by the lease, by the fallback, or by a node's check. Each way decides
// and registers the request in the same step, so that no recall can miss it.

// fallbackDelay is how long a request that the fallback would admit waits for a node.
const fallbackDelay = 500 * time.Millisecond

// admitByLease decides from the session's cache. If it cannot, it returns the session in which a node's decision
// should be cached, if any. The caller's host is only for the audit log.
func (st *guardState) admitByLease(o *openRequest, h http.Header, host string, now instant) (*cachedDecision, *session) {
	if st.phase(now) != phaseLeased {
		return nil, nil
	}
	s := st.session
	if o.tokenHeader != s.terms.TokenHeader { // the key is the hash of a different header
		st.tokenHeader.Store(&s.terms.TokenHeader)
		return nil, nil
	}
	d, rule, cacheable := s.decide(o, unexpired, now.boot)
	switch {
	case s.terms.ForwardKeys && s.hasUncheckedCredential(o, h, d): // only a node knows whether the service may get it
	case d != nil:
		if d != s.public {
			s.countUse(d, rule, host, now.boot)
			o.writer.decision.noteRule(s.terms, d.Rules[rule])
		}
		st.register(o, d, now)
		st.counts.Local++
		return d, nil
	case cacheable:
		return nil, s
	}
	return nil, nil
}

// admitByFallback decides from the fallback's cache. Unless the request's check has already failed, it leaves the
// request to a node that may respond, and returns the timeout of that check.
func (st *guardState) admitByFallback(o *openRequest, checkFailed bool, now instant) (d *cachedDecision, timeout time.Duration) {
	f, phase := st.fallback, st.phase(now)
	if f.outageLeft(now) == 0 || o.tokenHeader != f.terms.TokenHeader || len(o.method)+len(o.path) > maxLocalTarget {
		return nil, checkTimeout
	}
	nodeResponds := phase != phaseOutage
	d, rule, _ := f.decide(o, f.outlasts, now.boot)
	public := d == f.public
	if d == nil {
		// Only a node knows which values a service with forward_keys may get.
		if !f.terms.Observed || f.terms.ForwardKeys && o.single || phase == phaseLeased && !checkFailed {
			return nil, checkTimeout
		}
		// A node without a majority can still name the caller.
		d, o.anyPath, nodeResponds = f.public, true, nodeResponds || st.noMajority
	}
	if nodeResponds && !checkFailed {
		return nil, fallbackDelay
	}
	st.register(o, d, now)
	st.counts.Local++
	if !public {
		st.unreported.add(1, now.boot)
	}
	if d != f.public {
		o.writer.decision.noteRule(f.terms, d.Rules[rule])
	}
	return d, 0
}

// admitByCheck applies a node's decision to allow a request. It caches the decision if the node has lent it to s,
// which may be nil.
func (st *guardState) admitByCheck(o *openRequest, d *cachedDecision, s *session, asked time.Duration, now instant) (*cachedDecision, error) {
	if st.phase(now) == phaseClosed {
		return nil, errGuardClosed
	}
	if s != nil && s.keep(d, asked) {
		d.valid = after(asked, d.Valid)
		s.cache(d, o.key)
	}
	st.register(o, d, now)
	st.counts.Asked++
	return d, nil
}

func (st *guardState) register(o *openRequest, d *cachedDecision, now instant) {
	o.decision, o.basis, o.confirmed, st.open[o] = d, d.Basis, now.boot, struct{}{}
}

// denied lets a node's refusal of a request win over the fallback. If the credential is valid, the fallback keeps
// the caller unless it would have admitted this request.
func (st *guardState) denied(o *openRequest, invalid bool, now instant) {
	if f := st.fallback; f != nil {
		if d, _, _ := f.decide(o, f.outlasts, now.boot); invalid || d == f.byCredential[o.key] {
			f.byCredential[o.key].forget()
		}
	}
}

// challengeInOutage turns the failure of a request without a credential into a 401, if the service's callers
// wait for a 401 before they send their credential. git does.
func (st *guardState) challengeInOutage(o *openRequest, h http.Header, failure error, now instant) error {
	f := st.fallback
	if f.outageLeft(now) == 0 || f.terms.Challenge == "" || o.tokenHeader != "" || h["Authorization"] != nil || h[keyHeader] != nil {
		return failure
	}
	header := http.Header{"Www-Authenticate": {f.terms.Challenge}, decisionHeader: {decidedNoCredential}}
	return &Error{Status: http.StatusUnauthorized, Response: &http.Response{Header: header}, kind: ErrUnauthenticated}
}

// rejected counts a request that was not passed on.
func (st *guardState) rejected(err error) {
	if isRefusal(err) {
		st.counts.Refused++
	} else if !errors.Is(err, context.Canceled) { // a caller that hangs up is no failure
		st.counts.Failed++
	}
}

// unreported counts the admitted requests that no node may have heard of.
type unreported struct {
	count int64
	since time.Duration
}

func (u *unreported) add(count int64, since time.Duration) {
	if u.count == 0 || since < u.since {
		u.since = since
	}
	u.count += count
}
