// Package calls counts the calls of services on one node, replicates the counts in batches, and
// reads them. Its callers decide who may see what.
package calls

import (
	"cmp"
	"context"
	"crypto/rand"
	"hash/maphash"
	"slices"
	"strings"
	"sync"
	"time"

	"jeton/fsm"
)

// maxBatch limits the counts in one log entry. That many fit even with the longest names.
const maxBatch = 1000

// Counter has the calls that this node has not replicated yet.
type Counter struct {
	seed   maphash.Seed
	shards [64]shard

	turn   chan struct{} // held by Flush; guards the fields below
	last   fsm.CallBatch
	unsent []*fsm.RecordCalls
}

// shard has all pending calls of some callers.
type shard struct {
	mu      sync.Mutex
	counts  map[kind]*tally
	details map[caller]int // how many of the kinds have details
}

// kind says which calls are counted together.
type kind struct {
	service *fsm.Record
	day     int64
	fsm.CallKey
}

// caller is one account at one service, or all unknown callers of the service.
type caller struct{ service, account string }

type tally struct{ count, last int64 }

// NewCounter returns a counter without calls.
func NewCounter() *Counter {
	return &Counter{seed: maphash.MakeSeed(), turn: make(chan struct{}, 1), last: fsm.CallBatch{Run: rand.Text()}}
}

// Count counts a call. It allocates only for the first call of its kind since the last Flush.
func (c *Counter) Count(service *fsm.Record, key fsm.CallKey, now time.Time) {
	c.CountMany(service, key, 1, now)
}

// CountMany counts several calls of one kind.
func (c *Counter) CountMany(service *fsm.Record, key fsm.CallKey, count int64, now time.Time) {
	at := now.UnixMilli()
	s := &c.shards[(maphash.String(c.seed, service.Name)+maphash.String(c.seed, key.Account))%uint64(len(c.shards))]
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.tallyOf(kind{service, at / fsm.DayMillis, key})
	t.count, t.last = t.count+count, max(t.last, at)
}

// tallyOf finds or adds a tally. It keeps no more details about a caller than the state would.
func (s *shard) tallyOf(k kind) *tally {
	if t := s.counts[k]; t != nil {
		return t
	}
	if s.counts == nil {
		s.counts, s.details = map[kind]*tally{}, map[caller]int{}
	}
	if who := (caller{k.service.Name, k.Account}); k.Detailed() {
		if s.details[who] >= k.MaxDetails() {
			return s.tallyOf(kind{k.service, k.day, fsm.CallKey{Account: k.Account}})
		}
		s.details[who]++
		// These are parts of a request, which they would keep in memory.
		k.Method, k.Path, k.Address = strings.Clone(k.Method), strings.Clone(k.Path), strings.Clone(k.Address)
	}
	t := new(tally)
	s.counts[k] = t
	return t
}

// Propose commits a command.
type Propose func(context.Context, fsm.Command) (fsm.Code, error)

// Prune removes the rows that are too old to be reported.
func Prune(ctx context.Context, state *fsm.State, now time.Time, propose Propose) (err error) {
	if before := oldest(now); state.HasCallsBefore(before) {
		_, err = propose(ctx, &fsm.PruneCalls{Before: before})
	}
	return err
}

// Flush commits the pending calls: those of the service or account with this name, or all if the name is
// empty. After an error, the next Flush repeats the same batch.
func (c *Counter) Flush(ctx context.Context, node, name string, propose Propose) error {
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	// While nothing can be committed, new calls stay in the shards, where they take no further memory.
	if err := c.send(ctx, propose); err != nil {
		return err
	}
	for some := range slices.Chunk(c.take(name), maxBatch) {
		c.last.Node, c.last.Number = node, c.last.Number+1
		c.unsent = append(c.unsent, &fsm.RecordCalls{Batch: c.last, Services: byService(some)})
	}
	return c.send(ctx, propose)
}

func (c *Counter) send(ctx context.Context, propose Propose) error {
	for len(c.unsent) > 0 {
		if _, err := propose(ctx, c.unsent[0]); err != nil {
			return err
		}
		c.unsent = slices.Delete(c.unsent, 0, 1)
	}
	return nil
}

type pending struct {
	kind
	*tally
}

// take removes pending calls, and returns them in the order of their services.
func (c *Counter) take(name string) (taken []pending) {
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		for k, t := range s.counts {
			if name == "" || name == k.service.Name || name == k.Account {
				taken = append(taken, pending{k, t})
				delete(s.counts, k)
				delete(s.details, caller{k.service.Name, k.Account})
			}
		}
		if len(s.counts) == 0 {
			s.counts, s.details = nil, nil // a map never shrinks
		}
		s.mu.Unlock()
	}
	slices.SortFunc(taken, func(a, b pending) int { return cmp.Compare(a.service.Name, b.service.Name) })
	return taken
}

func byService(counts []pending) (services []fsm.ServiceCalls) {
	for i, p := range counts {
		if i == 0 || p.service != counts[i-1].service {
			services = append(services, fsm.ServiceCalls{Service: p.service.Name, Created: p.service.Created})
		}
		last := &services[len(services)-1]
		last.Calls = append(last.Calls, fsm.CallCount{CallKey: p.CallKey, Last: p.last, Days: []int64{p.count}})
	}
	return services
}
