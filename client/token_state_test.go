package client

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

const walkShortLife, walkLongLife = 20 * time.Minute, 4 * time.Hour

// tokenSetups are the ways in which a Transport and a ProxySession use the state machine.
var tokenSetups = map[string]tokenState{
	"a transport":                 {onDemand: true},
	"a transport for one service": {onDemand: true, mayOutlast: true},
	"a proxy":                     {mayOutlast: true},
	"a person's proxy":            {},
}

// TestEveryShortSequenceOfTokenEvents walks the state machine from several starting points. Each event checks the
// source's reaction, and the invariants at its fields. After each sequence, healthy nodes must give requests a
// valid token in a bounded time.
func TestEveryShortSequenceOfTokenEvents(t *testing.T) {
	const (
		admitted = "request, login succeeds, accept"
		renewed  = admitted + ", half of the life passes, request, login succeeds, request"
		expired  = admitted + ", the token expires, request"
	)
	phases, logins := map[tokenPhase]int{}, map[loginKind]int{}
	var explore func(w tokenWalk, depth int)
	explore = func(w tokenWalk, depth int) {
		phases[w.st.phase(w.now)]++
		logins[w.st.login]++
		w.checkProgress()
		for _, e := range tokenEvents {
			if depth > 0 && e.possible(&w) {
				next := w
				next.apply(e)
				explore(next, depth-1)
			}
		}
	}
	depth := 4
	if testing.Short() { // the race detector slows the walk down, and has nothing to find in it
		depth = 3
	}
	for name, setup := range tokenSetups {
		explore(newTokenWalk(t, name, setup), depth+1)
		for _, start := range []string{admitted, renewed + ", undecided", renewed + ", accept", expired + ", login finds no node"} {
			w := newTokenWalk(t, name, setup)
			w.play(start)
			explore(w, depth)
		}
	}
	if len(phases) != int(tokenExpired)+1 || len(logins) != int(longLogin)+1 {
		t.Error("the sequences miss a phase or a kind of login")
	}
	t.Logf("sequences by phase: %v, and by login: %v", phases, logins)
}

// TestLongSequencesOfTokenEvents reaches the limits of rates and backoffs. Each seed leaves some events out, so
// that the other events pile up.
func TestLongSequencesOfTokenEvents(t *testing.T) {
	for name, setup := range tokenSetups {
		for seed := range uint64(100) {
			random := rand.New(rand.NewPCG(seed, 0))
			events := slices.DeleteFunc(slices.Clone(tokenEvents), func(e tokenEvent) bool { return e.name != "request" && random.IntN(3) == 0 })
			w := newTokenWalk(t, fmt.Sprintf("%s, seed %d", name, seed), setup)
			for range 500 {
				if e := events[random.IntN(len(events))]; e.possible(&w) {
					w.apply(e)
					w.checkProgress()
				}
			}
		}
	}
}

func TestAClockThatIsSetBackDoesNotBlockUrgentLogins(t *testing.T) {
	w := newTokenWalk(t, "a proxy", tokenState{})
	w.play("request, login succeeds, refuse, login succeeds")
	if plan := w.st.tokenRefused(w.sent, false, w.now.Add(-time.Hour)); plan.start == noLogin {
		t.Error("a 401 causes no login")
	}
}

// A tokenWalk drives a tokenState in place of a tokenSource, and plays the nodes and the service. A copy of a walk
// continues independently.
type tokenWalk struct {
	t       *testing.T
	name    string
	history []string
	st      tokenState
	now     time.Time

	setup      AccessToken  // has the secret, header and url that a login would get now
	login      loginKind    // in progress
	loginSetup AccessToken  // that the login in progress gets
	outdated   bool         // a login was made due after that login had begun
	waiting    bool         // a request waits for that login
	sent, slow *AccessToken // of the last request, and of an earlier request whose response is still to come

	// The record of what has happened, to which the checks compare the source's state.
	latest, fallback *AccessToken
	issued           time.Time // when latest was issued
	distrusted       bool      // the service has refused latest or the fallback since then
	err              error     // of the last login
	backoff          time.Duration
	lastEarly        time.Time // when a login last began before it was due
	longLived        []time.Time
	accepted         []*AccessToken
	refused          []*AccessToken
	stillRefused     []*AccessToken // refused, and not accepted since
}

func newTokenWalk(t *testing.T, name string, setup tokenState) tokenWalk {
	return tokenWalk{t: t, name: name, st: setup, now: time.Unix(1e9, 0)}
}

type tokenEvent struct {
	name     string
	possible func(*tokenWalk) bool
	apply    func(*tokenWalk)
}

func anyTime(*tokenWalk) bool       { return true }
func loggingIn(w *tokenWalk) bool   { return w.login != noLogin }
func hasToken(w *tokenWalk) bool    { return w.latest != nil }
func hasSent(w *tokenWalk) bool     { return w.sent != nil }
func hasSlow(w *tokenWalk) bool     { return w.slow != nil }
func isProxy(w *tokenWalk) bool     { return !w.st.onDemand }
func isUnexpired(w *tokenWalk) bool { return w.valid(w.latest) }

var tokenEvents = []tokenEvent{
	{"request", anyTime, func(w *tokenWalk) { w.request(w.st.onDemand) }},
	{"stream", func(w *tokenWalk) bool { return w.st.onDemand }, func(w *tokenWalk) { w.request(false) }},
	{"poll", isProxy, func(w *tokenWalk) { w.perform(false, w.st.polled) }},
	{"refresh", isProxy, func(w *tokenWalk) { w.requireWait(w.perform(true, w.st.refreshRequested), urgentPause) }},
	{"the credential is replaced", isProxy, (*tokenWalk).makeLoginDue},
	{"look for a new root", hasToken, (*tokenWalk).lookUp},

	{"accept", hasSent, func(w *tokenWalk) { w.accept(w.sent) }},
	{"refuse", hasSent, func(w *tokenWalk) { w.refuse(w.sent, w.st.onDemand) }},
	{"undecided", hasSent, func(w *tokenWalk) { w.undecided(w.sent) }},
	{"accept late", hasSlow, func(w *tokenWalk) { w.accept(w.slow) }},
	{"refuse late", hasSlow, func(w *tokenWalk) { w.refuse(w.slow, false) }},
	{"undecided late", hasSlow, func(w *tokenWalk) { w.undecided(w.slow) }},

	{"login succeeds", loggingIn, (*tokenWalk).succeed},
	{"login finds no node", loggingIn, func(w *tokenWalk) { w.fail(ErrUnavailable) }},
	{"login is refused", loggingIn, func(w *tokenWalk) { w.fail(ErrUnauthenticated) }},
	{"the secret changes", hasToken, func(w *tokenWalk) { w.setup.secret++ }},
	{"the header changes", hasToken, func(w *tokenWalk) { w.setup.TokenHeader += "x" }},
	{"the url changes", hasToken, func(w *tokenWalk) { w.setup.ServiceURL += "x" }},

	{"two seconds pass", anyTime, func(w *tokenWalk) { w.pass(2 * time.Second) }},
	{"half of the life passes", isUnexpired, func(w *tokenWalk) { w.pass(w.life() / 2) }},
	{"the token expires", isUnexpired, func(w *tokenWalk) { w.now = w.latest.Expires }},
}

func (w *tokenWalk) play(names string) {
	for name := range strings.SplitSeq(names, ", ") {
		e := tokenEvents[slices.IndexFunc(tokenEvents, func(e tokenEvent) bool { return e.name == name })]
		w.require(e.possible(w), "the next event is not possible")
		w.apply(e)
	}
}

func (w *tokenWalk) apply(e tokenEvent) {
	w.history = append(w.history, e.name)
	e.apply(w)
	w.checkFields()
}

func (w *tokenWalk) require(holds bool, otherwise string) {
	if !holds {
		w.t.Fatalf("%s, after %s:\n%s", w.name, strings.Join(w.history, ", "), otherwise)
	}
}

func (w *tokenWalk) requireWait(plan tokenPlan, atMost time.Duration) {
	w.require(plan.wait <= atMost, "a caller waits too long for nodes that may hang")
}

func (w *tokenWalk) pass(d time.Duration) { w.now = w.now.Add(d) }

func (w *tokenWalk) life() time.Duration { return w.latest.Expires.Sub(w.issued) }

func (w *tokenWalk) valid(token *AccessToken) bool {
	return token != nil && w.now.Before(token.Expires)
}

// usable reports whether a request can go without a login.
func (w *tokenWalk) usable() bool { return w.valid(w.latest) || (w.latest != nil && isOutage(w.err)) }

// perform applies an event that may start a login. Only an urgent event may do so ahead of time.
func (w *tokenWalk) perform(urgent bool, event func(time.Time) tokenPlan) tokenPlan {
	due := !w.now.Before(w.st.due) || (w.st.onDemand && !w.usable() && !errors.Is(w.err, ErrUnauthenticated))
	early := !due && urgent && w.now.Sub(w.lastEarly) >= urgentPause
	plan := event(w.now)
	if plan.start == noLogin {
		w.require(w.login != noLogin || (!due && !early), "a necessary login does not start")
		w.require(w.login != noLogin || plan.wait <= 0, "a caller waits, and no login is in progress")
		return plan
	}
	w.require(w.login == noLogin, "two logins are in progress")
	w.require(due || early, "a login starts too early")
	w.require(w.st.mayOutlast || plan.start == usualLogin, "the source asks for a long-lived token")
	if early {
		w.lastEarly = w.now
	}
	if w.st.onDemand && w.err == nil && w.valid(w.latest) && !w.valid(w.fallback) {
		w.fallback = nil // an idle transport forgets an expired fallback
	}
	w.login, w.loginSetup = plan.start, w.setup
	return plan
}

// follow sends the plan's token, as after a timeout. If the plan waits, a second request gets the login's result.
func (w *tokenWalk) follow(plan tokenPlan) {
	if w.waiting = w.waiting || plan.wait > 0; plan.wait != untilLoginEnds {
		w.send(plan.token, plan.err)
	}
}

func (w *tokenWalk) send(token *AccessToken, err error) {
	if err != nil {
		w.require(errors.Is(err, w.err), "a request fails with an outdated error")
		w.require(w.latest == nil || !isOutage(err), "an outage fails a request, although there is a token")
		return
	}
	w.require(token != nil, "a request has neither a token nor an error")
	w.require(token == w.fallback || (w.fallback == nil && token == w.latest), "a request carries the wrong token")
	if token != w.sent {
		w.sent, w.slow = token, w.sent
	}
}

func (w *tokenWalk) request(acceptsExpired bool) {
	idle := w.now.Sub(w.st.due)
	expiresSoon := w.valid(w.latest) && w.latest.Expires.Sub(w.now)/2 < idle
	overdue := w.login == noLogin && w.st.mayOutlast && idle > briefWait && (w.err == nil || expiresSoon)
	plan := w.perform(!w.usable(), func(now time.Time) tokenPlan { return w.st.requested(acceptsExpired, now) })
	switch {
	case w.usable() && !w.st.mayOutlast:
		w.requireWait(plan, 0)
	case w.usable(), acceptsExpired && w.latest != nil:
		w.requireWait(plan, briefWait)
	default:
		w.require(plan.wait == untilLoginEnds || plan.err != nil, "a request goes without a valid token")
	}
	w.require(!w.usable() || (plan.err == nil && (plan.wait <= 0 || plan.ignoreError)), "a login can fail a request that has a usable token")
	if w.usable() && plan.start != noLogin {
		w.require(overdue == (plan.wait > 0), "a request with a usable token must wait exactly for an overdue login")
	}
	w.follow(plan)
}

func (w *tokenWalk) makeLoginDue() {
	w.st.makeLoginDue(w.now)
	w.outdated = w.login != noLogin
}

func (w *tokenWalk) lookUp() {
	w.makeLoginDue()
	w.requireWait(w.perform(false, w.st.destinationFailed), briefWait)
	w.require(w.login != noLogin, "no login looks for the root")
}

func (w *tokenWalk) accept(token *AccessToken) {
	w.st.accepted(token)
	w.accepted = append(slices.Clip(w.accepted), token)
	w.stillRefused = slices.DeleteFunc(slices.Clone(w.stillRefused), func(refused *AccessToken) bool { return refused == token })
}

func (w *tokenWalk) refuse(token *AccessToken, mustRetry bool) {
	inUse := token == w.latest || token == w.fallback
	if w.distrusted = w.distrusted || inUse; token == w.fallback {
		w.fallback = nil
	}
	w.refused, w.stillRefused = append(slices.Clip(w.refused), token), append(slices.Clip(w.stillRefused), token)
	plan := w.perform(inUse || !w.valid(w.latest), func(now time.Time) tokenPlan { return w.st.tokenRefused(token, mustRetry, now) })
	if !mustRetry || isOutage(w.err) {
		w.requireWait(plan, urgentPause)
	} else if inUse && w.login != noLogin {
		w.require(plan.wait == untilLoginEnds, "a request that must be retried gives up before the login ends")
	}
	w.require(w.st.admitted != token, "a refused token still counts as admitted")
	w.follow(plan)
}

func (w *tokenWalk) undecided(unknown *AccessToken) {
	due := w.st.due
	known := w.st.undecided(unknown, w.now)
	w.require(!w.st.due.After(due), "a fallback delays the next login")
	for _, token := range slices.Backward(w.accepted) {
		if slices.Contains(w.refused, token) {
			break
		}
		if token != unknown {
			w.require(known == token, "the retry does not carry the last other token that the service has accepted")
			break
		}
	}
	if known == unknown {
		return
	}
	w.require(slices.Contains(w.accepted, known), "the service has never accepted the fallback")
	w.require(!slices.Contains(w.stillRefused, known), "the service has refused the fallback")
	if w.valid(known) {
		w.require(w.st.due.Before(known.Expires) || w.st.due.Sub(w.now) <= minPause, "the fallback expires before the next login")
	}
	w.fallback = known
	w.send(known, nil)
}

func (w *tokenWalk) succeed() {
	token := new(AccessToken)
	*token = w.loginSetup
	token.Expires = w.now.Add(walkShortLife)
	young := w.latest != nil && !w.distrusted && w.now.Sub(w.issued) < w.life()/2
	keep := w.st.mayOutlast && w.login != longLogin && young && w.hasSetupOf(token)
	if w.login == longLogin {
		token.Expires = w.now.Add(walkLongLife)
		w.countLongLived()
	}
	next, shouldLog := w.st.loginEnded(token, nil, w.now)
	if w.login == recheckLogin && !keep {
		w.require(next == longLogin && !shouldLog, "no long-lived token follows a recheck that finds a change")
		w.login, w.loginSetup = next, w.setup
		return
	}
	w.require(next == noLogin, "a needless login follows")
	w.require(shouldLog == (w.err != nil), "the log must mention exactly the first success after a failure")
	if !keep {
		w.latest, w.issued, w.distrusted = token, w.now, false
	}
	w.fallback, w.err, w.backoff = nil, nil, 0
	wait := w.st.due.Sub(w.now)
	untilHalfLife := w.issued.Add(w.life() / 2).Sub(w.now)
	w.require(w.outdated || wait == max(minPause, min(untilHalfLife, recheckEvery)), "the next login is not at half of the life, or at the recheck")
	w.endLogin()
}

// hasSetupOf reports whether latest is as good as the token. Only a proxy needs a new token for a new url.
func (w *tokenWalk) hasSetupOf(token *AccessToken) bool {
	sameURL := token.ServiceURL == w.latest.ServiceURL
	return token.secret == w.latest.secret && token.TokenHeader == w.latest.TokenHeader && (sameURL || w.st.onDemand)
}

// countLongLived allows five long-lived tokens at once, and then eight in each lifetime.
func (w *tokenWalk) countLongLived() {
	w.longLived = append(slices.Clip(w.longLived), w.now)
	for i, since := range w.longLived {
		w.require(len(w.longLived)-i <= 5+int(8*w.now.Sub(since)/walkLongLife), "there are too many long-lived tokens")
	}
}

func (w *tokenWalk) fail(err error) {
	next, shouldLog := w.st.loginEnded(nil, err, w.now)
	w.require(next == noLogin, "a login follows a failure at once")
	w.require(shouldLog == (!errors.Is(err, w.err) && (w.latest != nil || isOutage(err))), "the log must mention each new failure, except a refusal before the first token")
	limit, backoff := maxPause, w.st.backoff
	if isOutage(err) {
		limit = urgentPause
	}
	w.require(backoff >= minPause && backoff <= limit, "the backoff is out of bounds")
	w.require(backoff == limit || backoff == max(2*w.backoff, minPause), "the backoff does not double")
	w.require(w.outdated || w.st.due.Sub(w.now) == backoff, "the next login is not after the backoff")
	w.err, w.backoff = err, backoff
	w.endLogin()
}

func (w *tokenWalk) endLogin() {
	if w.waiting {
		w.send(w.st.result())
	}
	w.require(w.outdated == w.st.due.Equal(w.now), "the next login must be due at once exactly after an outdated login")
	w.login, w.waiting, w.outdated = noLogin, false, false
}

// checkFields checks the invariants at the fields of tokenState.
func (w *tokenWalk) checkFields() {
	st := &w.st
	w.require(st.latest == w.latest, "latest is the wrong token")
	w.require(st.fallback == w.fallback, "the fallback is the wrong token")
	w.require(st.refused == w.distrusted, "refused is wrong")
	w.require(st.admitted == nil || st.admitted != st.earlier, "admitted and earlier are the same token")
	w.require(st.login == w.login, "the source is wrong about the login in progress")
	w.require(st.login != noLogin || !st.overdue, "overdue is set without a login")
	w.require((st.err == nil) == (st.backoff == 0), "the backoff does not match the last login")
	w.require(st.phase(w.now) == w.phase(), "the phase is wrong")
}

func (w *tokenWalk) phase() tokenPhase {
	switch {
	case w.latest == nil:
		return tokenMissing
	case !w.usable():
		return tokenExpired
	case w.fallback != nil:
		return tokenFallback
	case w.valid(w.latest):
		return tokenValid
	}
	return tokenOutage
}

// checkProgress continues a copy of the walk with healthy nodes, and a service that admits every valid token that it
// has not refused before.
func (w tokenWalk) checkProgress() {
	w.history = append(w.history, "and then with healthy nodes")
	w.finishLogins()
	w.pass(urgentPause)
	w.require(w.call(), "a request fails after urgentPause")

	w.pass(recheckEvery)
	w.call()
	w.require(w.call() && w.sent == w.latest && w.st.phase(w.now) == tokenValid, "requests do not carry a valid latest token after recheckEvery")
	w.require(w.hasSetupOf(&w.setup) && w.err == nil, "the source has not noticed a new secret, header or url after recheckEvery")

	if w.st.mayOutlast {
		w.pass(walkLongLife / 8)
		w.require(w.call() && w.life() == walkLongLife, "there is no long-lived token after an eighth of its lifetime")
	}
}

// call reports whether the service admits a request, or its one retry.
func (w *tokenWalk) call() bool {
	admits := func() bool { return w.valid(w.sent) && !slices.Contains(w.refused, w.sent) }
	w.sent = nil
	w.request(false)
	if w.finishLogins(); w.sent != nil && !admits() {
		w.refuse(w.sent, w.st.onDemand)
		w.finishLogins()
	}
	return admits()
}

func (w *tokenWalk) finishLogins() {
	for w.login != noLogin {
		w.succeed()
	}
}
