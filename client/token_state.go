package client

import (
	"cmp"
	"math"
	"time"
)

const (
	// After failed logins, the backoff grows from minPause to maxPause, or to urgentPause in an outage.
	minPause, maxPause = time.Second, time.Minute
	// urgentPause separates the logins that requests cause ahead of time. A service that refuses every token
	// must not use up the account's 1,000 access tokens.
	urgentPause = 5 * time.Second
	// usualLife is the longest lifetime of a token from a usualLogin. While a tokenSource keeps a longer-lived
	// token, it logs in every recheckEvery, to notice a new secret or a change of the service.
	usualLife, recheckEvery = time.Hour, 10 * time.Minute
	// briefWait is how long after the start of a login a request settles for the old token. The nodes may hang.
	briefWait = time.Second
	// untilLoginEnds is a wait without a timeout.
	untilLoginEnds time.Duration = math.MaxInt64
)

// tokenState is the state machine of a tokenSource. It does no I/O, starts no goroutine and reads no clock, so a test
// can walk its events. Each event is one atomic step under tokenSource.mu, and returns what the source must do next.
//
// The tokenPhase says whether a request has a usable token, and the loginKind says which login is in progress.
// An outage means that the last login has failed without a node's refusal; see isOutage. Add a new event to
// tokenEvents in token_state_test.go.
type tokenState struct {
	// onDemand is set for a Transport: only requests start logins, and their callers can handle a login's error.
	// A ProxySession also polls.
	onDemand bool
	// mayOutlast is set if the source may make a longLogin. Neither flag changes after the first event.
	mayOutlast bool

	latest   *AccessToken // nil only before the first successful login
	halfLife time.Time    // when half of latest's lifetime has passed
	refused  bool         // the service has refused latest, or a fallback that stood in for latest
	admitted *AccessToken // the last token that the service has accepted; nil once the service refuses that token
	earlier  *AccessToken // the previous value of admitted: nil, or a different token; nil once the service refuses that token
	// fallback is nil, or a token that the service has accepted. Requests carry the fallback instead of latest,
	// at most until the service refuses the fallback or a login succeeds.
	fallback *AccessToken

	login         loginKind // at most one login is in progress
	briefWaitEnds time.Time // briefWait after the start of that login
	overdue       bool      // requests with a usable token wait until briefWaitEnds; false without a login
	dueAgain      bool      // that login may have read outdated data, so the next is due when it ends; false without a login

	err        error         // of the last login that has ended
	backoff    time.Duration // zero if err is nil, and otherwise between minPause and maxPause
	due        time.Time     // of the next login; the end of a login sets it at least minPause ahead, unless dueAgain is set
	lastUrgent time.Time     // when the last urgent login began; urgent logins are at least urgentPause apart
	nextLong   time.Time     // no longLogin begins earlier
}

// A tokenPhase says which token a request can carry, or why it needs a login.
type tokenPhase int

const (
	tokenMissing  tokenPhase = iota // no login has succeeded, so a request needs a login
	tokenValid                      // requests carry latest
	tokenFallback                   // the guard could not decide about a token, so requests carry the fallback
	tokenOutage                     // latest has expired and no node can renew it, so requests still carry latest
	tokenExpired                    // latest has expired outside an outage, so a request needs a login
)

func (st *tokenState) phase(now time.Time) tokenPhase {
	switch expired := st.expired(now); {
	case st.latest == nil:
		return tokenMissing
	case expired && !isOutage(st.err):
		return tokenExpired
	case st.fallback != nil:
		return tokenFallback
	case expired:
		return tokenOutage
	}
	return tokenValid
}

func (p tokenPhase) needsLogin() bool { return p == tokenMissing || p == tokenExpired }

// A loginKind says what a login asks for.
type loginKind int

const (
	noLogin      loginKind = iota
	usualLogin             // asks for a token of the usual lifetime
	recheckLogin           // is a usualLogin that a longLogin follows, unless the source can keep latest
	longLogin              // asks for a token that lives for twice the service's outage time
)

// A tokenPlan is what a tokenSource must do after an event.
type tokenPlan struct {
	start loginKind     // the login to start
	wait  time.Duration // if positive, how long to wait for the login in progress, whose result then applies
	// token and err apply without a wait, and after its timeout.
	token       *AccessToken
	err         error
	ignoreError bool // use token if the login fails, or the caller stops waiting
}

// polled starts a login that is due.
func (st *tokenState) polled(now time.Time) tokenPlan { return tokenPlan{start: st.start(false, now)} }

// destinationFailed starts a login that is due, and waits briefly for the url and root that the login may bring.
func (st *tokenState) destinationFailed(now time.Time) tokenPlan {
	start := st.start(false, now)
	return st.waitForLogin(start, st.briefWaitEnds.Sub(now))
}

// requested chooses the token for a request. The request waits only if it needs a login, and briefly for an overdue
// login. With acceptsExpired, it also waits only briefly for the successor of an expired token.
func (st *tokenState) requested(acceptsExpired bool, now time.Time) tokenPlan {
	phase := st.phase(now)
	start := st.start(phase.needsLogin(), now)
	switch {
	case phase == tokenExpired && acceptsExpired:
		return st.waitForLogin(start, st.briefWaitEnds.Sub(now))
	case phase == tokenExpired, phase == tokenMissing:
		return st.waitForLogin(start, untilLoginEnds)
	case st.overdue:
		return tokenPlan{start: start, wait: st.briefWaitEnds.Sub(now), token: st.current(), ignoreError: true}
	}
	return tokenPlan{start: start, token: st.current()}
}

// refreshRequested starts a login ahead of time, and waits a few seconds for it.
func (st *tokenState) refreshRequested(now time.Time) tokenPlan {
	return st.waitForLogin(st.start(true, now), urgentPause)
}

// makeLoginDue makes a login due, because the credential or the service may have changed. The caller limits the rate.
func (st *tokenState) makeLoginDue(now time.Time) { st.due, st.dueAgain = now, st.login != noLogin }

// accepted notes a token that the service's guard probably knows.
func (st *tokenState) accepted(token *AccessToken) {
	if token != st.admitted {
		st.admitted, st.earlier = token, st.admitted
	}
}

// tokenRefused chooses the successor of a token that the service has refused, or the same token if there is none.
// With mustRetry, the request waits for a slow login, except in an outage, because the nodes may hang.
func (st *tokenState) tokenRefused(token *AccessToken, mustRetry bool, now time.Time) tokenPlan {
	switch token {
	case st.admitted:
		st.admitted = nil
	case st.earlier:
		st.earlier = nil
	}
	switch {
	case token == st.fallback: // whatever has revoked the fallback may have revoked latest too
		st.fallback, st.refused = nil, true
	case token == st.latest:
		st.refused = true
	case !st.expired(now): // a login has already replaced the token
		return st.requested(false, now)
	}
	if mustRetry && !isOutage(st.err) {
		return st.waitForLogin(st.start(true, now), untilLoginEnds)
	}
	return st.refreshRequested(now)
}

// undecided falls back to the token that the service has last accepted, and returns the token for a retry. A guard
// that reaches no node admits only tokens that it has seen, and an outage may begin just after a renewal.
func (st *tokenState) undecided(unknown *AccessToken, now time.Time) *AccessToken {
	known := st.admitted
	if known == unknown {
		known = st.earlier // the last token has only reached public paths, or a node without a lease has admitted it
	}
	if known == nil {
		return unknown
	}
	st.fallback = known
	// If the guard's trouble is brief, the next login must come before the fallback expires.
	if left := known.Expires.Sub(now); left > 0 {
		st.due = now.Add(min(st.due.Sub(now), max(left-urgentPause, minPause)))
	}
	return known
}

// loginEnded applies the result of the login in progress. It returns the login that must follow at once, if any,
// and reports whether the result should be logged.
func (st *tokenState) loginEnded(token *AccessToken, err error, now time.Time) (next loginKind, shouldLog bool) {
	if err != nil {
		repeated := st.err != nil && st.err.Error() == err.Error()
		if st.backoff = min(max(2*st.backoff, minPause), maxPause); isOutage(err) {
			st.backoff = min(st.backoff, urgentPause)
		}
		st.endLogin(err, st.backoff, now)
		return noLogin, !repeated && (st.latest != nil || isOutage(err)) // the proxy exits if its first login is refused
	}
	life := token.Expires.Sub(now)
	switch {
	case st.login == longLogin:
		// A service that refuses every token must not fill the account's limits with long-lived tokens. This
		// allows five at once, and then eight in each lifetime.
		st.nextLong = now.Add(max(st.nextLong.Sub(now), -life/2) + life/8)
	case st.mayOutlast && st.keepable(now) && st.sameSetup(token):
		token = st.latest
	case st.login == recheckLogin:
		st.login = longLogin
		return longLogin, false
	}
	if token != st.latest {
		st.latest, st.halfLife, st.refused = token, now.Add(life/2), false
	}
	wait := st.halfLife.Sub(now)
	if token.Expires.Sub(now) > usualLife {
		wait = min(wait, recheckEvery)
	}
	shouldLog = st.err != nil
	st.fallback, st.backoff = nil, 0
	st.endLogin(nil, max(wait, minPause), now)
	return noLogin, shouldLog
}

// endLogin records the error of the login in progress, and schedules the next login.
func (st *tokenState) endLogin(err error, pause time.Duration, now time.Time) {
	if st.dueAgain {
		pause = 0
	}
	st.login, st.overdue, st.dueAgain, st.err, st.due = noLogin, false, false, err, now.Add(pause)
}

// start returns the login that it has started, or noLogin. A login starts when it is due, or earlier if it is urgent.
// An on-demand source also logs in whenever a request lacks a usable token, unless its last login was refused.
func (st *tokenState) start(urgent bool, now time.Time) loginKind {
	switch {
	case st.login != noLogin:
		return noLogin
	case !now.Before(st.due), st.onDemand && st.phase(now).needsLogin() && (st.err == nil || isOutage(st.err)):
	case urgent && now.Sub(st.lastUrgent).Abs() >= urgentPause:
		st.lastUrgent = now
	default:
		return noLogin
	}
	// Without requests, the login that was to end the fallback before its expiry has not happened.
	if st.onDemand && st.err == nil && st.phase(now) == tokenFallback && !now.Before(st.fallback.Expires) {
		st.fallback = nil
	}
	// After an idle time, the token may expire within the outage time. The guard must see its successor instead.
	// If the last login has failed, the nodes may hang, so a request waits only if the token may not last until the
	// next request.
	idle := now.Sub(st.due)
	expiresSoon := st.latest != nil && !st.expired(now) && st.latest.Expires.Sub(now) < 2*idle
	st.overdue = st.mayOutlast && idle > briefWait && (st.err == nil || expiresSoon)
	st.briefWaitEnds = now.Add(briefWait)
	switch {
	case !st.mayOutlast || now.Before(st.nextLong):
		st.login = usualLogin
	case st.keepable(now):
		st.login = recheckLogin
	default:
		st.login = longLogin
	}
	return st.login
}

// waitForLogin returns a plan that waits for the login in progress. Without a login, the result of the last login applies.
func (st *tokenState) waitForLogin(start loginKind, wait time.Duration) tokenPlan {
	if st.login == noLogin {
		token, err := st.result()
		return tokenPlan{token: token, err: err}
	}
	return tokenPlan{start: start, wait: wait, token: st.current()}
}

// result is what a request gets from the last login. An outage does not fail a request that has any token.
func (st *tokenState) result() (*AccessToken, error) {
	if st.err == nil || (st.latest != nil && isOutage(st.err)) {
		return st.current(), nil
	}
	return nil, st.err
}

func (st *tokenState) current() *AccessToken { return cmp.Or(st.fallback, st.latest) }

func (st *tokenState) expired(now time.Time) bool {
	return st.latest != nil && !now.Before(st.latest.Expires)
}

// keepable reports whether latest needs no successor yet.
func (st *tokenState) keepable(now time.Time) bool { return !st.refused && now.Before(st.halfLife) }

// sameSetup reports whether a token comes from the same secret as latest, and is sent in the same way.
// A proxy also replaces its token when the service's url changes.
func (st *tokenState) sameSetup(token *AccessToken) bool {
	old := st.latest
	return token.secret == old.secret && token.TokenHeader == old.TokenHeader && (st.onDemand || token.ServiceURL == old.ServiceURL)
}
