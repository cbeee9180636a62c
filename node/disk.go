package node

import (
	"fmt"
	"io/fs"
	"os"
	"time"

	"jeton/internal/system/machine"
	"jeton/internal/text/bytesize"
)

// A tenth of a disk should stay free, within these bounds. docs/operate/monitoring.md states the rule.
const (
	minReserve      = 64 << 20 // Raft's log file grows by up to 16 MiB at a time
	maxReserve      = 10 << 30
	maxInodeReserve = 100_000
)

// diskSpace is a measurement of the disk of path.data. The zero value is unknown.
type diskSpace struct {
	machine.Disk
	snapshot uint64 // size of the largest Raft snapshot
}

// known is also false if the file system reports -1 free blocks.
func (d diskSpace) known() bool { return d.Bytes > 0 && d.FreeBytes <= d.Bytes }

// warning says what the node's disk lacks and what to do, or returns "".
func (d diskSpace) warning(node string) string {
	// Raft writes a snapshot before it deletes an older one, and the state may have grown.
	reserve := max(min(d.Bytes/10, maxReserve), minReserve, 2*d.snapshot)
	size := func(bytes uint64) string { return bytesize.Rounded(int64(bytes)) }
	switch {
	case d.known() && d.FreeBytes < reserve:
		return fmt.Sprintf("the disk of path.data at %s is nearly full: %s of %s is free; free up space or enlarge the disk until %s is free",
			node, size(d.FreeBytes), size(d.Bytes), size(reserve))
	case d.known() && d.FreeInodes < min(d.Inodes/10, maxInodeReserve):
		return fmt.Sprintf("the disk of path.data at %s is nearly full: %d of %d inodes are free; delete files that you do not need, or enlarge the disk",
			node, d.FreeInodes, d.Inodes)
	}
	return ""
}

// watchDisk measures the disk in its own goroutine, so that a disk that hangs delays no health
// poll, scrape or upkeep.
func (n *Node) watchDisk() {
	for dir := n.opts.Settings.PathData; ; {
		n.disk.Store(&diskSpace{n.opts.Machine.Disk(dir), largestSnapshot(os.DirFS(dir))})
		select {
		case <-n.ctx.Done():
			return
		case <-time.After(n.opts.upkeepInterval()):
		}
	}
}

// diskSpace returns the latest measurement.
func (n *Node) diskSpace() diskSpace {
	if d := n.disk.Load(); d != nil {
		return *d
	}
	return diskSpace{}
}

// largestSnapshot returns the size of the largest snapshot in a data directory, or 0.
func largestSnapshot(data fs.FS) (size uint64) {
	files, _ := fs.Glob(data, raftDir+"/snapshots/*/state.bin") // only a malformed pattern is an error
	for _, file := range files {
		if info, err := fs.Stat(data, file); err == nil {
			size = max(size, uint64(info.Size()))
		}
	}
	return size
}
