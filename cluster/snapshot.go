package cluster

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/hashicorp/raft"

	"jeton/client/sleep"
	"jeton/cluster/raftstore"
	"jeton/internal/capacity"
)

// snapshotPerEntry is how many bytes of snapshots an entry may cost. So snapshots of a large
// state are rarer, because each has all of it.
const snapshotPerEntry = 2 << 10

const (
	// minLogBudget is the budget of a small state; see logBudget.
	minLogBudget = 16 << 20
	// lowDiskShare divides the budget while the disk is nearly full, so that the log reuses its pages sooner.
	lowDiskShare = 16
	// lowDiskInterval is about how long an entry waits for a snapshot while the disk is nearly full. Only a
	// snapshot shows that the state has shrunk, and with it the disk's reserve.
	lowDiskInterval = time.Minute
	// maxSnapshotPause is the longest pause after snapshots have failed, in SnapshotIntervals.
	maxSnapshotPause = 8
)

// heldSnapshots returns the two newest snapshots. A missing snapshot has the index 0.
func (c *Cluster) heldSnapshots() (newest, previous *raft.SnapshotMeta) {
	held, _ := c.store.Snapshots.List() // upkeep reports files that cannot be read
	held = append(held, new(raft.SnapshotMeta), new(raft.SnapshotMeta))
	return held[0], held[1]
}

// backlog returns how many entries a start would have to replay, and at how many a snapshot is
// due. Raft cannot tell, because it counts a batch as one. The further entries of a batch count
// half, because they are quicker to replay.
func (c *Cluster) backlog() (entries, due uint64) {
	newest, _ := c.heldSnapshots()
	entries = max(c.index(), newest.Index) - newest.Index
	return entries + c.fsm.Batched()/2, max(c.timing.SnapshotThreshold, uint64(newest.Size)/snapshotPerEntry)
}

// logBudget returns after how many bytes of entries a snapshot is due. On a disk with room, the budget is at least
// the size of a snapshot, so that snapshots write about as much as the log does. logBudget also passes that size
// to the other limits, because a snapshot can come from the leader at any time.
func (c *Cluster) logBudget() uint64 {
	newest, _ := c.heldSnapshots()
	budget := max(c.leastBudget, uint64(newest.Size))
	c.cfg.Disk.SetSnapshot(uint64(newest.Size))
	c.fsm.SetOverdueAbove(2 * budget)
	if c.lowDisk() {
		return budget / lowDiskShare
	}
	return budget
}

func (c *Cluster) lowDisk() bool { return c.cfg.Disk.Check(capacity.ForChanges) != nil }

// SnapshotOverdue reports whether entries arrive faster than this node's snapshots replace them.
func (c *Cluster) SnapshotOverdue() bool { return c.fsm.Overdue() }

// takeSnapshots writes a snapshot whenever one is due.
func (c *Cluster) takeSnapshots() {
	c.compact() // an earlier release, or a crash after a snapshot, may have left a long log
	// A failed snapshot is retried even if it is no longer due, because only a success ends the warning about it.
	var failure error
	for pause := time.Duration(0); c.ctx.Err() == nil && (failure != nil || c.waitUntilSnapshotDue()); sleep.For(c.ctx, pause) {
		err := c.snapshot(c.ctx)
		if err == nil || (c.ctx.Err() == nil && !raftstore.PostponesSnapshot(err.Error())) {
			failure = err
			c.cfg.Disk.NoteSnapshot(err)
		}
		if err == nil {
			pause = 0
		} else { // Raft logs why it failed
			pause = min(pause+c.timing.SnapshotInterval, maxSnapshotPause*c.timing.SnapshotInterval)
		}
	}
}

// waitUntilSnapshotDue returns false if the cluster closes first. It counts entries at random times, and takes
// a random share of the budget, so that the nodes rarely write their snapshots together. It counts bytes as
// they arrive, because a flood would pass the budget several times in one interval.
func (c *Cluster) waitUntilSnapshotDue() bool {
	began, share := time.Now(), 1-rand.Float64()/8
	interval := func() <-chan time.Time {
		return time.After(c.timing.SnapshotInterval + rand.N(c.timing.SnapshotInterval))
	}
	for count := interval(); float64(c.fsm.UnsavedBytes()) < share*float64(c.logBudget()); {
		select {
		case <-c.ctx.Done():
			return false
		case <-c.fsm.Grown():
		case <-count:
			index := c.index()
			entries, due := c.backlog()
			stale := entries > 0 && time.Since(began) > lowDiskInterval
			if entries >= due || stale && c.cfg.Disk.Check(capacity.ForBulkFiles) != nil {
				return c.ctx.Err() == nil
			}
			idle, cancel := context.WithTimeout(c.ctx, lowDiskInterval)
			_ = c.cfg.Machine.Wait(idle, index+1)
			cancel()
			count = interval()
		}
	}
	return c.ctx.Err() == nil
}

// Snapshot writes a snapshot before an orderly stop, so that the next start need not
// replay the log. It does nothing if there is little to replay, or the disk is stalled.
func (c *Cluster) Snapshot(ctx context.Context) {
	c.fsm.Hurry()
	if entries, due := c.backlog(); c.disk.stalled() > 0 || entries < due/8 && c.fsm.UnsavedBytes() < c.logBudget()/8 {
		return
	}
	if err := c.snapshot(ctx); err != nil {
		c.log.Info("no snapshot was written before the stop; the next start replays the log", "error", err)
	}
}

// snapshot writes a snapshot, after any that is already being written, and compacts the log.
func (c *Cluster) snapshot(ctx context.Context) error {
	return await(ctx, futureFunc(func() error {
		defer c.compact() // even after a failure, because a nearly full disk keeps fewer entries
		return c.raft.Snapshot().Error()
	}))
}
