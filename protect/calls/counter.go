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

	"jeton/auth/budget"
	"jeton/fsm"
	"jeton/internal/capacity"
	"jeton/model/service"
)

// maxBatch and maxBatchBytes limit the counts in one log entry. A batch above fsm.MaxEntry would be retried
// forever, and block all later batches.
const maxBatch, maxBatchBytes = 1000, fsm.MaxEntry / 2

// Counter has the calls that this node has not replicated yet.
type Counter struct {
	state   func() *fsm.State
	budgets func(*fsm.State) *budget.Table
	memory  *capacity.MemoryWatch
	seed    maphash.Seed
	shards  [64]shard
	meters  meters

	mu      sync.Mutex // guards pending; taken after the lock of a shard
	pending ledger

	turn   chan struct{} // held while a batch is sent; guards the fields below
	last   fsm.CallBatch
	unsent *fsm.RecordCalls
}

// shard has all pending calls of some callers.
type shard struct {
	mu      sync.Mutex
	counts  map[kind]*tally
	details map[caller]int // how many of the kinds have details
	// fingerprints counts the kinds with a fingerprint, by their service and address.
	fingerprints map[[2]string]int
}

// kind says which calls are counted together. It does not refer to the service's record, because it would
// keep each replaced one in memory.
type kind struct {
	service      string
	created, day int64
	fsm.CallKey
}

// caller is one account at one service, or all unknown callers of the service.
type caller struct{ service, account string }

type tally struct {
	count, last int64
	parties     parties // whose room it takes

	// All callers of a service share its meter. The allowed calls of a minute wait here, so that they take no
	// second lock.
	meter           *meter
	waiting, minute int64
}

// NewCounter returns a counter without calls.
func NewCounter(state func() *fsm.State, budgets func(*fsm.State) *budget.Table, watch *capacity.MemoryWatch) *Counter {
	return &Counter{
		state: state, budgets: budgets, memory: watch, seed: maphash.MakeSeed(), pending: ledger{},
		meters: meters{byName: map[string]*meter{}, taken: map[string]int64{}},
		turn:   make(chan struct{}, 1), last: fsm.CallBatch{Run: rand.Text()},
	}
}

// Count counts a call. It allocates only for the first call of its kind since the last Flush.
func (c *Counter) Count(service *fsm.Record, key fsm.CallKey, now time.Time) {
	c.CountMany(service, key, 1, now)
}

// CountMany counts several calls of one kind.
func (c *Counter) CountMany(service *fsm.Record, key fsm.CallKey, count int64, now time.Time) {
	at := now.UnixMilli()
	k := kind{service.Name, service.Created, at / fsm.DayMillis, key}
	t := c.add(k, count, at)
	if t == nil {
		k.CallKey = otherKey(key)
		t = c.add(k, count, at)
	}
	if key.Rule == "" { // the tally's key may have lost the reason
		t.meter.add(key.Reason, count, at/minuteMillis)
	}
	if key.Claimed == "" {
		return
	}
	if account := claimedCaller(c.state(), service.Name, key); account != "" {
		k.CallKey = claimMarker(key.Reason, account)
		c.add(k, 0, at)
	}
}

func (c *Counter) shardOf(k kind) *shard {
	return &c.shards[(maphash.String(c.seed, k.service)+maphash.String(c.seed, k.Account))%uint64(len(c.shards))]
}

// add returns nil if there was no room for the kind. It keeps no more details about a caller than the state would.
func (c *Counter) add(k kind, count, at int64) *tally {
	s := c.shardOf(k)
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.counts[k]
	if t == nil && k.Fingerprint != "" && s.fingerprints[[2]string{k.service, k.Address}] >= fsm.MaxFingerprintsOfAddress {
		k.Fingerprint, k.Claimed = "", ""
		t = s.counts[k]
	}
	if t == nil && k.Detailed() && s.details[caller{k.service, k.Account}] >= k.MaxDetails() {
		k.CallKey = k.WithoutDetails()
		t = s.counts[k]
	}
	if t == nil {
		if t = c.newTally(k, at); t == nil {
			return nil
		}
		s.insert(k, t)
	}
	t.count, t.last = t.count+count, max(t.last, at)
	if k.Rule != "" {
		t.hold(count, at/minuteMillis)
	}
	return t
}

// newTally returns nil if too much is pending for the service's budget.
func (c *Counter) newTally(k kind, at int64) *tally {
	state := c.state()
	p := partiesOf(c.budgets(state), k.service, k.CallKey)
	m := c.meters.of(k.service, k.created, p.owner, meterLimit(state), at/minuteMillis)
	c.mu.Lock()
	defer c.mu.Unlock()
	if k.Account != service.OtherCallers && !c.pending.fits(p, k.size(), maxPendingBytes) {
		return nil
	}
	c.pending.add(p, k.size())
	return &tally{parties: p, meter: m}
}

func (s *shard) insert(k kind, t *tally) {
	if s.counts == nil {
		s.counts, s.details, s.fingerprints = map[kind]*tally{}, map[caller]int{}, map[[2]string]int{}
	}
	if k.Detailed() {
		s.details[caller{k.service, k.Account}]++
		// These are parts of a request, which they would keep in memory.
		k.Method, k.Path, k.Address = strings.Clone(k.Method), strings.Clone(k.Path), strings.Clone(k.Address)
		k.Account, k.TokenName = strings.Clone(k.Account), strings.Clone(k.TokenName)
	}
	if k.Fingerprint != "" {
		s.fingerprints[[2]string{k.service, k.Address}]++
	}
	s.counts[k] = t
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

// Flush commits the pending calls of a scope. That is the name of a service or an account, or namespaces
// such as "shop/ bank/", or empty for all calls. After an error, the next Flush repeats the same batch.
func (c *Counter) Flush(ctx context.Context, node, scope string, propose Propose) error {
	// Even without pending calls, this waits for the batch that another Flush may have taken them into.
	for kinds := c.list(scope); ; {
		n := batchLength(kinds)
		if err := c.flushBatch(ctx, node, kinds[:n], propose); err != nil || n == len(kinds) {
			return err
		}
		kinds = kinds[n:]
	}
}

// batchLength returns how many of the kinds go into the next batch.
func batchLength(kinds []kind) (n int) {
	for bytes := 0; n < min(len(kinds), maxBatch) && bytes < maxBatchBytes; n++ {
		// An SSO user's name can contain ampersands, which JSON escapes.
		bytes += int(kinds[n].size()) + len(`\u0026`)*strings.Count(kinds[n].Account, "&")
	}
	return n
}

// flushBatch takes a turn for each batch, so that a short Flush does not wait for the end of a long one.
func (c *Counter) flushBatch(ctx context.Context, node string, kinds []kind, propose Propose) error {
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
	if services := c.collect(kinds); services != nil {
		c.last.Node, c.last.Number = node, c.last.Number+1
		c.unsent = &fsm.RecordCalls{Batch: c.last, Services: services}
	}
	return c.send(ctx, propose)
}

func (c *Counter) send(ctx context.Context, propose Propose) (err error) {
	if c.unsent != nil {
		if _, err = propose(ctx, c.unsent); err == nil {
			c.unsent = nil
		}
	}
	return err
}

// list returns the pending kinds of a scope, in the order of their services and accounts.
func (c *Counter) list(scope string) (kinds []kind) {
	names := map[string]bool{}
	for name := range strings.FieldsSeq(scope) {
		names[name] = true
	}
	covers := func(name string) bool { return names[name] || names[name[:strings.IndexByte(name, '/')+1]] }
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		for k := range s.counts {
			if scope == "" || covers(k.service) || covers(k.Account) {
				kinds = append(kinds, k)
			}
		}
		s.mu.Unlock()
	}
	slices.SortFunc(kinds, func(a, b kind) int {
		return cmp.Or(cmp.Compare(a.service, b.service), cmp.Compare(a.Account, b.Account))
	})
	return kinds
}

// take removes the pending calls of a kind. It returns nil if another Flush has done so.
func (c *Counter) take(k kind) *tally {
	s := c.shardOf(k)
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.counts[k]
	if t == nil {
		return nil
	}
	t.release()
	delete(s.counts, k)
	delete(s.details, caller{k.service, k.Account})
	delete(s.fingerprints, [2]string{k.service, k.Address})
	if len(s.counts) == 0 {
		s.counts, s.details, s.fingerprints = nil, nil, nil // a map never shrinks
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pending.add(t.parties, -k.size())
	return t
}

// collect takes the pending calls of these kinds, with as much detail as the state has room for.
func (c *Counter) collect(kinds []kind) (services []fsm.ServiceCalls) {
	state := c.state()
	room := newRoom(state, c.budgets(state))
	room.closed = c.memory.Read(state.Size()).Strictest().Full()
	for _, k := range kinds {
		t := c.take(k)
		if t == nil {
			continue
		}
		if !room.admits(k) {
			if t.count == 0 { // a claim marker
				continue
			}
			k.CallKey = otherKey(k.CallKey)
		}
		if n := len(services); n == 0 || services[n-1].Service != k.service || services[n-1].Created != k.created {
			services = append(services, fsm.ServiceCalls{Service: k.service, Created: k.created})
		}
		last := &services[len(services)-1]
		last.Calls = append(last.Calls, fsm.CallCount{CallKey: k.CallKey, Last: t.last, Days: []int64{t.count}})
	}
	return services
}
