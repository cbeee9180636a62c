package capacity

import (
	"fmt"
	"io"
	"sync/atomic"

	"jeton/internal/codes"
	"jeton/internal/system/machine"
	"jeton/internal/text/bytesize"
)

// This file, with disk_*.go, keeps a reserve on the disks of path.data, so that Raft can always store a login or a
// revocation. Each node decides from its own disk, so one full replica stops nobody else. Space that cannot be
// measured refuses nothing. docs/operate/disk.md states the rules.

// DiskUse is a reason to write to the disk. As the disk fills, the uses are refused in this order.
type DiskUse int

const (
	// ForBulkFiles are backups, uploads and routine audit events. They stop first, to leave a margin for changes.
	ForBulkFiles DiskUse = iota
	// ForChanges are the log entries that can wait, and the audit events of changes.
	ForChanges
	// ForLastEvents are the audit events that a stopping node would otherwise lose.
	ForLastEvents
	// ForSnapshots may use the reserve, because they free the log's pages. They leave room for the next log entries.
	ForSnapshots
)

// leaves returns how many bytes must stay free after the use. Raft writes a snapshot before it deletes an older
// snapshot, and the state may have grown. Its log's file grows by 16 MiB at a time.
func (u DiskUse) leaves(snapshot uint64) uint64 {
	return [...]uint64{
		ForBulkFiles:  2*snapshot + 48<<20,
		ForChanges:    2*snapshot + 32<<20,
		ForLastEvents: 8 << 20,
		ForSnapshots:  2 << 20,
	}[u]
}

// DiskError refuses a write for the sake of the disk.
type DiskError struct{ Cause, Remedy string }

func (e *DiskError) Error() string { return e.Cause + "; " + e.Remedy }

// DiskReserve watches the disk of one node. A nil DiskReserve refuses nothing.
type DiskReserve struct {
	Node    string // the node's name
	Dir     string // path.data
	Machine machine.Machine

	snapshot atomic.Uint64
	failed   atomic.Pointer[failures] // nil unless the latest snapshot has failed
}

// SetSnapshot records the size of the newest snapshot, on which the reserve depends.
func (r *DiskReserve) SetSnapshot(bytes uint64) {
	if r != nil {
		r.snapshot.Store(bytes)
	}
}

func (r *DiskReserve) measure(dir string) DiskReading {
	return DiskReading{Disk: r.Machine.Disk(dir), snapshot: r.snapshot.Load()}
}

// Check returns a *DiskError if a disk with Raft's files is too full for the use.
func (r *DiskReserve) Check(use DiskUse) error {
	if full, lacks := r.raftLacks(use, 0); lacks {
		return full.nearlyFull(r.Node)
	}
	return nil
}

// CheckWrite returns a *DiskError if a write of that size into dir would leave too little room on a disk of
// path.data. No portable call tells whether two directories share a disk, so the write is refused only if both
// directories lack room.
func (r *DiskReserve) CheckWrite(use DiskUse, dir string, size int) error {
	if r == nil || r.measure(dir).fits(use, size) {
		return nil
	}
	for _, data := range r.disks() {
		if !data.fits(use, size) {
			return data.nearlyFull(r.Node)
		}
	}
	return nil
}

// Writer returns a writer to a file in dir that calls CheckWrite before each write.
func (r *DiskReserve) Writer(use DiskUse, dir string, file io.Writer) io.Writer {
	return checkedWriter{r, use, dir, file}
}

type checkedWriter struct {
	reserve *DiskReserve
	use     DiskUse
	dir     string
	file    io.Writer
}

// Write implements io.Writer.
func (w checkedWriter) Write(p []byte) (int, error) {
	if err := w.reserve.CheckWrite(w.use, w.dir, len(p)); err != nil {
		return 0, err
	}
	return w.file.Write(p)
}

// DiskReading is a measurement of a disk. The zero value is unknown.
type DiskReading struct {
	machine.Disk
	snapshot  uint64
	below     string // the directory in path.data at which the disk begins; "" for path.data itself
	holdsRaft bool   // the disk has Raft's log or its snapshots
}

// Known is also false if the file system reports -1 free blocks.
func (d DiskReading) Known() bool { return d.Bytes > 0 && d.FreeBytes <= d.Bytes }

func (d DiskReading) fits(use DiskUse, size int) bool {
	return !d.Known() || d.FreeBytes >= use.leaves(d.snapshot)+uint64(size)
}

// A tenth of a disk should stay free, within these bounds.
const (
	warningMargin   = 16 << 20 // before the first refusal
	maxWanted       = 10 << 30
	maxWantedInodes = 100_000
)

// wanted returns how many free bytes the disk needs to cause no warning.
func (d DiskReading) wanted() uint64 {
	return max(min(d.Bytes/10, maxWanted), ForBulkFiles.leaves(d.snapshot)+warningMargin)
}

func (d DiskReading) nearlyFull(node string) *DiskError { return d.shortage(node, "is nearly full", 0) }

// shortage states the verdict on the disk, and asks for extra bytes beyond those that end the warning.
func (d DiskReading) shortage(node, verdict string, extra uint64) *DiskError {
	size := func(bytes uint64) string { return bytesize.Rounded(int64(bytes)) }
	return &DiskError{
		Cause:  fmt.Sprintf("%s at %s %s: %s of %s is free", d.Name(), node, verdict, size(d.FreeBytes), size(d.Bytes)),
		Remedy: fmt.Sprintf("free up space or enlarge the disk until %s is free", size(d.wanted()+extra)),
	}
}

// Warning says what the node's disk lacks and what to do.
func (d DiskReading) Warning(node string) codes.Problem {
	switch {
	case d.Known() && d.FreeBytes < d.wanted():
		full := d.nearlyFull(node)
		if d.holdsRaft && !d.fits(ForChanges, 0) {
			full.Cause += ", so the node refuses restores, imports, call statistics, and teams' new records and large changes"
		}
		if !d.fits(ForBulkFiles, 0) {
			full.Cause += ", and any backups and audit log on that disk are paused"
		}
		return codes.ProblemDiskLow.At(node, full.Cause, full.Remedy)
	case d.Known() && d.FreeInodes < min(d.Inodes/10, maxWantedInodes):
		return codes.ProblemDiskLow.At(node, fmt.Sprintf("%s at %s is nearly full: %d of %d inodes are free", d.Name(), node, d.FreeInodes, d.Inodes),
			"delete files that you do not need, or enlarge the disk")
	}
	return codes.Problem{}
}
