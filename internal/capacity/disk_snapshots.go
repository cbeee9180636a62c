package capacity

import (
	"fmt"

	"jeton/internal/codes"
)

// Only a snapshot lets the log reuse its pages. While snapshots fail, as they do without inodes, every entry takes
// new space, and a full disk then has no room for the snapshot that would help.

// reportedAfter is how many snapshots must fail in succession for a warning.
const reportedAfter = 3

// failures are the snapshots that have failed in succession.
type failures struct {
	count  int
	latest error
}

// NoteSnapshot records how an attempt at a snapshot has ended. Only one goroutine may call it.
func (r *DiskReserve) NoteSnapshot(failure error) {
	switch {
	case r == nil:
	case failure == nil:
		r.failed.Store(nil)
	default:
		count := 1
		if before := r.failed.Load(); before != nil {
			count += before.count
		}
		r.failed.Store(&failures{count, failure})
	}
}

// CheckEdit returns a *DiskError if the disk is too full for ForChanges, and the latest snapshot has failed. It does not
// wait for further failures, because a flood of edits could take the reserve meanwhile.
func (r *DiskReserve) CheckEdit() error {
	if r == nil || r.failed.Load() == nil {
		return nil
	}
	d, lacks := r.raftLacks(ForChanges, 0)
	if !lacks {
		return nil
	}
	full := d.nearlyFull(r.Node)
	full.Cause += ", and its snapshots fail, so a team can only delete records, remove rules and roles, and disable accounts"
	return full
}

// SnapshotWarning reports snapshots that keep failing.
func (r *DiskReserve) SnapshotWarning() codes.Problem {
	f := r.failed.Load()
	if f == nil || f.count < reportedAfter {
		return codes.Problem{}
	}
	return codes.ProblemSnapshotsFail.At(r.Node, fmt.Sprintf("snapshots keep failing at %s, so its log grows with every change: %v", r.Node, f.latest),
		"check the free space, inodes, quota and permissions of path.data/"+snapshotDir+"; the node retries by itself")
}
