package cluster

import (
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/slowness"
)

// smallWrite is the size in bytes up to which a write of entries measures the disk, as the write of checkDisk does.
// A team can make larger writes slow.
const smallWrite = 32 << 10

func isSmall(entries []*raft.Log) bool {
	size := 0
	for _, entry := range entries {
		size += len(entry.Data)
	}
	return size <= smallWrite
}

// period is the shortest time between two measurements. It is a little shorter than the time between two checks.
func (d *diskWatch) period() time.Duration { return d.limit / 2 }

// measure is do for a small write. The time for which the write waits for its turn does not count. Members compare their
// disks by a write with two syncs, which is all that an idle member has. So a write with one sync counts double.
func (d *diskWatch) measure(write func() error, wentToJournal func() bool) error {
	return d.do(func() error {
		if err := write(); err != nil {
			return err
		}
		d.mu.Lock()
		defer d.mu.Unlock()
		d.measuredAt = time.Now()
		took := time.Since(d.undone.Load().since)
		if wentToJournal != nil && wentToJournal() {
			took *= 2
		}
		d.writes.Add(d.measuredAt, took, d.period())
		return nil
	})
}

// speed includes the write in progress, so that a disk that has just begun to hang does not count as fast.
func (d *diskWatch) speed() slowness.Disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	disk := d.writes.Disk()
	if undone := d.undone.Load(); undone != nil {
		disk.Worst = max(disk.Worst, time.Since(undone.since))
	}
	return disk
}

// slowAndInUse reports whether a check of the disk would only delay the entries that measure it anyway.
func (d *diskWatch) slowAndInUse() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	disk := d.writes.Disk()
	return disk.Unsteady() && time.Since(d.measuredAt) < d.limit && time.Since(*d.writtenAt.Load()) < d.limit
}
