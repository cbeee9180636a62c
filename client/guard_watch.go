package client

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	// watchEvery is how often the open requests are looked at, and how long a node's confirmation lasts
	// without a loan.
	watchEvery = 250 * time.Millisecond
	// defaultGrace is the default of auth.lease, for a Guard that has not learned the setting.
	defaultGrace = 5 * time.Second
	// maxRecheckBytes bounds the strings in one recheck message. JSON may make them six times as long.
	maxRecheckBytes = 96 << 10
)

// openRequest is a request that a Guard has passed on. Guard.mu guards decision, confirmed and fallbackLoan.
type openRequest struct {
	method, path string
	override     string // the method that the service may run instead
	preflight    bool
	single       bool // it has exactly one credential, whose hash is key
	// rerouted is set if the request has one of pathHeaders. They reach the service only with anyPath,
	// which says that the path has not decided.
	rerouted, anyPath bool
	// tokenHeader is the service's token_header, or "".
	tokenHeader string
	key         credentialKey
	basis       string
	identity    identityValues // for the handler
	writer      abortableWriter

	decision     *cachedDecision
	confirmed    time.Duration   // when a node last vouched for it
	fallbackLoan *cachedDecision // its latest loan in the Guard's fallback, if any
}

func (o *openRequest) recheckItem() recheckItem {
	return recheckItem{Basis: o.basis, Method: o.method, Target: o.path, Override: o.override, Preflight: o.preflight}
}

// abortAll ends requests that are no longer registered.
func abortAll(requests []*openRequest, why *ruling) {
	for _, o := range requests {
		go o.writer.abort(why)
	}
}

// watch asks any node about the open requests that no loan covers, and aborts those that may not continue.
func (g *Guard) watch(ctx context.Context) {
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-g.wake:
		case <-ctx.Done():
			return
		}
		var r reviewResult
		g.mu.Lock()
		if len(g.state.open) > 0 { // an idle Guard saves the system call that reads the clock
			r = g.state.review(g.now())
		}
		g.mu.Unlock()
		abortAll(r.expired, accessUnconfirmed)
		if len(r.due) == 0 {
			continue
		}
		asking, cancel := context.WithTimeout(context.WithValue(ctx, readKey{}, watchEvery), r.timeout)
		var rechecks sync.WaitGroup
		for _, items := range inMessages(r.due) {
			rechecks.Add(1)
			go func() {
				defer rechecks.Done()
				g.recheck(asking, r.session, items, r.due)
			}()
		}
		rechecks.Wait()
		cancel()
	}
}

// inMessages divides items among as few messages as a node accepts.
func inMessages[T []*openRequest | *cachedDecision](due map[recheckItem]T) (messages [][]recheckItem) {
	room := 0
	for item := range due {
		size := len(`{"basis":"","method":"","target":"","override":"","preflight":true},`) + len(item.Basis) + len(item.Method) + len(item.Target) + len(item.Override)
		if size > room {
			messages, room = append(messages, nil), maxRecheckBytes
		}
		room -= size
		messages[len(messages)-1] = append(messages[len(messages)-1], item)
	}
	return messages
}

// askAbout returns a node's response, and when the node was asked.
func (g *Guard) askAbout(ctx context.Context, s *session, items []recheckItem) (r recheckResponse, asked time.Duration, err error) {
	asked = g.clock()
	err = g.checker.client.call(frequent(ctx, nil), http.MethodPost, g.path+"/_recheck", recheckRequest{s.idOrNone(), items, g.floor.Load()}, &r, repeatable)
	if err == nil && len(r.Requests) != len(items) {
		err = g.checker.noCaller()
	}
	return r, asked, err
}

// recheck reports whether a node has decided about all the items.
func (g *Guard) recheck(ctx context.Context, s *session, items []recheckItem, due map[recheckItem][]*openRequest) bool {
	r, asked, err := g.askAbout(ctx, s, items)
	if err != nil {
		return false // connect reports why
	}
	g.step(func(instant) { abortAll(g.state.rechecked(s, items, due, r, asked), accessRevoked) })
	return len(r.Undecided) == 0
}

// A reviewResult is what a Guard must do about its open requests.
type reviewResult struct {
	expired []*openRequest                 // to abort, because no node has confirmed them for too long
	due     map[recheckItem][]*openRequest // to recheck
	session *session                       // that gets the loans of the recheck, or nil
	timeout time.Duration                  // until the next request expires
}

// review sorts out the open requests that no lease covers.
func (st *guardState) review(now instant) reviewResult {
	s, lease, grace := st.session, st.phase(now) == phaseLeased, defaultGrace
	if st.terms != nil {
		grace = time.Duration(st.terms.Grace) * time.Millisecond
	}
	r := reviewResult{due: map[recheckItem][]*openRequest{}, session: s, timeout: exchangeTimeout}
	for o := range st.open {
		if lease && o.basis == "" && s.terms.passesAnybody(o) {
			o.decision = s.public // the terms alone admit it
		}
		d := o.decision
		if d.session != nil && now.boot < d.ends {
			o.confirmed = max(o.confirmed, d.session.renewed)
		}
		if d.session == s {
			d.used = now.boot // so the loan is not returned as idle
		}
		// A recall, or the end of a session, is a reason to ask at once.
		withdrawn := d.Loan != 0 && d.session == nil || d.session != nil && d.session != s
		age := now.boot - o.confirmed
		switch left := max(grace-age, st.fallbackCover(o, now)); {
		case lease && d.session == s && now.boot < d.ends:
		case left <= 0:
			st.remove(o)
			st.counts.Dropped++
			r.expired = append(r.expired, o)
		case age >= watchEvery || withdrawn:
			item := o.recheckItem()
			r.due[item], r.timeout = append(r.due[item], o), min(r.timeout, left)
		}
	}
	return r
}

// fallbackCover returns how much longer the fallback keeps a request open.
func (st *guardState) fallbackCover(o *openRequest, now instant) time.Duration {
	f := st.fallback
	if f == nil {
		return 0
	}
	if o.decision.session == f {
		o.fallbackLoan = o.decision
	} else if o.basis == "" && f.terms.passesAnybody(o) {
		o.fallbackLoan = f.public
	} else if d := f.byCredential[o.key]; d != nil && d.Basis == o.basis && f.admits(d, o) {
		o.fallbackLoan = d // a node has admitted the request without a loan, or its loan was replaced
	}
	if o.fallbackLoan == nil || o.fallbackLoan.session != f {
		return 0
	}
	return min(f.outageLeft(now), o.fallbackLoan.ends-now.boot)
}

// rechecked applies a node's response about open requests, and returns the requests to abort. s may be nil.
func (st *guardState) rechecked(s *session, items []recheckItem, due map[recheckItem][]*openRequest, r recheckResponse, asked time.Duration) (revoked []*openRequest) {
	for i, message := range r.Requests {
		if _, undecided := slices.BinarySearch(r.Undecided, i); undecided {
			continue
		}
		var d *cachedDecision
		if message != nil {
			if d = (&cachedDecision{allowMessage: *message}); s != nil && s.keep(d, asked) {
				d.expires = asked // it admits no new request, so it is released soon after the open ones
			}
		}
		for _, o := range due[items[i]] {
			if d != nil {
				o.decision, o.confirmed = d, asked
			} else if st.remove(o) {
				st.counts.Revoked++
				revoked = append(revoked, o)
				o.fallbackLoan.forget()
			}
		}
	}
	return revoked
}

// remove unregisters a request, and reports whether it was still open.
func (st *guardState) remove(o *openRequest) bool {
	_, open := st.open[o]
	delete(st.open, o)
	return open
}
