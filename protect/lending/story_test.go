package lending

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/overload"
)

// The simulation of package cluster checks that no guard admits a revoked credential. These tests check
// what it does not judge: who waits for whom, suspensions, limits and memory.

const length = 2 * time.Second // the default

// state has the names that were revoked.
type state struct{ revoked []string }

func (s *state) Index() uint64 { return uint64(len(s.revoked)) + 1 }
func (*state) Epoch() uint64   { return 0 }

// valid is the fact that a name was not revoked.
type valid string

func (v valid) Outline() Outline {
	if strings.Contains(string(v), "/") { // a service
		return Outline{RestsOn: []string{string(v)}}
	}
	return Outline{Key: string(v), RestsOn: []string{string(v)}, Caller: "shop"}
}

func (v valid) Holds(s *state) bool      { return !slices.Contains(s.revoked, string(v)) }
func (valid) Used(int, int64, Addresses) {}

// story is a lender whose node has a lease, and is not late, unless a test says so.
type story struct {
	*Lender[*state]
	t     *testing.T
	state atomic.Pointer[state]
	marks []bool // what the node has written to its disk

	leaderless atomic.Bool
	lateness   atomic.Pointer[overload.Lateness]
}

func tell(t *testing.T, test func(*story)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &story{t: t}
		s.state.Store(new(state))
		s.lateness.Store(new(overload.Lateness))
		s.start()
		test(s)
	})
}

// start replaces the lender, as a restart of the node does.
func (s *story) start() {
	boot := time.Now().Add(-time.Hour)
	s.Lender = New(Config[*state]{
		Node: Node{
			Clock: func() time.Duration { return time.Since(boot) },
			Lease: func() (time.Duration, uint64) {
				if s.leaderless.Load() {
					return 0, 0
				}
				return 5 * time.Second, 0
			},
			Lateness: func() overload.Lateness { return *s.lateness.Load() },
			HasLent:  len(s.marks) > 0 && s.marks[len(s.marks)-1],
			Record:   func(lent bool) error { s.marks = append(s.marks, lent); return nil },
		},
		State:   s.state.Load,
		Changes: func(before, after *state) ([]string, bool) { return after.revoked[len(before.revoked):], false },
	})
}

// revoke applies a revocation. The channel gets the time for which the node then waits for its guards.
func (s *story) revoke(name string) <-chan time.Duration {
	s.state.Store(&state{append(slices.Clone(s.state.Load().revoked), name)})
	began, waited := time.Now(), make(chan time.Duration, 1)
	go func() {
		s.Recall(context.Background())
		waited <- time.Since(began)
	}()
	synctest.Wait()
	return waited
}

// retainsNothing fails unless the lender has forgotten all sessions.
func (s *story) retainsNothing() {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.sessions)+len(s.restingOn)+len(s.unconfirmed)+len(s.budgets) > 0 || s.bytes != 0 || s.swept != nil {
		s.t.Errorf("the lender retains %d sessions, %d bytes, %d recalls, the names %v, the budgets %v and the state %v",
			len(s.sessions), s.bytes, len(s.unconfirmed), slices.Collect(maps.Keys(s.restingOn)), slices.Collect(maps.Keys(s.budgets)), s.swept)
	}
}

// guard plays a guard's side of a session. Its terms hold until the name of its service is revoked.
type guard struct {
	*story
	service, session string
	seen             uint64 // the latest sequence number
}

func (s *story) open(service, name string) (session string, err error) {
	return s.Open(Guard{Service: service, Name: name, Budget: path.Dir(service)}, valid(service))
}

// guard opens a session, and asks for a lease.
func (s *story) guard(service string) *guard {
	s.t.Helper()
	session, err := s.open(service, "")
	if err != nil {
		s.t.Fatal(err)
	}
	g := &guard{story: s, service: service, session: session}
	g.renew()
	return g
}

// renew confirms the previous response, and returns the next one.
func (g *guard) renew() Response { return g.send(Request{}) }

func (g *guard) send(r Request) Response {
	r.Session, r.Confirmed = g.session, g.seen
	response := g.Renew(context.Background(), g.service, r)
	g.seen = response.Sequence
	return response
}

// borrow returns the id of a loan, or 0.
func (g *guard) borrow(name string) uint64 { return g.borrowFact(valid(name)) }

func (g *guard) borrowFact(f Fact[*state]) uint64 {
	return g.Lend(g.session, valid(g.service), f, f.Holds).ID
}

func (g *guard) mustBorrow(name string) uint64 {
	g.t.Helper()
	id := g.borrow(name)
	if id == 0 {
		g.t.Fatalf("a guard of %s gets no loan", g.service)
	}
	return id
}
