package capacity

import (
	"cmp"
	"io"
	"path/filepath"
	"slices"

	"jeton/internal/system/machine"
)

// Raft writes to these directories of path.data. Each can be a mount point, or a link to a different disk.
const (
	logDir      = "raft"
	snapshotDir = "raft/snapshots"
)

// disks measures path.data, and each of Raft's directories that is not on its parent's disk.
func (r *DiskReserve) disks() []DiskReading {
	disks := []DiskReading{r.measure(r.Dir)}
	for _, dir := range []string{logDir, snapshotDir} {
		if d := r.measure(filepath.Join(r.Dir, dir)); !alike(d.Disk, disks[len(disks)-1].Disk) {
			d.below = dir
			disks = append(disks, d)
		}
		disks[len(disks)-1].holdsRaft = true
	}
	return disks
}

// alike reports whether two measurements can be of one disk, which may have been written to between them. Device
// numbers cannot decide that, because a project quota divides a device, and btrfs gives one disk several numbers. Taking
// two disks for one changes only the name in a message, because both are equally full.
func alike(a, b machine.Disk) bool {
	const bytes, inodes = 1 << 20, 8
	return a.Bytes == b.Bytes && distance(a.FreeBytes, b.FreeBytes) < bytes && distance(a.FreeInodes, b.FreeInodes) < inodes
}

func distance(a, b uint64) uint64 { return max(a, b) - min(a, b) }

// Measure measures the disks of path.data now. It returns the disk with the least free space, but prefers a disk
// that causes a warning.
func (r *DiskReserve) Measure() DiskReading {
	disks := slices.DeleteFunc(r.disks(), func(d DiskReading) bool { return !d.Known() })
	if len(disks) == 0 {
		return DiskReading{}
	}
	slices.SortFunc(disks, func(a, b DiskReading) int { return cmp.Compare(a.FreeBytes, b.FreeBytes) })
	low := slices.IndexFunc(disks, func(d DiskReading) bool { return d.Warning(r.Node).Exists() })
	return disks[max(0, low)]
}

// raftLacks returns a disk with Raft's files that has too little room for a use of that size, if there is such a disk.
func (r *DiskReserve) raftLacks(use DiskUse, size int) (full DiskReading, lacks bool) {
	if r == nil {
		return DiskReading{}, false
	}
	for _, d := range r.disks() {
		if d.holdsRaft && !d.fits(use, size) {
			return d, true
		}
	}
	return DiskReading{}, false
}

// SnapshotWriter is Writer for the file of a snapshot.
func (r *DiskReserve) SnapshotWriter(file io.Writer) io.Writer {
	if r == nil {
		return file
	}
	return r.Writer(ForSnapshots, filepath.Join(r.Dir, snapshotDir), file)
}

// Name says which disk was measured, as in "the disk of path.data/raft".
func (d DiskReading) Name() string {
	if d.below == "" {
		return "the disk of path.data"
	}
	return "the disk of path.data/" + d.below
}
