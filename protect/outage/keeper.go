// Package outage lets a node and its guards keep admitting the callers of a service while no node can
// confirm the state. It records who may do so in the replicated state, so that a revocation can name the
// services at which it may not hold yet. docs/internals/outage-protocol.md has the protocol and its proof.
//
// The package does not know what a credential is, so the simulation of package cluster runs it too.
package outage

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/protect/lending"
)

// Config is what New needs.
type Config struct {
	Node    func() string // this node's id
	State   *fsm.Machine
	Permit  func() peer.ReadPermit
	Propose func(context.Context, fsm.Command) (fsm.Code, error)
	Lender  Lender
	Now     func() time.Time
	// Reached returns a time that a majority's clocks have reached, or zero. Rows are purged by it.
	Reached func() time.Time
	Logger  *slog.Logger
	// Interval is how often the node advances its horizon, which is two intervals ahead; default 5 s.
	Interval time.Duration
	// CheckMember, if set, must succeed before the node writes its first row.
	CheckMember func(context.Context) error
}

// Keeper keeps the rows of one node and its guards up to date.
type Keeper struct {
	cfg Config
	// noted is set once this process has written the node's row. A row of the previous process may be
	// about to be marked as stopped.
	noted, stopped atomic.Bool
	// leavingUntil is the time until which the node's rows say that it has stopped, in Unix nanoseconds. retired is
	// the horizon of the last such row, which may still be on its way, and 0 once a newer row has replaced it.
	leavingUntil, retired atomic.Int64
	wake                  chan struct{}

	mu       sync.Mutex
	sessions map[string]*session // that this process has registered, by the keys of their rows
	released map[string]struct{} // keys of rows that are to be deleted
}

// New returns a Keeper. The node honours outage times while Run runs.
func New(cfg Config) *Keeper {
	cfg.Interval = cmp.Or(cfg.Interval, 5*time.Second)
	return &Keeper{cfg: cfg, wake: make(chan struct{}, 1), sessions: map[string]*session{}, released: map[string]struct{}{}}
}

// Left returns how much longer the node may admit the callers of a service from a state without a lease.
// The caller must take the permit before the state.
func (k *Keeper) Left(permit peer.ReadPermit, state *fsm.State, service string) time.Duration {
	row, chosen := state.Outages().Service(service)
	if node, exists := state.Outages().Node(k.cfg.Node()); !chosen || !exists || node.Stopped || k.retired.Load() != 0 {
		return 0
	}
	return k.left(permit, state, row.Outage)
}

// left is also for guards, whose time counts from the horizon even if the node itself decides nothing.
func (k *Keeper) left(permit peer.ReadPermit, state *fsm.State, outage int64) time.Duration {
	node, exists := state.Outages().Node(k.cfg.Node())
	if !exists || !k.noted.Load() || k.stopped.Load() || !permit.Confirmed || permit.Epoch != state.Epoch() {
		return 0
	}
	return max(0, usable(outage)-max(permit.Age, k.cfg.Now().Sub(time.UnixMilli(node.Horizon))))
}

// usable leaves a margin for clocks that run slowly, so that nobody admits a caller after a warning's time.
func usable(outage int64) time.Duration {
	return time.Duration(lending.Shortened(time.Duration(outage)*time.Millisecond)) * time.Millisecond
}

// Run writes the node's row while any service has an outage time, until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	var purged time.Time
	for k.awaitUse(ctx) {
		due := time.Since(purged) >= k.cfg.Interval
		wait := k.cfg.Interval - time.Since(purged)
		switch err := k.note(ctx, due); {
		case err != nil:
			wait = k.cfg.Interval / 10
		case due:
			purged, wait = time.Now(), k.cfg.Interval
		}
		sleep(ctx, k.cfg.Interval/100, nil) // guards that move together share an entry
		sleep(ctx, wait, k.wake)
	}
}

// awaitUse returns true once the state has something to keep, and false when ctx ends.
func (k *Keeper) awaitUse(ctx context.Context) bool {
	for ctx.Err() == nil && !k.stopped.Load() {
		state := k.cfg.State.Current()
		if state.Outages().InUse() {
			return true
		}
		_ = k.cfg.State.Wait(ctx, state.Index()+1)
		if !k.cfg.State.Current().Outages().InUse() {
			sleep(ctx, k.cfg.Interval/500, nil) // a busy log must not wake it for every entry
		}
	}
	return false
}

func sleep(ctx context.Context, d time.Duration, wake <-chan struct{}) {
	select {
	case <-time.After(d):
	case <-wake:
	case <-ctx.Done():
	}
}

// Stop records that this node decides nothing more without a lease, so that revocations do not warn about
// it while it is down.
func (k *Keeper) Stop(ctx context.Context) error {
	if k.stopped.Store(true); !k.noted.Load() || !k.cfg.State.Current().Outages().InUse() {
		return nil
	}
	return k.note(ctx, false)
}

// Pause is Stop for a node that is about to be removed, after which it could record nothing. If the node is
// still a member after that time, it writes a new row and decides again. A time of 0 ends a pause.
func (k *Keeper) Pause(ctx context.Context, length time.Duration) error {
	k.leavingUntil.Store(time.Now().Add(length).UnixNano())
	if !k.cfg.State.Current().Outages().InUse() {
		return nil
	}
	return k.note(ctx, false)
}

// note advances the horizon, and records the guards that have vanished or left.
func (k *Keeper) note(ctx context.Context, purge bool) error {
	vanished, released := k.departures()
	c := k.command() // afterwards, so that its time follows the last lease of each vanished guard
	c.Vanished, c.Released = vanished, released
	if purge && len(vanished) > 0 { // a purge has an earlier time, which would shorten their rows
		if err := k.propose(ctx, c); err != nil {
			return err
		}
		c = k.command()
	}
	propose := k.propose
	if purge {
		propose = k.proposeWithPurge
	}
	if err := propose(ctx, c); err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, key := range released {
		delete(k.released, key)
	}
	return nil
}

func (k *Keeper) proposeWithPurge(ctx context.Context, c *fsm.NoteOutages) error {
	reached := k.cfg.Reached()
	if reached.IsZero() {
		return k.propose(ctx, c)
	}
	c.Now, c.Purge = reached.UnixMilli(), true
	overdue := k.cfg.State.Current().Outages().Overdue(c.Now)
	err := k.propose(ctx, c)
	if err == nil && overdue > 0 {
		k.cfg.Logger.Info("the records of guards and nodes whose outage time has ended were purged", "records", overdue, "ended_by", reached.UTC())
	}
	return err
}

func (k *Keeper) command() *fsm.NoteOutages {
	now := k.cfg.Now()
	node := fsm.OutageNode{ID: k.cfg.Node(), Horizon: now.Add(2 * k.cfg.Interval).UnixMilli(), Index: k.cfg.State.Index(), Stopped: k.stopped.Load()}
	switch retired := k.retired.Load(); {
	case time.Now().UnixNano() < k.leavingUntil.Load():
		node.Stopped = true
		k.retired.Store(max(retired, node.Horizon))
	case node.Horizon == retired:
		node.Horizon++ // only a later horizon is sure to win
	}
	return &fsm.NoteOutages{Node: node, Now: now.UnixMilli()}
}

func (k *Keeper) propose(ctx context.Context, c *fsm.NoteOutages) error {
	ctx, cancel := context.WithTimeout(ctx, k.cfg.Interval)
	defer cancel()
	if k.cfg.CheckMember != nil && !k.noted.Load() {
		if err := k.cfg.CheckMember(ctx); err != nil {
			return err
		}
	}
	_, err := k.cfg.Propose(ctx, c)
	if err == nil {
		k.noted.Store(true)
		if retired := k.retired.Load(); !c.Node.Stopped && c.Node.Horizon > retired {
			k.retired.CompareAndSwap(retired, 0)
		}
	}
	return err
}
