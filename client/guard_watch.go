package client

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"
)

const (
	// watchEvery is how often the open requests are looked at, and how long a node's answer about one lasts
	// without a loan.
	watchEvery = 250 * time.Millisecond
	// defaultGrace is the default of auth.lease, for a Guard that has not learned the setting.
	defaultGrace = 5 * time.Second
	// maxRecheckBytes bounds the text of the items in one message, in bytes. JSON may make it six times
	// as long.
	maxRecheckBytes = 96 << 10
)

// openRequest is a request that a Guard has passed on. Guard.mu guards decision, confirmed and fallbackLoan.
type openRequest struct {
	method, path string
	override     string // the method that the service may run instead
	preflight    bool
	// rerouted is set if the request has one of pathHeaders. They reach the service only with anyPath,
	// which says that the path has not decided.
	rerouted, anyPath bool
	// tokenHeader is the service's token_header, or "".
	tokenHeader  string
	key          credentialKey
	basis        string
	unverifiable bool
	identity     identityValues // for the handler
	writer       abortableWriter

	decision     *cachedDecision
	confirmed    time.Duration   // when a node last vouched for it
	fallbackLoan *cachedDecision // its latest loan in the Guard's fallback, if any
}

func (o *openRequest) recheckItem() recheckItem {
	return recheckItem{Basis: o.basis, Method: o.method, Target: o.path, Override: o.override, Preflight: o.preflight}
}

func (g *Guard) wakeWatch() {
	select {
	case g.wake <- struct{}{}:
	default:
	}
}

func (g *Guard) forget(o *openRequest) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.open, o)
}

// abort ends a request, and reports whether it was still open. The caller holds g.mu.
func (g *Guard) abort(o *openRequest, why *ruling) bool {
	_, open := g.open[o]
	if open {
		delete(g.open, o)
		go o.writer.abort(why)
	}
	return open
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
		due, s, timeout := g.review()
		if len(due) == 0 {
			continue
		}
		asking, cancel := context.WithTimeout(context.WithValue(ctx, readKey{}, watchEvery), timeout)
		var rechecks sync.WaitGroup
		for _, items := range inMessages(due) {
			rechecks.Add(1)
			go func() {
				defer rechecks.Done()
				g.recheck(asking, s, items, due)
			}()
		}
		rechecks.Wait()
		cancel()
	}
}

// review aborts the requests that no node has confirmed for too long. It returns those to ask about, and
// how long that may take until the next one must be aborted.
func (g *Guard) review() (due map[recheckItem][]*openRequest, s *session, timeout time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.open) == 0 { // most of the time, and reading the clock is a system call
		return nil, nil, 0
	}
	now, grace := g.now(), defaultGrace
	if g.terms != nil {
		grace = time.Duration(g.terms.Grace) * time.Millisecond
	}
	due, s, timeout = map[recheckItem][]*openRequest{}, g.session, exchangeTimeout
	lease := s != nil && s.hasLease(now)
	for o := range g.open {
		if lease && o.basis == "" && !o.unverifiable && s.terms.passesAnybody(o) {
			o.decision = s.public // the terms alone admit it
		}
		d := o.decision
		if d.session != nil && now < d.ends {
			o.confirmed = max(o.confirmed, d.session.renewed)
		}
		if d.session == s {
			d.used = now // so the loan is not returned as idle
		}
		// A recall, or the end of a session, is a reason to ask at once.
		withdrawn := d.Loan != 0 && d.session == nil || d.session != nil && d.session != s
		age := now - o.confirmed
		switch left := max(grace-age, g.fallbackCover(o, now)); {
		case lease && d.session == s && now < d.ends:
		case left <= 0:
			g.abort(o, accessUnconfirmed)
			g.status.Dropped++
		case !o.unverifiable && (age >= watchEvery || withdrawn):
			item := o.recheckItem()
			due[item], timeout = append(due[item], o), min(timeout, left)
		}
	}
	return due, s, timeout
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

// askAbout returns a node's answers, and when it was asked.
func (g *Guard) askAbout(ctx context.Context, s *session, items []recheckItem) (r recheckResponse, asked time.Duration, err error) {
	asked = g.now()
	err = g.checker.client.call(ctx, http.MethodPost, g.path+"/_recheck", recheckRequest{s.idOrNone(), items, g.floor.Load()}, &r, repeatable)
	if err == nil && len(r.Requests) != len(items) {
		err = g.checker.noCaller()
	}
	return r, asked, err
}

// recheck reports whether a node has decided about all the items.
func (g *Guard) recheck(ctx context.Context, s *session, items []recheckItem, due map[recheckItem][]*openRequest) bool {
	r, asked, err := g.askAbout(ctx, s, items)
	if err != nil {
		return false // borrow reports why
	}
	g.mu.Lock()
	defer g.mu.Unlock()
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
			} else if g.abort(o, accessRevoked) {
				g.status.Revoked++
				o.fallbackLoan.forget()
			}
		}
	}
	return len(r.Undecided) == 0
}
