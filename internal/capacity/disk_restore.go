package capacity

// restoreCopies is how many times a staged record counts. A node stores the record in its log and in its two
// snapshots, and the reserve grows by two snapshots.
const restoreCopies = 5

// CheckRestore returns nil if that many bytes of a backup can be staged without taking the reserve.
func (r *DiskReserve) CheckRestore(bytes int64) *DiskError {
	needed := restoreCopies * int(bytes)
	d, lacks := r.raftLacks(ForChanges, needed)
	if !lacks {
		return nil
	}
	verdict := "is nearly full"
	if d.fits(ForChanges, 0) {
		verdict = "has too little room for this restore"
	}
	refusal := d.shortage(r.Node, verdict, uint64(needed))
	refusal.Remedy = "nothing was changed: " + refusal.Remedy
	return refusal
}
