package security

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"jeton/fsm"
	"jeton/internal/freshness"
	"jeton/security/token"
)

// Each wrong credential needs a round, and anybody can send them. In a flood, rounds would follow
// each other without a pause, and each would release a burst of refusals that delays valid
// requests. So during a flood, wrong credentials share fewer rounds, and both they and their
// refusals are spread out. No delay grows with the flood.
const (
	floodRate   = 100                  // refusals per second; more are a flood
	floodGather = 5 * time.Millisecond // how long a round waits for more requests
	floodSpread = 5 * time.Millisecond // the longest delay of a guess, and again of its refusal
)

// flood counts refused credentials.
type flood struct {
	rounds singleflight.Group // the round that has not begun yet

	mu       sync.Mutex
	since    time.Time // when the count began
	refusals int
	until    time.Time // when the flood ends, unless it continues
}

func (f *flood) countRefusal() {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	if now.Sub(f.since) >= time.Second {
		f.since, f.refusals = now, 0
	}
	if f.refusals++; f.refusals > floodRate {
		f.until = now.Add(time.Second)
	}
}

func (f *flood) active() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return time.Now().Before(f.until)
}

// Throttle pauses during a flood if the Authorization header has a token that this node does not
// know. A server calls it before any other work for a request, so that valid requests
// overtake a burst of guesses. It decides nothing: the token may be new.
//
// The pause reveals whether a token is valid, even if the request is never authenticated. So there
// is none if the audit log must record each use of a valid token.
func (s *Service) Throttle(authorization string) {
	if s.replica.flood.active() && !s.audit.recordsSuccess() && s.unknownToken(authorization) {
		time.Sleep(rand.N(floodSpread))
	}
}

// unknownToken is false for passwords, which have their own queues.
func (s *Service) unknownToken(authorization string) bool {
	v, state := inHeader(authorization, true).value, s.state.Current()
	var c credential
	switch s.directory.kindOf(state, v).name {
	case token.KindService:
		if _, inFile := s.directory.fileToken(v.bearer.Account(), v.bearer.Name); inFile {
			return false // its hash is too slow to compare here
		}
		c = serviceTokenOf(v.bearer)
	case token.KindAccess:
		c = &accessTokenCredential{OAuth: v.oauth, secret: token.SecretFrom(v.text.Reveal()), accepts: isNoSession}
	default:
		return false
	}
	_, err := c.identify(s.directory, state)
	return errors.Is(err, errInvalid)
}

// authenticate is decide for a credential that a client presents.
func (r *replica) authenticate(ctx context.Context, look func(*fsm.State) (bool, error)) error {
	err := decideFrom(ctx, floodSource{r}, look)
	if errors.Is(err, errMiss) {
		r.flood.countRefusal()
		if r.flood.active() {
			time.Sleep(rand.N(floodSpread))
		}
	}
	return err
}

// floodSource is a replica that makes fewer rounds during a flood.
type floodSource struct{ *replica }

// CatchUp implements freshness.Source.
func (s floodSource) CatchUp(ctx context.Context) (view, error) {
	// Without a lease, valid credentials need a round too, and must not wait.
	if !s.flood.active() || !s.accepts(func(*fsm.State) (bool, error) { return true, nil }) {
		return s.replica.CatchUp(ctx)
	}
	select {
	case round := <-s.flood.rounds.DoChan("", s.gather):
		if round.Err == nil {
			reportOf(ctx).readBy(string(freshness.ByRound))
		}
		return round.Val.(view), round.Err
	case <-ctx.Done():
		return view{}, ErrNoLeader
	}
}

// gather waits for more requests, and then makes one round for all of them.
func (s floodSource) gather() (any, error) {
	time.Sleep(floodGather)
	s.flood.rounds.Forget("") // a round proves nothing for a request that arrives after its start
	return s.replica.CatchUp(context.Background())
}
