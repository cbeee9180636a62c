// Package comparison finds out whether the nodes' states are equal. Every node takes digests of its state at each
// fsm.CompareStates, asks the other members for theirs, and judges only itself. docs/internals/integrity.md has
// the rules.
package comparison

import (
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"time"

	"jeton/client/sleep"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/integrity"
)

const (
	// interval is the time between the leader's comparisons. It leaves time to confirm a difference within an hour.
	interval = 55 * time.Minute
	// retryPause also delays a node's first comparison, so that nodes which start together can share the work.
	retryPause = 2 * time.Second
	// digestRate bounds how fast a state is encoded, in bytes per second. The pauses come on top of the work.
	digestRate = 32 << 20
	// keptResults is how many of its latest results a node can give to a slower one.
	keptResults = 4
)

// Config is what New needs.
type Config struct {
	Self    string // this node's id
	Release string // differs between releases
	File    string // keeps with whom this node has agreed
	State   *fsm.Machine
	Ask     peer.Broadcast
	Propose func(context.Context, fsm.Command) error
	Leads   func() bool
	// Diverged is called when it is certain that this node's state is the wrong one.
	Diverged func(kinds []string)
	Logger   *slog.Logger
}

// Comparer takes one node's part in the comparisons.
type Comparer struct {
	cfg     Config
	history *history
	arrived chan struct{} // has room for one

	mu      sync.Mutex
	next    *captured // nil if none waits; a later comparison replaces it
	working uint64    // the index of the state whose digests are being taken, or 0
	latest  uint64    // the index of the latest comparison that was applied
	results []result  // the oldest first
	// differences counts the comparisons in a row in which this node was an outlier, and kinds are of the last.
	differences int
	kinds       []string
}

// captured is a state that waits for its digests.
type captured struct {
	fsm.Compared
	lineage string
}

// result describes one node's state at one comparison.
type result struct {
	Index uint64 `json:"index"`
	// Level is the newest that the node's release knows. Releases of one level encode a state in the same way.
	Level   int               `json:"level"`
	Lineage string            `json:"lineage"` // see history
	Digests map[string]string `json:"digests"` // by kind of record
}

// New returns a Comparer. It must be called before the machine applies any entry.
func New(cfg Config) *Comparer {
	c := &Comparer{cfg: cfg, history: loadHistory(cfg), arrived: make(chan struct{}, 1)}
	cfg.State.OnCompare(c.capture)
	return c
}

func (c *Comparer) capture(state fsm.Compared) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.next, c.latest = &captured{state, c.history.lineageAt(state.Index())}, state.Index()
	select {
	case c.arrived <- struct{}{}:
	default:
	}
}

// Installing must be called before a leader's snapshot up to an index replaces the state.
func (c *Comparer) Installing(index uint64) { c.history.restart(index) }

// Run takes part in every comparison until ctx ends. It begins one at once, and regularly while this node leads.
// The cluster must have reached fsm.OldestLevel.
func (c *Comparer) Run(ctx context.Context) {
	// The first entry also replaces the comparisons that a start has replayed from the log.
	for sleep.For(ctx, retryPause) && c.propose(ctx) != nil {
	}
	for due := time.Now().Add(interval); ctx.Err() == nil; {
		select {
		case <-c.arrived:
			if due = time.Now().Add(interval); c.takePart(ctx) {
				due = time.Now() // a difference counts only if a second comparison confirms it
			}
		case <-time.After(max(retryPause, time.Until(due))):
			if c.unconfirmed() || c.cfg.Leads() {
				_ = c.propose(ctx) // if it fails, the next round of the loop tries again
			}
		case <-ctx.Done():
		}
	}
}

func (c *Comparer) propose(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return c.cfg.Propose(ctx, new(fsm.CompareStates))
}

// takePart takes the digests of the waiting state, and compares them. It reports whether it has found a
// difference that is not confirmed yet.
func (c *Comparer) takePart(ctx context.Context) (unconfirmed bool) {
	own, ok := c.digest(ctx)
	if !ok {
		return false
	}
	members := c.gather(ctx, own.Index)
	if ctx.Err() == nil {
		c.judge(own, members)
	}
	return c.unconfirmed()
}

func (c *Comparer) digest(ctx context.Context) (own result, ok bool) {
	c.mu.Lock()
	state := c.next
	if c.next = nil; state != nil {
		c.working = state.Index()
	}
	c.mu.Unlock()
	if state == nil {
		return own, false
	}
	digests, err := state.Digests(integrity.NewPacer(ctx, digestRate))
	own = result{Index: state.Index(), Level: c.cfg.State.Level(), Lineage: state.lineage, Digests: digests}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.working = 0; err == nil {
		c.results = append(c.results[max(0, len(c.results)+1-keptResults):], own)
	}
	return own, err == nil
}

// Topic is the request for a member's result of one comparison. Its body is the index.
const Topic = "digests"

// answer is the response to Topic. If all fields are empty, the member has skipped that comparison.
type answer struct {
	Result  *result `json:"result,omitempty"`
	Behind  bool    `json:"behind,omitempty"` // it has not applied that index yet
	Working bool    `json:"working,omitempty"`
}

// Answer answers Topic.
func (c *Comparer) Answer(_ context.Context, body []byte) ([]byte, error) {
	index, err := peer.Decode[uint64](body)
	if err != nil {
		return nil, err
	}
	a := answer{Behind: c.cfg.State.Index() < index}
	c.mu.Lock()
	defer c.mu.Unlock()
	a.Working = c.working == index || c.next != nil && c.next.Index() == index
	if i := slices.IndexFunc(c.results, func(r result) bool { return r.Index == index }); i >= 0 {
		a.Result = &c.results[i]
	}
	return json.Marshal(a)
}
