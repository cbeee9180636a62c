package cluster

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"jeton/client/sleep"
	"jeton/cluster/raftstore"
	"jeton/cluster/slowness"
)

// A leader whose disk is stalled commits nothing. But hashicorp/raft sends heartbeats
// from other goroutines than the one that waits for the disk, so the others would follow
// this leader until its disk recovers. Therefore a node whose disk is stalled sends
// nothing by which it would lead, and the others elect another leader. It does not answer
// a leader either: a leader that only such nodes follow commits nothing, and must not
// believe that it has a majority.

// Bounds, in heartbeats.
const (
	// stalledAfter is how long a write may take.
	stalledAfter = 3
	// diskCheckEvery is how often something is written, so that a stall is noticed even
	// if nothing else is.
	diskCheckEvery = 2
)

// appendRetry is longer than the longest pause between two tries of a leader to send
// entries to a follower that could not store them: hashicorp/raft doubles its pause up to
// 10.24 s.
const appendRetry = 15 * time.Second

// diskWatch measures for how long the file of Raft's log, term and votes has taken no
// write.
type diskWatch struct {
	limit  time.Duration
	pause  func(point string)
	turn   chan struct{} // has room for one: one write at a time, as in the file
	undone atomic.Pointer[undoneWrite]
	voting atomic.Bool // Raft waits for a write of its term or vote
	// journaled reports whether the latest entries went to the journal, which usually takes one sync.
	journaled func() bool
	// refused is when entries could not be stored; nil: the latest ones were.
	refused atomic.Pointer[refusedEntries]
	// writtenAt is when entries were last stored, and written reports each time.
	writtenAt atomic.Pointer[time.Time]
	written   broadcast

	mu         sync.Mutex
	writes     slowness.Writes
	measuredAt time.Time // the end of the latest write in writes
}

// refusedEntries are the times of the first and the latest error.
type refusedEntries struct{ first, latest time.Time }

// undoneWrite is the first write since the last one that succeeded.
type undoneWrite struct {
	since time.Time
	err   error // of the latest one; nil while it is under way
}

// do runs a write.
func (d *diskWatch) do(write func() error) error {
	d.turn <- struct{}{}
	defer func() { <-d.turn }()
	since := time.Now()
	if before := d.undone.Load(); before != nil {
		since = before.since
	}
	d.undone.Store(&undoneWrite{since: since})
	d.pause(PauseDiskWrite)
	err := write()
	if err != nil {
		d.undone.Store(&undoneWrite{since, err})
	} else {
		d.undone.Store(nil)
	}
	return err
}

// retries records the error of the write in progress, which is tried again.
func (d *diskWatch) retries(err error) {
	d.undone.Store(&undoneWrite{d.undone.Load().since, err})
}

// doVote runs a write of Raft's term or vote.
func (d *diskWatch) doVote(write func() error) error {
	d.voting.Store(true)
	defer d.voting.Store(false)
	return d.do(write)
}

// stalled returns for how long no write has succeeded, or 0 if that is not too long.
func (d *diskWatch) stalled() time.Duration {
	if undone := d.undone.Load(); undone != nil && time.Since(undone.since) > d.limit {
		return time.Since(undone.since)
	}
	return 0
}

// stored records whether entries of the log could be stored. A full disk still takes
// small writes, which reuse space, and so passes checkDisk.
func (d *diskWatch) stored(err error) {
	if err == nil {
		d.refused.Store(nil)
		d.writtenAt.Store(new(time.Now()))
		d.written.notify()
		return
	}
	first := time.Now()
	if before := d.refused.Load(); before != nil {
		first = before.first
	}
	d.refused.Store(&refusedEntries{first, time.Now()})
}

// takesNoEntries returns for how long the disk has refused the entries of the log, or 0.
// An old error means nothing: a snapshot may have replaced the entries since.
func (d *diskWatch) takesNoEntries() time.Duration {
	if r := d.refused.Load(); r != nil && time.Since(r.latest) < appendRetry {
		return max(time.Millisecond, time.Since(r.first))
	}
	return 0
}

// DiskStalled returns for how long this node's disk has taken no write, or no entries of
// the log; 0: it works. A node whose disk takes no write neither leads nor follows. One
// whose disk takes no entries still tries to follow, because that shows when there is
// space again.
func (c *Cluster) DiskStalled() time.Duration {
	return max(c.disk.stalled(), c.disk.takesNoEntries())
}

// waitForDisk returns when the disk is not stalled, or the cluster is closed.
func (c *Cluster) waitForDisk() {
	for c.disk.stalled() > 0 && c.ctx.Err() == nil {
		sleep.For(c.ctx, c.timing.Tick)
	}
}

// watchedLog is a raft.LogStore whose writes are measured.
type watchedLog struct {
	raft.LogStore
	disk *diskWatch
}

// StoreLog implements raft.LogStore.
func (l watchedLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (l watchedLog) StoreLogs(entries []*raft.Log) error {
	do := l.disk.do
	if isSmall(entries) {
		do = func(write func() error) error { return l.disk.measure(write, l.disk.journaled) }
	}
	err := do(func() error { return l.LogStore.StoreLogs(entries) })
	l.disk.stored(err)
	return err
}

// compactionStep is how many records a compaction deletes in one write. New entries wait for that
// write, and thousands of records would take hundreds of milliseconds.
const compactionStep = 128

// DeleteRange implements raft.LogStore. It deletes the beginning of the log in steps, and any
// other range at once, because a crash between two steps would leave a gap.
func (l watchedLog) DeleteRange(first, last uint64) error {
	for {
		oldest, err := l.FirstIndex()
		newest, err2 := l.LastIndex()
		if err := errors.Join(err, err2); err != nil {
			return err
		}
		end := last
		if first <= oldest && last < newest {
			end = min(last, oldest+compactionStep-1)
		}
		if err := l.disk.do(func() error { return l.LogStore.DeleteRange(first, end) }); err != nil || end == last {
			return err
		}
	}
}

// watchedStable is a raft.StableStore whose writes are measured.
type watchedStable struct {
	raft.StableStore
	disk *diskWatch
}

// Set implements raft.StableStore.
func (s watchedStable) Set(key, value []byte) error {
	return s.disk.doVote(func() error { return s.StableStore.Set(key, value) })
}

// SetUint64 implements raft.StableStore.
func (s watchedStable) SetUint64(key []byte, value uint64) error {
	return s.disk.doVote(func() error { return s.StableStore.SetUint64(key, value) })
}

// stallTransport sends nothing by which this node would lead while its disk is stalled, or while it steps down.
type stallTransport struct {
	raftstore.Transport
	c *Cluster
}

// AppendEntries implements raft.Transport. It waits for the disk: after an error Raft
// would retry and log several times a second.
func (t stallTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	for t.c.stepDown.withholds(args.Term) && t.c.ctx.Err() == nil {
		sleep.For(t.c.ctx, t.c.timing.Tick)
	}
	if t.c.waitForDisk(); t.c.ctx.Err() != nil {
		return t.c.ctx.Err()
	}
	return t.Transport.AppendEntries(id, to, args, resp)
}

// RequestPreVote implements raft.WithPreVote.
func (t stallTransport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if !t.c.mayCampaign() {
		*resp = raft.RequestPreVoteResponse{RPCHeader: args.RPCHeader, Term: args.Term}
		return nil
	}
	return t.Transport.RequestPreVote(id, to, args, resp)
}

// checkDisk writes to the log's file, to learn whether that is possible. The store then also notices whether
// that file or the newest snapshot was deleted or replaced.
func (c *Cluster) checkDisk() {
	c.sleepAbout(diskCheckEvery * c.timing.Heartbeat)
	if c.ctx.Err() == nil {
		c.faults.checkDescriptors()
		if !c.disk.slowAndInUse() {
			_ = c.disk.measure(func() error { return c.store.SetOwner(c.cfg.Self.ID) }, nil) // reportStall logs it
		}
		c.fitElectionTimeout()
		_, _ = c.store.Snapshots.List()
	}
}

// reportStall logs that the disk is stalled, and that it has recovered.
func (c *Cluster) reportStall() {
	undone := c.disk.undone.Load()
	if undone == nil || c.disk.stalled() == 0 || c.store.Broken() != nil {
		return
	}
	c.leadership.notify()
	reason := undone.err
	if reason == nil {
		reason = errors.New("a write does not return")
	}
	c.log.Error("the disk takes no writes: until it does, this node does not lead, is not ready and refuses requests; check the disk", "path", c.cfg.Dir, "error", reason)
	if c.waitForDisk(); c.ctx.Err() == nil {
		c.log.Warn("the disk takes writes again", "path", c.cfg.Dir, "after", time.Since(undone.since).Round(time.Second))
	}
}

// untilStalled returns a context that ends when the disk stalls or the cluster is closed.
func (c *Cluster) untilStalled() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(c.ctx)
	go func() {
		defer cancel()
		for ctx.Err() == nil && c.disk.stalled() == 0 {
			sleep.For(ctx, c.timing.Tick)
		}
	}()
	return ctx, cancel
}

// errStalled is returned by Close when it did not wait for the disk.
var errStalled = errors.New("the disk takes no writes, so the log was not closed; nothing that was acknowledged is lost")
