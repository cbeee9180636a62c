package cluster

import (
	"context"
	"encoding/json"
	"sync"
	"sync/atomic"
	"time"

	"jeton/client/sleep"
	"jeton/cluster/peer"
)

// barriers makes the revocations of this leader wait for the members. A revocation may be
// acknowledged only once no member can answer from a state without it.
type barriers struct {
	c       *Cluster
	holders sync.Map // id of a member → *rounds[uint64], what it holds

	ended, timeouts, duration atomic.Uint64 // see Stats; duration in nanoseconds
}

// wait returns once no member can answer from a state without the entry at index. Each
// member has either said, to a question asked after the entry was applied here, that it
// holds the entry, or its lease has expired. before is the term in which the entry was
// proposed. If ctx ends first, wait returns ErrOutcomeUnknown.
func (b *barriers) wait(ctx context.Context, before *leaderTerm, index uint64) (peer.Confirmation, error) {
	began := b.c.cfg.Clock().Boot
	defer func() {
		b.ended.Add(1)
		b.duration.Add(uint64(max(0, b.c.cfg.Clock().Boot-began)))
	}()
	b.c.cfg.Pause(PauseApplyBarrier)
	held := b.held(before)
	endings := make(chan ending, len(held))
	for id, until := range held {
		go func() { endings <- b.awaitMember(ctx, id, index, until) }()
	}
	result := peer.Confirmation{Members: len(held)}
	var err error
	for range held {
		switch <-endings {
		case confirmed:
			result.Confirmed++
		case unconfirmed:
			err = peer.ErrOutcomeUnknown
		}
	}
	if err != nil {
		b.timeouts.Add(1)
	}
	return result, err
}

// held returns until when each member may hold a lease, by this node's clock. It is
// called after the entry was applied: a lease that is granted later comes with an index
// that covers the entry. If this node no longer leads in that term, another leader may
// have granted leases up to now.
func (b *barriers) held(before *leaderTerm) map[string]time.Duration {
	f := b.c.cfg.Registry.Freshness()
	held := map[string]time.Duration{}
	before.mu.Lock()
	for _, s := range b.c.configuration() {
		held[string(s.ID)] = b.heldUntil(before, before.grants[string(s.ID)], f)
	}
	before.mu.Unlock()
	if now, ok := b.c.leading(); !ok || now != before {
		latest := b.c.cfg.Clock().Boot + f.outstanding() + b.c.timing.margin(f.outstanding())
		for id := range held {
			held[id] = latest
		}
	}
	return held
}

// heldUntil returns when a member's lease has certainly expired. Earlier leaders granted
// theirs before this one was ready.
func (b *barriers) heldUntil(r *leaderTerm, g grant, f Freshness) time.Duration {
	until := max(g.lease, r.since+f.outstanding()+b.c.timing.margin(f.outstanding()))
	if f.Stale == 0 {
		until = max(until, g.stale)
	}
	return until
}

// ending is how the wait for a member ended.
type ending int

const (
	confirmed   ending = iota // it holds the entry
	expired                   // its lease has expired
	unconfirmed               // neither, and the caller waits no longer
)

// awaitMember asks the member repeatedly until it holds the entry or its lease has
// expired. It does not ask a member whose lease has expired.
func (b *barriers) awaitMember(ctx context.Context, id string, index uint64, until time.Duration) ending {
	if id == b.c.cfg.Self.ID {
		b.c.leases.dropIfRetired()
		if b.c.cfg.Guards.Recall(ctx) < index {
			return unconfirmed
		}
		return confirmed
	}
	for wait := retryMin; ; wait = min(2*wait, retryMax) {
		left := until - b.c.cfg.Clock().Boot
		switch {
		case left < 0:
			return expired
		case ctx.Err() != nil:
			return unconfirmed
		}
		asking, cancel := context.WithTimeout(ctx, left+time.Millisecond)
		holds, err := b.holder(id).join(asking)
		if err == nil && holds >= index {
			cancel()
			return confirmed
		}
		if err == nil {
			wait = retryMin // the member responds, and waits by itself
		}
		sleep.For(asking, wait)
		cancel()
	}
}

// holder returns the rounds that ask a member what it holds: at most one question is
// under way, however many revocations wait.
func (b *barriers) holder(id string) *rounds[uint64] {
	if r, ok := b.holders.Load(id); ok {
		return r.(*rounds[uint64])
	}
	r, _ := b.holders.LoadOrStore(id, &rounds[uint64]{
		run: func(ctx context.Context) (uint64, error) { return b.askHolds(ctx, id) },
		ctx: b.c.ctx,
	})
	return r.(*rounds[uint64])
}

// holdsLimit is how long a member waits before it says what it holds.
const holdsLimit = 200 * time.Millisecond

// slowHoldsLimit is for a member with a slow disk. Under steady writes, that member never holds everything, so each
// request takes the whole limit. A revocation can wait for two such requests after the member has applied it.
const slowHoldsLimit = 25 * time.Millisecond

// askHolds asks a member to wait briefly until it holds everything that is applied here,
// which covers what all waiting revocations need.
func (b *barriers) askHolds(ctx context.Context, id string) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	body, err := json.Marshal(b.c.applied(b.c.index()))
	if err != nil {
		return 0, err
	}
	var a logPosition
	err = b.c.wire.call(ctx, id, rpcHolds, body, &a)
	return a.Index, err
}

// holds answers askHolds. A member that learns here that it was retired drops its lease
// before it answers: no leader will wait for it again. It holds only what its guards hold too.
func (b *barriers) holds(ctx context.Context, leader string, body []byte) (any, error) {
	q, err := peer.Decode[logPosition](body)
	if err != nil {
		return nil, err
	}
	b.c.shim.LearnCommit(leader, q.Index, q.Term)
	// Under steady writes, a member that lags holds what the revocations need long before
	// it holds everything. So it soon answers with what it has.
	limit := holdsLimit
	if b.c.disk.speed().Slow() {
		limit = slowHoldsLimit
	}
	waiting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_ = b.c.cfg.Machine.Wait(waiting, q.Index)
	index, epoch := b.c.cfg.Machine.Position() // first, so that dropIfRetired sees a retirement up to it
	b.c.leases.dropIfRetired()
	index = min(index, b.c.cfg.Guards.Recall(waiting))
	if _, now := b.c.cfg.Machine.Position(); now != epoch {
		index = 0 // an older state may have hidden the retirement, and the guards' leases have no epoch
	}
	return logPosition{Index: index}, nil
}
