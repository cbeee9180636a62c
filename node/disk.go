package node

import (
	"time"

	"jeton/internal/capacity"
)

// watchDisk measures the disk in its own goroutine, so that a disk that hangs delays no health
// poll or scrape.
func (n *Node) watchDisk() {
	for {
		n.disk.Store(new(n.reserve.Measure()))
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(min(n.opts.upkeepInterval(), diskInterval)):
		}
	}
}

// diskInterval is short, so that `jeton status` soon explains a refusal, and soon confirms its remedy.
const diskInterval = 5 * time.Second

// diskSpace returns the latest measurement.
func (n *Node) diskSpace() capacity.DiskReading {
	if d := n.disk.Load(); d != nil {
		return *d
	}
	return capacity.DiskReading{}
}

// snapshotOverdue is auth.Config.SnapshotOverdue.
func (a *adapter) snapshotOverdue() bool {
	c := a.cluster.Load()
	return c != nil && c.SnapshotOverdue()
}

// auditSpace returns audit.Options.CheckSpace for a file of the audit log.
func (n *Node) auditSpace(file int) func(dir string, size int) error {
	return func(dir string, size int) error {
		use := capacity.ForBulkFiles
		switch {
		case n.ctx.Err() != nil:
			use = capacity.ForLastEvents
		case file == changesFile:
			use = capacity.ForChanges
		}
		return n.reserve.CheckWrite(use, dir, size)
	}
}
