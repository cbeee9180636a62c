package node

import (
	"context"
	"time"
)

// upkeepTime bounds each step of the upkeep separately, so that slow statistics cannot prevent the purge.
const upkeepTime = 10 * time.Second

// keepTokens records when tokens were last used, counts those that expire soon and, on the leader,
// purges expired records, at every UpkeepInterval. What fails is retried at the next one.
func (n *Node) keepTokens() {
	tick := time.NewTicker(n.opts.upkeepInterval())
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			n.upkeep(n.ctx)
		case <-n.core.ManyUses():
			n.recordUses(n.ctx, upkeepTime)
		case <-n.ctx.Done():
			return
		}
	}
}

func (n *Node) upkeep(ctx context.Context) {
	n.recordUses(ctx, upkeepTime)
	n.recordCalls(ctx, upkeepTime)
	expiring, holders, unrenewed := scanTokens(n.state.Current(), n.clock.Now())
	n.adapter.holders.Store(&holders.series)
	n.adapter.expiring.Store(&expiring)
	n.adapter.unrenewed.Store(&unrenewed.keys)
	n.adapter.unprotected.Store(countUnprotected(n.state.Current(), n.adapter.unprotected.Load()))
	ctx, cancel := context.WithTimeout(ctx, upkeepTime)
	defer cancel()
	if n.Leads() {
		if err := n.ops.DropAbandonedRestore(ctx); err != nil {
			n.log.Debug("cannot delete what a restore has left behind; trying again later", "error", err)
		}
	}
	for more := n.Leads(); more && ctx.Err() == nil; {
		var err error
		if more, err = n.purge.Purge(ctx); err != nil {
			n.log.Debug("cannot purge expired records; trying again later", "error", err)
			return
		}
	}
}

// recordUses records the latest uses of tokens. Those that it cannot record in time stay pending.
func (n *Node) recordUses(ctx context.Context, within time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	if err := n.core.NoteUses(ctx); err != nil {
		n.log.Debug("cannot record the latest uses of tokens", "error", err)
	}
}

// recordCalls records the calls of services that this node has counted. Those that it cannot record in
// time stay pending.
func (n *Node) recordCalls(ctx context.Context, within time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	if err := n.protect.NoteCalls(ctx); err != nil {
		n.log.Debug("cannot record the latest calls of services", "error", err)
	}
}

// gatherCalls makes all nodes record their calls before this one stops. If the whole cluster is being
// stopped, the last nodes have no majority to record theirs.
func (n *Node) gatherCalls(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if missing := n.protect.GatherCalls(ctx, ""); missing != nil {
		n.log.Debug("some nodes did not record their latest calls of services", "nodes", missing)
	}
}

// stopOutages records that this node stops in order. Without a majority it cannot, and revocations warn about
// the node until it is back.
func (n *Node) stopOutages(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if err := n.protect.StopOutages(ctx); err != nil {
		n.log.Debug("cannot record that this node honours no outage time while it is down", "error", err)
	}
}

func (o Options) upkeepInterval() time.Duration {
	if o.UpkeepInterval > 0 {
		return o.UpkeepInterval
	}
	return time.Minute
}
