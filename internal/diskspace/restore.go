package diskspace

import (
	"fmt"

	"jeton/internal/text/bytesize"
)

// restoreCopies is how many times a staged record counts. A node stores the record in its log and in its two
// snapshots, and the reserve grows by two snapshots.
const restoreCopies = 5

// CheckRestore returns nil if that many bytes of a backup can be staged without taking the reserve.
func (r *Reserve) CheckRestore(bytes int64) *Error {
	needed := restoreCopies * int(bytes)
	d, lacks := r.raftLacks(Changes, needed)
	if !lacks {
		return nil
	}
	size := func(bytes uint64) string { return bytesize.Rounded(int64(bytes)) }
	cause := d.nearlyFull(r.Node).Cause
	if d.fits(Changes, 0) {
		cause = fmt.Sprintf("%s at %s has too little room for this restore: %s of %s is free", d.Name(), r.Node, size(d.FreeBytes), size(d.Bytes))
	}
	return &Error{cause, "nothing was changed: free up space or enlarge the disk until " + size(d.wanted()+uint64(needed)) + " is free"}
}
