//go:build linux

package faults

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"jeton/internal/testing/history"
)

// attempts is how often an official client sends a request: once, and up to three retries.
const attempts = 4

// steady are clients that know all nodes. Like the official clients, they only retry a 502, 503
// or 504 and requests without a response, at the next node. If a create is retried although it
// succeeded, the conflict counts as a failure.
type steady struct {
	*traffic
	turn atomic.Int64

	mu      sync.Mutex
	failed  map[string]int // final responses that are failures
	retried map[string]int // retries, by cause
	asked   int
	longest map[history.Kind]time.Duration // from the first attempt to the answer
}

func newSteady(c *cluster) *steady {
	return &steady{traffic: newTraffic(c), failed: map[string]int{}, retried: map[string]int{}, longest: map[history.Kind]time.Duration{}}
}

// ask sends a request as an official client does, and records it as one operation.
func (s *steady) ask(op history.Op, r request, complete func(c *history.Call, a answer)) history.Outcome {
	began := s.now()
	call := s.recorder.Begin(op)
	nodes, turn := s.c.all(), int(s.turn.Add(1))
	var a answer
	maybeDone := false // an attempt without a response may have succeeded
	for i := range attempts {
		r.node = nodes[(turn+i)%len(nodes)]
		a = r.send(context.Background())
		cause := a.retry()
		maybeDone = maybeDone || cause == brokenConnection
		if cause == "" || i == attempts-1 {
			break
		}
		s.count(s.retried, cause)
	}
	call.Node = r.node.name
	outcome, _ := a.outcome()
	if maybeDone && outcome == history.CannotKnow {
		outcome = history.Unknown
	}
	if complete != nil && outcome == history.OK {
		complete(call, a)
	}
	call.Finish(outcome)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.asked++
	s.longest[op.Kind] = max(s.longest[op.Kind], s.now()-began)
	return outcome
}

const brokenConnection = "a broken connection"

// retry returns why an official client retries, or "".
func (a answer) retry() string {
	switch {
	case a.err != nil && a.notSent():
		return "no connection"
	case a.err != nil:
		return brokenConnection
	case a.status == http.StatusBadGateway || a.status == http.StatusServiceUnavailable || a.status == http.StatusGatewayTimeout:
		return fmt.Sprint(a.status)
	}
	return ""
}

func (s *steady) count(in map[string]int, what string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	in[what]++
}

// expect counts any other outcome than the wanted one as a failure.
func (s *steady) expect(op history.Op, got, want history.Outcome) bool {
	if got != want {
		s.count(s.failed, failureOf(op, got, want))
	}
	return got == want
}

func failureOf(op history.Op, got, want history.Outcome) string {
	return fmt.Sprintf("%s at %s: %s in place of %s", op.Kind, op.Node, got, want)
}

// life creates a token, uses it at one node after the other, deletes it, and checks that it is
// refused.
func (s *steady) life(client string, n int) {
	name := fmt.Sprintf("%s-%d", client, n)
	made := credential{Op: history.Op{Name: name, Scope: accounts[n%len(accounts)], Client: client}}
	made.Kind = history.Create
	path := tokenPath(made.Scope, name)
	ok := s.expect(made.Op, s.ask(made.Op, request{method: http.MethodPost, path: path}, func(c *history.Call, a answer) {
		c.Key = s.key()
		made.Key, made.bearer = c.Key, s.secretIn(a)
	}), history.OK)
	if !ok {
		return
	}
	s.use(made, history.OK)
	if n%4 == 0 {
		s.recent.add(made) // this one is kept
		return
	}
	gone := made.Op
	gone.Kind, gone.Key = history.Delete, ""
	if s.expect(gone, s.ask(gone, request{method: http.MethodDelete, path: path}, nil), history.OK) {
		s.use(made, history.Refused)
	}
}

func (s *steady) use(made credential, want history.Outcome) {
	op := made.Op
	op.Kind = history.Authenticate
	for range len(s.c.all()) {
		s.expect(op, s.ask(op, request{path: "/_security/_authenticate", bearer: made.bearer}, nil), want)
		s.rest(10 * time.Millisecond)
	}
}

// report fails the test for each request that failed.
func (s *steady) report() {
	s.c.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	for what, n := range s.failed {
		s.c.t.Errorf("failed %d times: %s", n, what)
	}
	s.c.t.Logf("%d requests, %d kinds of failures; retried: %s", s.asked, len(s.failed), listed(s.retried))
	for _, kind := range []history.Kind{history.Authenticate, history.Create, history.Delete} {
		s.c.t.Logf("%s: the longest took %v; the longest without one that was answered: %v", kind, s.longest[kind], longest(s.answered(kind)))
	}
}

// answered returns the times at which requests of the kind were answered.
func (s *steady) answered(kind history.Kind) []time.Duration {
	var moments []time.Duration
	for _, op := range s.recorder.Ops() {
		if op.Kind == kind && (op.Outcome == history.OK || op.Outcome == history.Refused) {
			moments = append(moments, op.End)
		}
	}
	slices.Sort(moments)
	return moments
}

// longest returns the longest time between two consecutive moments.
func longest(moments []time.Duration) time.Duration {
	var most time.Duration
	for i := 1; i < len(moments); i++ {
		most = max(most, moments[i]-moments[i-1])
	}
	return most
}
