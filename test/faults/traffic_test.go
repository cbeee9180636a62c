//go:build linux

package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"jeton/internal/testing/history"
)

// traffic is a set of clients that use all nodes, and the responses they got.
type traffic struct {
	c        *cluster
	recorder *history.Recorder
	began    time.Time
	ctx      context.Context // ends when the clients must stop
	cancel   context.CancelFunc
	clients  sync.WaitGroup
	keys     atomic.Int64
	recent   recent
	refresh  refreshes
	eras     eras

	mu      sync.Mutex
	strange map[string]int // answers that no node should give
	reads   map[string]int // how accepted credentials were looked up
	served  map[string][]time.Duration
}

// newTraffic returns traffic without clients.
func newTraffic(c *cluster) *traffic {
	t := &traffic{c: c, began: time.Now(), strange: map[string]int{}, reads: map[string]int{}, served: map[string][]time.Duration{}}
	t.recorder = history.NewRecorder(t.now)
	t.ctx, t.cancel = context.WithCancel(context.Background())
	return t
}

// startTraffic starts the clients; t.stop stops them.
func startTraffic(c *cluster) *traffic {
	t := newTraffic(c)
	for i := range 16 {
		t.run(fmt.Sprintf("maker%d", i), t.tokenLife)
	}
	for i := range 2 {
		t.run(fmt.Sprintf("lister%d", i), t.listing)
		t.run(fmt.Sprintf("user%d", i), t.userLife)
		t.run(fmt.Sprintf("role%d", i), t.roleLife)
		t.run(fmt.Sprintf("oauth%d", i), t.grantLife)
	}
	for _, p := range c.members() {
		t.probe(p)
	}
	return t
}

// startCalmTraffic starts only a few clients, which leave the CPU to the nodes.
func startCalmTraffic(c *cluster) *traffic {
	t := newTraffic(c)
	for i := range 2 {
		t.run(fmt.Sprintf("maker%d", i), t.tokenLife)
		t.run(fmt.Sprintf("lister%d", i), t.listing)
	}
	t.run("oauth", t.grantLife)
	return t
}

func (t *traffic) now() time.Duration { return time.Since(t.began) }

// run repeats a client's life until the traffic stops.
func (t *traffic) run(name string, life func(client string, n int)) {
	t.clients.Go(func() {
		for n := 0; t.ctx.Err() == nil; n++ {
			life(name, n)
		}
	})
}

// stop stops the clients and waits for their last requests.
func (t *traffic) stop() {
	t.cancel()
	t.clients.Wait()
}

// rest is a client's pause between two requests.
func (t *traffic) rest(atMost time.Duration) { pause(t.ctx, rand.N(atMost)) }

// any returns any member.
func (t *traffic) any() *process {
	members := t.c.members()
	return members[rand.IntN(len(members))]
}

// key returns a name that stands for a secret in the history.
func (t *traffic) key() string { return fmt.Sprintf("k%d", t.keys.Add(1)) }

// ask sends a request and records it with its outcome. It waits for the response even if the
// traffic must stop.
func (t *traffic) ask(op history.Op, r request, complete func(c *history.Call, a answer)) (history.Outcome, answer) {
	op.Node = r.node.name
	c := t.recorder.Begin(op)
	a := r.send(context.Background())
	outcome := t.outcomeOf(r, a)
	if complete != nil && outcome == history.OK {
		complete(c, a)
	}
	c.Pending = t.pendingIn(a)
	c.Finish(outcome)
	return outcome, a
}

// pendingIn returns the warning of a response, with its times on the history's clock.
func (t *traffic) pendingIn(a answer) map[string]time.Duration {
	if a.pending == "" {
		return nil
	}
	pending := map[string]time.Duration{}
	for entry := range strings.SplitSeq(a.pending, ",") {
		service, until, _ := strings.Cut(strings.TrimSpace(entry), ";until=")
		millis, err := strconv.ParseInt(until, 10, 64)
		if err != nil {
			t.note("X-Jeton-Pending: " + a.pending)
		}
		pending[service] = time.UnixMilli(millis).Sub(t.began)
	}
	return pending
}

// outcomeOf returns the outcome of an answer. It notes one that no node should give.
func (t *traffic) outcomeOf(r request, a answer) history.Outcome {
	outcome, known := a.outcome()
	if !known {
		t.note(fmt.Sprintf("%s %s: %d %.200s", r.method, r.path, a.status, a.body))
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if outcome == history.OK && a.read != "" {
		t.reads[a.read]++
	}
	return outcome
}

// change is ask as elastic, who may do everything and whose password nobody changes: a refusal
// is always wrong.
func (t *traffic) change(op history.Op, r request, complete func(c *history.Call, a answer)) (history.Outcome, answer) {
	outcome, a := t.ask(op, r, complete)
	if outcome == history.Refused {
		t.refusedElastic(r, a)
	}
	return outcome, a
}

func (t *traffic) refusedElastic(r request, a answer) {
	t.note(fmt.Sprintf("elastic was refused at %s: %s %s: %d %.200s", r.node.name, r.method, r.path, a.status, a.body))
}

func (t *traffic) note(text string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.strange[text]++
}

// credential is what a client authenticates with.
type credential struct {
	history.Op     // what it belongs to; kind and times are unused
	bearer         string
	user, password string
	action         string // the path to request, if not just _authenticate
}

// authenticate checks whether a node accepts the credential.
func (t *traffic) authenticate(client string, at *process, c credential) history.Outcome {
	path := "/_security/_authenticate"
	if c.action != "" {
		path = c.action
	}
	op := history.Op{Kind: history.Authenticate, Key: c.Key, Name: c.Name, Scope: c.Scope, Client: client}
	outcome, _ := t.ask(op, request{node: at, path: path, bearer: c.bearer, user: c.user, password: c.password}, nil)
	if outcome == history.OK {
		t.mu.Lock()
		t.served[at.name] = append(t.served[at.name], t.now())
		t.mu.Unlock()
	}
	return outcome
}

// everywhere presents a credential to all nodes at once, without waiting for the responses.
func (t *traffic) everywhere(client string, c credential) {
	for _, p := range t.c.members() {
		t.clients.Go(func() { t.authenticate(client, p, c) })
	}
}

// probe keeps presenting credentials to one node that other clients create and delete.
func (t *traffic) probe(at *process) {
	for i := range 4 {
		t.run(fmt.Sprintf("probe%d-%s", i, at.name), func(client string, _ int) {
			if c, ok := t.recent.any(); ok {
				t.authenticate(client, at, c)
			}
			t.rest(20 * time.Millisecond)
		})
	}
}

// recent are the credentials that were created last, valid or not.
type recent struct {
	mu   sync.Mutex
	last []credential
	next int
}

const recentSize = 64

func (r *recent) add(c credential) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.last) < recentSize {
		r.last = append(r.last, c)
		return
	}
	r.last[r.next%recentSize] = c
	r.next++
}

func (r *recent) any() (credential, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.last) == 0 {
		return credential{}, false
	}
	return r.last[rand.IntN(len(r.last))], true
}

// all returns the credentials that any chooses from.
func (r *recent) all() []credential {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]credential(nil), r.last...)
}
