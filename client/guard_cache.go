package client

import (
	"crypto/sha256"
	"math"
	"net/http"
	"net/url"
	"time"
)

const (
	// maxLoans bounds the memory of a Guard. Beyond it, a new loan replaces a random one.
	maxLoans = 30_000
	// maxLoanBytes also bounds the loans, because a caller can have a thousand roles.
	maxLoanBytes = 32 << 20
	// idleLoan is how long an unused loan is kept. Each one makes a revocation wait for this Guard.
	idleLoan = 10 * time.Minute
	// reportEvery is how often the uses of loans are reported. maxUses fit into one request.
	reportEvery = 2 * time.Second
	maxUses     = 20_000
)

// session is what a Guard has borrowed from one node. Guard.mu guards it.
type session struct {
	id    string
	node  *url.URL
	terms *terms

	leaseEnds     instant
	renewed       time.Duration // when the latest lease arrived
	sequence      uint64        // of the latest recall
	answered      bool          // the node has responded to a renewal, with or without a lease
	withheld      bool          // its latest response had no lease
	loggedRefusal string

	outageEnds instant // until then, the session admits callers as the Guard's fallback
	abandoned  bool    // it will never be used as a fallback again
	// While a session is migrating, the previous fallback is still in use, so the lease is not.
	migrating, migrationStarted bool

	public       *cachedDecision // for requests without a caller
	byCredential map[credentialKey]*cachedDecision
	byLoan       map[uint64]*cachedDecision
	loanBytes    int // the sum of the sizes in byLoan

	// What the node has not been told yet.
	released []uint64
	used     []*cachedDecision // those with uses
	dueUses  [][3]uint64       // for the next request
	reported time.Duration     // when all uses were last due
	poll     uint64            // the node's request for all uses, until they are due
	reports  uint64            // the number of the latest request
	canceled [][3]uint64       // its uses, if it was canceled and so may not have arrived

	dueAddresses    []useAddresses // for a prefix of dueUses, in the same order
	dueAddressBytes int            // their size as JSON
}

// cachedDecision is a node's decision that a request may pass.
type cachedDecision struct {
	allowMessage
	identity                         identityValues
	forwardAuthorization, forwardKey bool

	// session is set while the node would recall the loan. Guard.mu guards it and the following fields.
	session       *session
	key           credentialKey
	expires, ends time.Duration
	valid         time.Duration   // see outlasts
	origin        *cachedDecision // in the previous fallback, if it was migrated from there
	used          time.Duration
	uses          []ruleUses // not reported yet, for each of Rules; nil: there are none
	addresses     loanAddresses
}

// size returns the bytes of the fields that vary in length. d may be nil.
func (d *cachedDecision) size() (bytes int) {
	if d == nil {
		return 0
	}
	for _, value := range d.identity {
		bytes += len(value)
	}
	return bytes + len(d.Basis) + 8*len(d.Rules)
}

// credentialKey is the hash of a credential, so that no secret stays in memory.
type credentialKey [sha256.Size]byte

// credentialIn returns the values of the header that counts, and whether that is Authorization (A) or has a key (K).
func credentialIn(h http.Header, tokenHeader string) (kind byte, values []string) {
	switch {
	case tokenHeader != "":
		return 'K', h[tokenHeader]
	case h["Authorization"] == nil:
		return 'K', h[keyHeader]
	}
	return 'A', h["Authorization"]
}

// credentialKeyOf reports false unless the request has exactly one credential that counts.
func credentialKeyOf(h http.Header, tokenHeader string) (key credentialKey, single bool) {
	kind, values := credentialIn(h, tokenHeader)
	if len(values) != 1 || values[0] == "" {
		return key, false
	}
	return sha256.Sum256(append(append(make([]byte, 0, 256), kind), values[0]...)), true
}

func newSession(id string, node *url.URL, t *terms) *session {
	s := &session{id: id, node: node, terms: t, byCredential: map[credentialKey]*cachedDecision{}, byLoan: map[uint64]*cachedDecision{}}
	s.public = &cachedDecision{session: s, ends: math.MaxInt64}
	return s
}

// noSession takes the place of a session's id.
const noSession = "none"

// idOrNone may be called on nil.
func (s *session) idOrNone() string {
	if s == nil {
		return noSession
	}
	return s.id
}

// outageLeft returns how much longer the session may admit callers without a lease. s may be nil.
func (s *session) outageLeft(now instant) time.Duration {
	if s == nil || !now.before(s.outageEnds) {
		return 0
	}
	return min(s.outageEnds.boot-now.boot, s.outageEnds.wall.Sub(now.wall))
}

// A freshness reports whether a cached decision still holds. It is all that differs between the decisions
// of a Guard with a lease and those in an outage.
type freshness func(d *cachedDecision, now time.Duration) bool

// unexpired is the freshness under a lease.
func unexpired(d *cachedDecision, now time.Duration) bool { return now < d.expires }

// outlasts reports whether a cached credential is valid in an outage that began after the latest lease. An
// access token that was valid then stays valid, because nobody can get a new one.
func (s *session) outlasts(d *cachedDecision, now time.Duration) bool {
	began := s.outageEnds.boot - time.Duration(s.terms.Outage)*time.Millisecond
	return s.terms.Outage > 0 && now < d.ends && (now < d.valid || d.Extends && began < d.valid)
}

// decide returns the cached decision that admits a request, and the index of the rule in its Rules. If it
// returns nil, a node must decide, and cacheable reports whether that decision would apply to other requests.
func (s *session) decide(o *openRequest, fresh freshness, now time.Duration) (d *cachedDecision, rule int, cacheable bool) {
	path := requestPath{text: o.path}
	public, d := s.terms.isPublic(o, &path), s.byCredential[o.key]
	switch {
	case len(o.method)+len(o.path) > maxLocalTarget:
		return nil, 0, false
	case public == matches:
		o.anyPath = s.terms.Preflight && o.preflight
		return s.public, 0, false
	case !o.single:
		return nil, 0, false
	case d == nil || !fresh(d, now):
		return nil, 0, true
	case public == undecided:
		return nil, 0, false
	}
	rule, admitted := s.terms.admit(d.Rules, o, &path)
	if !admitted {
		return nil, 0, false
	}
	if o.rerouted {
		_, o.anyPath = s.terms.admit(d.Rules, o, nil)
	}
	d.used = now
	return d, rule, false
}

// admits reports whether a rule that names the caller of a loan admits the request.
func (s *session) admits(d *cachedDecision, o *openRequest) bool {
	_, admitted := s.terms.admit(d.Rules, o, &requestPath{text: o.path})
	return admitted
}

// hasUncheckedCredential reports whether a request has a credential that d, which may be nil, does not cover.
func (s *session) hasUncheckedCredential(o *openRequest, h http.Header, d *cachedDecision) bool {
	hasAuthorization, hasKey := h["Authorization"] != nil, h[keyHeader] != nil
	if o.tokenHeader != "" {
		hasAuthorization, hasKey = false, h[o.tokenHeader] != nil
	}
	return hasAuthorization && hasKey || d == s.public && (hasAuthorization || hasKey)
}

// countUse records for the next report that a rule has admitted a request.
func (s *session) countUse(d *cachedDecision, rule int, host string, now time.Duration) {
	if d.uses == nil {
		d.uses, s.used = make([]ruleUses, len(d.Rules)), append(s.used, d)
		// A new period begins only here, where no unreported use refers to a slot.
		if d.addresses.hosts == nil || now-d.addresses.since >= addressPeriod {
			d.addresses = loanAddresses{since: now}
		}
	}
	d.uses[rule].count++
	d.uses[rule].from[d.addresses.slotOf(host)] = true
}

// keep records the loan of a decision that was requested at asked, and reports whether the Guard may rely on it.
// Only this session's node lends, so the decision of a node that lags behind is never kept.
func (s *session) keep(d *cachedDecision, asked time.Duration) bool {
	if d.Loan == 0 {
		return false
	}
	if d.Sequence < s.sequence { // its recall may have overtaken it
		s.released = append(s.released, d.Loan)
		return false
	}
	for _, other := range s.byLoan {
		if len(s.byLoan) < maxLoans && s.loanBytes+d.size() <= maxLoanBytes {
			break
		}
		s.release(other)
	}
	d.session, d.used, d.expires, d.ends = s, asked, after(asked, d.Expires), after(asked, d.Ends)
	s.loanBytes += d.size() - s.byLoan[d.Loan].size()
	s.byLoan[d.Loan] = d
	return true
}

// after returns the time some milliseconds after another, where zero stands for never.
func after(start time.Duration, milliseconds int64) time.Duration {
	const century = 100 * 365 * 24 * time.Hour
	if milliseconds == 0 || milliseconds > century.Milliseconds() {
		return math.MaxInt64
	}
	return start + time.Duration(milliseconds)*time.Millisecond
}

// cache stores a kept decision, so that later requests with this credential skip the node.
func (s *session) cache(d *cachedDecision, key credentialKey) {
	if replaced := s.byCredential[key]; replaced != nil {
		s.release(replaced)
	}
	d.key, s.byCredential[key] = key, d
}

// forgetLoans frees the memory of a session that has ended. Open requests still refer to the session, and checks
// in progress may add to it.
func (s *session) forgetLoans() {
	s.byCredential, s.byLoan = map[credentialKey]*cachedDecision{}, map[uint64]*cachedDecision{}
	s.loanBytes = 0
}

// drop forgets a loan. The requests that it has admitted are checked again.
func (s *session) drop(d *cachedDecision) {
	d.session = nil
	s.takeUses(d) // the node is about to forget the loan
	s.loanBytes -= s.byLoan[d.Loan].size()
	delete(s.byLoan, d.Loan)
	if s.byCredential[d.key] == d {
		delete(s.byCredential, d.key)
	}
}

func (s *session) release(d *cachedDecision) {
	s.drop(d)
	s.released = append(s.released, d.Loan)
}

// forget removes a loan that a node has refused from its session, if it has one. d may be nil.
func (d *cachedDecision) forget() {
	if d != nil && d.Loan != 0 && d.session != nil {
		d.session.release(d)
	}
}

// renew applies the response to a request that was sent at asked.
func (s *session) renew(r leaseResponse, asked, now instant) {
	for _, loan := range r.Recalled {
		if d := s.byLoan[loan]; d != nil {
			s.drop(d)
			d.origin.forget()
		}
	}
	s.poll = max(s.poll, r.Poll)
	s.answered, s.withheld = true, r.Lease == 0
	s.sequence, s.leaseEnds = r.Sequence, asked.add(time.Duration(r.Lease)*time.Millisecond)
	if now.boot < s.leaseEnds.boot {
		s.renewed = now.boot
	}
	if r.Lease > 0 && !s.abandoned {
		s.outageEnds = asked.add(time.Duration(r.Outage) * time.Millisecond)
	}
}

// takeUses makes the uses of a loan due, unless the next request is full.
func (s *session) takeUses(d *cachedDecision) (taken bool) {
	if len(s.dueUses) >= maxUses {
		return false
	}
	for i, uses := range d.uses {
		if uses.count > 0 {
			s.dueUses = append(s.dueUses, [3]uint64{d.Loan, uint64(d.Rules[i]), uses.count})
			s.addAddresses(d.addresses.hosts, uses)
		}
	}
	d.uses = nil
	return true
}

// report returns the next request for the node.
func (s *session) report(now time.Duration, last bool) leaseRequest {
	if last || s.poll != 0 || now-s.reported >= reportEvery {
		maxIdle := idleLoan + time.Duration(s.terms.Outage)*time.Millisecond*21/20 // the terms have a margin
		for _, d := range s.byLoan {
			if idle := now - d.used; idle > maxIdle || idle > reportEvery && now >= d.expires && !s.outlasts(d, now) {
				s.release(d)
			}
		}
		for len(s.used) > 0 && s.takeUses(s.used[0]) {
			s.used = s.used[1:]
		}
		if len(s.used) == 0 {
			s.used, s.reported = nil, now
		}
	}
	r := leaseRequest{Session: s.id, Confirmed: s.sequence, Released: s.released, Uses: s.dueUses, End: last}
	s.reports++
	r.Report, s.released, s.dueUses = s.reports, nil, nil
	r.Addresses, s.dueAddresses, s.dueAddressBytes = s.dueAddresses, nil, 0
	if len(s.canceled)+len(r.Uses) <= maxUses {
		r.Repeated, s.canceled = s.canceled, nil
	}
	if len(s.used) == 0 {
		r.Polled, s.poll = s.poll, 0
	}
	return r
}

// leftOver counts the admitted requests that did not fit into the latest report.
func (s *session) leftOver() (count int64) {
	for _, use := range s.canceled {
		count += int64(use[2])
	}
	for _, d := range s.used {
		for _, uses := range d.uses {
			count += int64(uses.count)
		}
	}
	return count
}
