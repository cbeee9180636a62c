package replica

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"jeton/cluster/peer"
	"jeton/fsm"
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

// Authenticate is decide for a credential that a client presents.
func (r *Replica) Authenticate(ctx context.Context, look func(*fsm.State) (bool, error)) error {
	err := r.decideFrom(ctx, floodSource{r}, look)
	if errors.Is(err, peer.ErrMiss) {
		r.flood.countRefusal()
		if r.flood.active() {
			Pause()
		}
	}
	return err
}

// Flooded reports whether wrong credentials arrive in a flood.
func (r *Replica) Flooded() bool { return r.flood.active() }

// Pause delays a guess, or its refusal, during a flood.
func Pause() { time.Sleep(rand.N(floodSpread)) }

// floodSource is a replica that makes fewer rounds during a flood.
type floodSource struct{ *Replica }

// CatchUp implements peer.ReadSource.
func (s floodSource) CatchUp(ctx context.Context) (view, error) {
	// Without a lease, valid credentials need a round too, and must not wait.
	if !s.flood.active() || !s.Accepts(func(*fsm.State) (bool, error) { return true, nil }) {
		return s.Replica.CatchUp(ctx)
	}
	select {
	case round := <-s.flood.rounds.DoChan("", s.gather):
		if round.Err == nil {
			s.report(ctx, peer.ReadByRound)
		}
		return round.Val.(view), round.Err
	case <-ctx.Done():
		return view{}, peer.ErrNoLeader
	}
}

// gather waits for more requests, and then makes one round for all of them.
func (s floodSource) gather() (any, error) {
	time.Sleep(floodGather)
	s.flood.rounds.Forget("") // a round proves nothing for a request that arrives after its start
	return s.Replica.CatchUp(context.Background())
}
