package cluster

import (
	"context"
	"math/rand/v2"
)

// snapshotPerEntry is how many bytes of snapshots an entry may cost. So snapshots of a large
// state are rarer, because each has all of it.
const snapshotPerEntry = 2 << 10

// backlog returns how many entries a start would have to replay, and at how many a snapshot is
// due. Raft cannot tell, because it counts a batch as one. The further entries of a batch count
// half, because they are quicker to replay.
func (c *Cluster) backlog() (entries, due uint64) {
	entries, due = c.index(), c.timing.SnapshotThreshold
	if held, err := c.store.Snapshots.List(); err == nil && len(held) > 0 {
		entries -= min(entries, held[0].Index)
		due = max(due, uint64(held[0].Size)/snapshotPerEntry)
	}
	return entries + c.fsm.Batched()/2, due
}

// takeSnapshots writes a snapshot whenever one is due. It looks at random times, so that the
// nodes rarely write theirs together.
func (c *Cluster) takeSnapshots() {
	for c.ctx.Err() == nil {
		sleep(c.ctx, c.timing.SnapshotInterval+rand.N(c.timing.SnapshotInterval))
		index := c.index()
		if entries, due := c.backlog(); entries < due {
			_ = c.cfg.Machine.Wait(c.ctx, index+1)
		} else if c.ctx.Err() == nil {
			_ = c.snapshot(c.ctx) // Raft logs why it failed
		}
	}
}

// Snapshot writes a snapshot before an orderly stop, so that the next start need not
// replay the log. It does nothing if there is little to replay, or the disk is stalled.
func (c *Cluster) Snapshot(ctx context.Context) {
	c.fsm.Hurry()
	if entries, due := c.backlog(); entries < due/8 || c.disk.stalled() > 0 {
		return
	}
	if err := c.snapshot(ctx); err != nil {
		c.log.Info("no snapshot was written before the stop; the next start replays the log", "error", err)
	}
}

// snapshot writes a snapshot, after any that is already being written.
func (c *Cluster) snapshot(ctx context.Context) error {
	return await(ctx, futureFunc(func() error { return c.raft.Snapshot().Error() }))
}
