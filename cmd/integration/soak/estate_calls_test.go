//go:build linux && !race && !realtime

package soak_test

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"jeton/client"
	"jeton/internal/testing/spec"
)

// An entrance is where calls are decided: a guard, or a node that a gateway asks.
type entrance struct {
	name, url string
	host      *host
	token     *tokenFile // of a guard
	// process counts its starts and stops, so it is odd while the entrance is down.
	process int
	alone   time.Time // see spec.Call
	readyAt time.Time // until then it is recovering
	loss    *spec.Loss
	known   map[caller]time.Time // when each has last passed
	gaps    []*gap
	// resumed is closed when the latest pause of the process ends. It is nil before the first pause.
	resumed chan struct{}
	// diskAway is set while a node has a passing fault. It need not decide then, but its decisions must be right.
	diskAway bool
}

// A gap is a time in which an entrance may miss changes. Only then does a warning excuse it.
type gap struct {
	from, until time.Time // until is forever while the cause lasts
	forgotten   time.Time // see spec.Call
}

// gapSince returns the first gap that had not ended at that time, or the zero gap.
func (at *entrance) gapSince(t time.Time) gap {
	if i := slices.IndexFunc(at.gaps, func(g *gap) bool { return !g.until.Before(t) }); i >= 0 {
		return *at.gaps[i]
	}
	return gap{}
}

// A caller is a request of a credential's holder, or of a proxy or a transport.
type caller struct {
	held    *credential
	holder  *holder
	request spec.Request
}

// An admission is a call that has passed with an identity, which the audit log must have.
type admission struct {
	service string
	at      time.Time
}

// serve is each service. It says whom its guard has named, and keeps a stream open.
func serve(w http.ResponseWriter, r *http.Request) {
	for _, name := range []string{"Remote-User", "Remote-Groups"} {
		w.Header().Set(name, r.Header.Get(name))
	}
	if r.Header.Get("Accept") == "text/event-stream" {
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	}
}

// probe tries each credential at every guard and at one node, without waiting for the answers.
func (e *estate) probe() {
	s := e.state()
	for _, held := range e.issued {
		for _, g := range e.guards {
			r := drawRequest(e.random, s, g.service)
			stream := r.Method == http.MethodGet && e.oneIn(40)
			e.calls.Go(func() { e.call(&g.entrance, caller{held: held, request: r}, e.clientOfGuards(), g.url, stream) })
		}
		m, r := pick(e.run, e.nodes...), drawRequest(e.random, s, pick(e.run, services...))
		e.calls.Go(func() {
			e.call(&m.entrance, caller{held: held, request: r}, e.client.Load(), m.url+"/_jeton/check/"+r.Service, false)
		})
	}
	for _, g := range e.guards {
		e.checkCertificate(g)
	}
	time.Sleep(50 * time.Millisecond) // for those that need not wait
}

// call sends a request, and has the model judge its outcome.
func (e *estate) call(at *entrance, who caller, with *http.Client, base string, stream bool) {
	req := requestFor(who.held, base, who.request).WithContext(e.ctx)
	if who.holder != nil && who.holder.placeholder {
		req.Header.Set("Authorization", "Bearer placeholder")
	}
	e.awaitResumption(at)
	e.mu.Lock()
	process, c := at.process, spec.Call{Request: who.request, Sent: time.Now()}
	if stream = stream && e.streaming < 8; stream {
		req.Header.Set("Accept", "text/event-stream")
		with = &http.Client{Transport: with.Transport}
	}
	e.mu.Unlock()
	if process%2 == 1 {
		return
	}
	resp, err := with.Do(req)
	outcome := fmt.Sprint(err)
	if err == nil {
		defer resp.Body.Close()
		if c.Got, outcome = answerIn(resp), resp.Status; !c.Got.Passes {
			body, _ := io.ReadAll(resp.Body) // only for the message
			outcome += " " + string(body)
		}
		c.Challenged = resp.StatusCode == http.StatusUnauthorized
		// In an outage, a node may refuse a holder's access token that has expired.
		if c.Refused = resp.StatusCode == http.StatusUnauthorized || resp.StatusCode == http.StatusForbidden; who.holder != nil {
			c.Refused = resp.Header.Get("X-Jeton-Proxy-Error") == "login_failed"
		}
	}
	if e.excusesHandshake(who, c.Sent, resp, outcome) {
		return
	}
	e.judge(at, process, who, c, outcome)
	if stream && c.Got.Passes {
		e.watch(at, process, who, c, resp.Body)
	}
}

// watch judges a stream every few seconds while it is open, and once when it is closed.
func (e *estate) watch(at *entrance, process int, who caller, opening spec.Call, body io.Reader) {
	e.mu.Lock()
	e.streaming++
	// If the state has just changed, nobody can tell which trust has admitted a JWT.
	pinned, sure := e.history.Present().Pinned(who.held.Credential, who.request, spec.At(opening.Sent)), e.history.StateAt(opening.Sent.Add(-time.Millisecond)) == e.history.Present()
	e.mu.Unlock()
	defer e.locked(func() { e.streaming-- })
	if !sure || opening.Got != e.state().Check(who.held.Credential, who.request, spec.At(opening.Sent)) {
		return
	}
	closed := make(chan struct{})
	e.calls.Go(func() {
		_, _ = io.Copy(io.Discard, body)
		close(closed)
	})
	c := spec.Call{Credential: pinned, Request: who.request, Opened: &opening.Got}
	stillOpen := func() {
		c.Sent, c.Got = time.Now().Add(-e.timeToClose(at)), opening.Got
		e.judge(at, process, who, c, "the stream was still open")
	}
	for range 60 {
		select {
		case <-closed:
			stillOpen()
			c.Sent, c.Got = opening.Sent, spec.Answer{}
			e.judge(at, process, who, c, "the stream was closed")
			return
		case <-time.After(4 * time.Second):
			stillOpen()
		}
	}
}

// timeToClose returns how long a guard may keep a revoked caller's stream open at present.
func (e *estate) timeToClose(at *entrance) time.Duration {
	const withoutNode = 8 * time.Second // auth.lease after the guard's own lease has ended
	e.mu.Lock()
	defer e.mu.Unlock()
	switch now := time.Now(); {
	case !at.alone.IsZero() || now.Before(at.readyAt) || now.Before(at.token.readyAt):
		return withoutNode
	case e.lackedLeaderSince(now.Add(-time.Second)): // a node refuses nobody without a leader
		return withoutNode
	case !at.gapSince(now.Add(-withoutNode)).from.IsZero():
		return time.Second + 250*time.Millisecond // for a node that hangs
	}
	return time.Second
}

// lackedLeaderSince needs the run's lock.
func (e *estate) lackedLeaderSince(t time.Time) bool {
	last := e.elected.Load()
	return last.at.After(t) || last.winner.stopped || last.winner.diskAway || !last.winner.alone.IsZero()
}

func (e *estate) locked(f func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	f()
}

// judge completes a call with what its entrance has gone through.
func (e *estate) judge(at *entrance, process int, who caller, c spec.Call, outcome string) {
	e.mu.Lock()
	if at.process != process || e.ctx.Err() != nil {
		e.mu.Unlock()
		return
	}
	c.Answered, c.Skew, c.Alone, c.Known, c.Recovering = time.Now(), e.skew, at.alone, at.known[who], at.readyAt.After(c.Sent)
	missed := at.gapSince(c.Sent)
	c.Behind, c.Forgotten = missed.from, missed.forgotten
	if at.token != nil && at.token.readyAt.After(c.Sent) { // a guard whose token is refused gives up its callers
		c.Recovering, at.known = true, nil
	}
	// A node needs a leader whenever it has no lease, and a gateway then asks the next node.
	c.Recovering = c.Recovering || at.diskAway || at.host.isNode && at.alone.IsZero() && c.Sent.Before(e.shaken)
	if e.calmAt.IsZero() || e.calmAt.After(c.Sent) {
		c.Troubled = e.troubled
	}
	var label string
	if h := who.holder; h != nil {
		c.Credential, c.Proxied, c.Recovering, label = h.token.secret, true, c.Recovering || h.token.readyAt.After(c.Sent) || e.stranded(h, c.Known), h.name
		if c.Only = h.only; !at.alone.IsZero() || at.readyAt.After(c.Sent) {
			h.metOutage = c.Answered
		}
	} else if label = who.held.label; c.Credential == nil {
		c.Credential = who.held.Credential
	}
	verdict, err := e.history.Judge(c)
	if h := who.holder; h != nil && c.Got.Passes { // its access token may be from an earlier value
		for i := 0; err != nil && i < len(h.token.earlier); i++ {
			c.Credential = h.token.earlier[i]
			if _, objection := e.history.Judge(c); objection == nil {
				verdict, err = spec.Either, nil
			}
		}
	}
	if c.Got.As != "" && c.Opened == nil {
		e.admitted = append(e.admitted, admission{c.Request.Service, c.Sent})
		if at.alone.IsZero() && !c.Recovering && c.Sent.After(e.shaken) && c.Sent.After(e.suspended) && !e.mayUseOldToken(who.holder) {
			if at.known == nil {
				at.known = map[caller]time.Time{}
			}
			at.known[who] = c.Sent
		} else if at.alone.IsZero() && who.holder != nil {
			delete(at.known, who) // the holder now returns to a token that the guard may not have learned
		}
	}
	e.mu.Unlock()
	if e.count(verdict); err != nil {
		if !c.Known.IsZero() {
			outcome += fmt.Sprint("\nThe guard has admitted it at ", c.Known.Sub(e.began))
		}
		e.fail("%v\n%s at %s, sent at %s: %+v\n%s", err, label, at.name, c.Sent.Sub(e.began), c.Request, outcome)
	}
}

// acknowledged checks that each warning has a cause.
func (e *estate) acknowledged(c change, began time.Time, got reply) {
	var unfounded []string
	e.locked(func() {
		for service := range got.warned {
			if !slices.ContainsFunc(slices.Concat(e.losses, e.moves), func(l *spec.Loss) bool { return e.history.Justifies(*l, service, c.about, time.Now()) }) {
				unfounded = append(unfounded, service)
			}
		}
		delayed := began.Sub(e.lostAt) < 3*time.Second && time.Since(began) > 250*time.Millisecond
		if delayed {
			e.suspension = max(10*time.Second, 2*e.suspension)
			e.suspended = time.Now().Add(e.suspension + 3*time.Second)
		}
		loggedOut := func(h *holder) bool { return h != nil && (c.endsLogins == "*" || c.endsLogins == h.token.name.Account) }
		for _, h := range e.allHolders() {
			if loggedOut(h) && h.token.readyAt.Before(time.Now().Add(settling)) {
				h.token.readyAt = time.Now().Add(settling)
			}
		}
		for _, g := range e.guards {
			maps.DeleteFunc(g.known, func(who caller, _ time.Time) bool { return delayed || loggedOut(who.holder) })
		}
	})
	if unfounded != nil {
		e.fail("%s: the last change warns about %v, although no guard or node is lost that it could concern",
			map[bool]string{true: "isolated", false: "truthful"}[c.about.Account != "" && len(e.losses) > 0], unfounded)
	}
	time.Sleep(time.Microsecond) // or the model would say that the next probe overlaps the change
}

// checkStatus expects green from a healthy cluster, and otherwise the names of the nodes that are broken.
func (e *estate) checkStatus() {
	var broken []string
	for _, m := range e.nodes {
		if m.stopped || m.host.cut.fromNodes || time.Duration(m.ahead.Load()).Abs() > time.Minute {
			broken = append(broken, m.name)
		}
	}
	got := e.consult("status")
	_, attention, _ := strings.Cut(got.out, "needs attention")
	attention, _, _ = strings.Cut(attention, "\nnote: ")
	if strings.Contains(got.out, " is green") != (broken == nil) || slices.ContainsFunc(broken, func(name string) bool { return !strings.Contains(attention, name) }) {
		e.fail("truthful: the broken nodes are %v, but the status is:\n%s", broken, got.text)
	}
	e.checkFleet(attention)
}

// checkAudit searches a stretch of the past. If the answer calls itself complete, it must have every call.
func (e *estate) checkAudit() {
	service, since := pick(e.run, services...), e.began.Add(time.Duration(e.random.Int64N(int64(time.Since(e.began)))))
	until := since.Add(pick(e.run, time.Minute, 3*time.Minute, time.Hour))
	args, last := []string{"audit", "--service", service, "--since", since.Format(time.RFC3339), "--limit", "5000"}, time.Now().Add(-time.Second)
	if until.Before(last) {
		// A summary of calls has the time of the last one.
		args, last = append(args, "--until", until.Format(time.RFC3339)), until.Add(-40*time.Second)
	}
	var made, found int64
	e.locked(func() {
		for _, a := range e.admitted {
			if a.service == service && a.at.After(since.Add(settling/2)) && a.at.Before(last) {
				made++
			}
		}
	})
	result := decode[client.AuditResult](e.consult(append(args, "-o", "json")...))
	for _, event := range result.Events {
		if event.Action == "access_granted" && event.Rule != "" {
			found += max(1, event.Count)
		}
	}
	complete := result.Complete != nil && *result.Complete && !result.More
	// A node that refuses a guard's token also discards the report in that renewal.
	refused := slices.ContainsFunc(e.guards, func(g *guard) bool { return g.service == service && !e.holds(g.token, time.Since(since)) })
	if !complete && !result.More && !refused && len(e.losses) == 0 && len(e.healthy()) == len(e.nodes) && !e.logsLost && since.After(e.began.Add(settling)) {
		e.fail("truthful: nothing was lost, but the audit log calls itself incomplete from %s to %s: %+v", since.Sub(e.began), until.Sub(e.began), result.Nodes)
	}
	if e.count(map[bool]spec.Verdict{true: spec.MustPass, false: spec.Either}[complete]); complete && found < made {
		e.fail("truthful: the audit log calls itself complete from %s to %s, but has %d of %d calls of %s", since.Sub(e.began), until.Sub(e.began), found, made, service)
	}
}
