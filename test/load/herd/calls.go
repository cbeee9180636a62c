package main

import (
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"jeton/client"
)

const (
	// victimShare is the number of calls among which one has a victim's token. A guard asks a node about every
	// call with a revoked token, so such calls must be rare.
	victimShare = 100
	// maxBacklog bounds the memory of a herd that cannot keep up, in seconds of calls. Further calls fail at once.
	maxBacklog = 10
	// batchSize is how many sockets Go's scheduler finds ready in one poll, at most.
	batchSize = 128
)

// counts is the response at /calls. The command load has the same type.
type counts struct {
	Leases, Waiting int
	// These are totals. Denying a victim is no failure.
	Failed, WithRevoked int
	// LastPassed has, for each victim, the Unix nanoseconds at which its latest admitted call began.
	LastPassed []int64
}

// traffic calls the handlers at a fixed rate, whether or not earlier calls have returned.
type traffic struct {
	handlers []http.Handler
	rate     int // calls a second, in all
	// Calls share these requests, because building a request costs more than a guard's decision.
	callers, victims []*http.Request
	started          sync.Once

	mu     sync.Mutex
	counts counts
	behind int // calls that are due, and have not been started
	next   int // the victim that is revoked next, or -1 before the first report
}

func newTraffic(rate int, callers, victims string) *traffic {
	t := &traffic{rate: rate, callers: requestsWith(callers), victims: requestsWith(victims), next: -1}
	t.counts.LastPassed = make([]int64, len(t.victims))
	return t
}

func requestsWith(authorizations string) (requests []*http.Request) {
	for authorization := range strings.SplitSeq(authorizations, ",") {
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.Header.Set("Authorization", authorization)
		requests = append(requests, r)
	}
	return requests
}

// fillCaches makes one call at a time, so that it causes no overload itself.
func (t *traffic) fillCaches(guards []*client.Guard) {
	for _, g := range guards {
		for !g.Status().Lease {
			time.Sleep(10 * time.Millisecond)
		}
		for _, r := range t.callers {
			g.ServeHTTP(httptest.NewRecorder(), r)
		}
	}
}

// run follows the clock, so a late herd catches up and does not lower the rate. It lets each batch of calls begin
// before it starts the next one, as a server that reads them from its sockets does. Otherwise a hiccup of the herd
// would become thousands of new stacks, whose page faults cost more than the calls.
func (t *traffic) run() {
	for began, sent := time.Now(), 0; ; runtime.Gosched() {
		behind := int(time.Since(began).Seconds()*float64(t.rate)) - sent
		t.mu.Lock()
		t.behind = behind
		for range min(behind, batchSize) {
			victim := -1
			if sent++; rand.N(victimShare) == 0 {
				victim = rand.N(t.next + 1)
			}
			t.startCall(t.handlers[rand.N(len(t.handlers))], victim)
		}
		t.mu.Unlock()
		if behind <= batchSize {
			time.Sleep(time.Millisecond)
		}
	}
}

// startCall uses a victim's token, or a random caller's token if victim is -1. t.mu must be held.
func (t *traffic) startCall(h http.Handler, victim int) {
	if t.counts.Waiting+t.behind >= maxBacklog*t.rate {
		t.counts.Failed++
		return
	}
	t.counts.Waiting++
	r := t.callers[rand.N(len(t.callers))]
	if victim >= 0 {
		if r = t.victims[victim]; victim < t.next {
			t.counts.WithRevoked++
		}
	}
	go func() {
		w, began := httptest.NewRecorder(), time.Now()
		h.ServeHTTP(w, r)
		t.mu.Lock()
		defer t.mu.Unlock()
		t.counts.Waiting--
		switch {
		case victim >= 0 && w.Code == http.StatusOK:
			t.counts.LastPassed[victim] = max(t.counts.LastPassed[victim], began.UnixNano())
		case victim >= 0 && (w.Code == http.StatusUnauthorized || w.Code == http.StatusForbidden):
		case w.Code != http.StatusOK:
			t.counts.Failed++
		}
	}()
}

// report responds with the counts. The parameter revoked says how many victims have been revoked. When that number
// grows, each handler is called with the revoked token, and with the next victim so that a guard caches it.
func (t *traffic) report(w http.ResponseWriter, r *http.Request, guards []*client.Guard) {
	revoked, _ := strconv.Atoi(r.FormValue("revoked"))
	leases := 0
	for _, g := range guards {
		if g.Status().Lease {
			leases++
		}
	}
	t.mu.Lock()
	if t.rate > 0 && revoked > t.next && revoked < len(t.victims) {
		t.next = revoked
		for _, h := range t.handlers {
			t.startCall(h, revoked-1)
			t.startCall(h, revoked)
		}
		// The calls wait for the first report, because they can use up the files that its connection needs.
		t.started.Do(func() { go t.run() })
	}
	reported := t.counts
	reported.Leases, reported.Waiting = leases, reported.Waiting+t.behind
	body, _ := json.Marshal(reported)
	t.mu.Unlock()
	_, _ = w.Write(body)
}
