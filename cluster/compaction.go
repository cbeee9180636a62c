package cluster

import (
	"io"

	"github.com/hashicorp/raft"

	"jeton/internal/capacity"
)

// entryOverhead is about how many bytes the log stores with each entry's data.
const entryOverhead = 100

// compact deletes the entries that the log no longer needs. Raft's own compaction is off, because it counts
// entries, and counts them from the end of the log, which keeps moving.
func (c *Cluster) compact() {
	log := watchedLog{LogStore: c.store.Log, disk: &c.disk}
	first, err := log.FirstIndex()
	if oldest := c.oldestNeeded(); err == nil && first > 0 && first < oldest {
		c.log.Debug("compacting logs", "from", first, "to", oldest-1)
		err = log.DeleteRange(first, oldest-1)
	}
	if err != nil && c.ctx.Err() == nil {
		c.log.Warn("cannot delete old entries of the log; trying again after the next snapshot", "error", err)
	}
}

// oldestNeeded returns the index at which the log should begin. The log reaches back to the previous snapshot, for
// a member that is still receiving that snapshot, and in case the newest snapshot is damaged. But it keeps at most
// two budgets of bytes before the newest snapshot's last entry.
func (c *Cluster) oldestNeeded() uint64 {
	newest, previous := c.heldSnapshots()
	index := min(newest.Index, c.store.SnapshotEnd()) // a snapshot is listed just before it is durable
	wanted, room := previous.Index, 2*int64(c.logBudget())
	if c.timing.TrailingLogs > 0 {
		wanted = index - min(index, c.timing.TrailingLogs-1)
	} else if c.memberBehind() {
		wanted = 0 // a transfer over a slow link can outlast several snapshots
	}
	for entry := new(raft.Log); index > wanted && c.store.Log.GetLog(index-1, entry) == nil; index-- {
		if room -= int64(len(entry.Data)) + entryOverhead; room < 0 {
			break
		}
	}
	return index
}

// memberBehind reports whether the leader has last found a member that is catching up.
func (c *Cluster) memberBehind() bool {
	if held := c.overview.Load(); held != nil {
		for _, member := range held.Members {
			if member.Behind {
				return true
			}
		}
	}
	return false
}

// frugalSnapshots is a raft.SnapshotStore that fits snapshots onto a nearly full disk.
type frugalSnapshots struct {
	raft.SnapshotStore
	c *Cluster
}

// Create implements raft.SnapshotStore. The snapshot fails before it takes the room for the next log entries.
func (s frugalSnapshots) Create(version raft.SnapshotVersion, index, term uint64, conf raft.Configuration, confIndex uint64, trans raft.Transport) (raft.SnapshotSink, error) {
	if s.c.lowDisk() {
		if err := s.c.store.DropOlderSnapshots(); err != nil {
			s.c.log.Warn("cannot delete an older snapshot to make room for the next snapshot", "error", err)
		}
	}
	sink, err := s.SnapshotStore.Create(version, index, term, conf, confIndex, trans)
	// If the disk is already full, only a snapshot can help. It may fit into the blocks that are reserved for root.
	if err != nil || s.c.cfg.Disk.Check(capacity.ForSnapshots) != nil {
		return sink, err
	}
	return frugalSink{sink, s.c.cfg.Disk.SnapshotWriter(sink)}, nil
}

type frugalSink struct {
	raft.SnapshotSink
	checked io.Writer
}

// Write implements raft.SnapshotSink.
func (s frugalSink) Write(p []byte) (int, error) { return s.checked.Write(p) }
