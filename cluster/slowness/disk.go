package slowness

import (
	"slices"
	"time"
)

// A disk is slow if its writes take longer than diskFloor, and diskFactor times as long as those of its peers.
const (
	diskFloor  = 250 * time.Millisecond
	diskFactor = 10
)

// Disk has the best and the worst of three successive measurements of a small write. Best is zero if they are unknown,
// as for a node that has just started.
type Disk struct {
	Best  time.Duration `json:"best"`
	Worst time.Duration `json:"worst"`
}

// Slow reports whether all measurements exceed the floor.
func (d Disk) Slow() bool { return d.Best > diskFloor }

// Unsteady reports whether any measurement exceeds the floor.
func (d Disk) Unsteady() bool { return d.Worst > diskFloor }

// FarSlowerThan compares this disk at its best with the other disk at its worst. So a fault of shared storage blames
// neither disk, even while it begins or ends.
func (d Disk) FarSlowerThan(other Disk) bool {
	return d.Slow() && other.Best > 0 && d.Best > diskFactor*other.Worst
}

// Writes measures a disk. Each measurement is the quickest write of a period, so that a busy node is not judged by a
// shorter time than an idle node.
type Writes struct {
	measured [3]time.Duration
	quickest time.Duration // in the current period; 0 before its first write
	began    time.Time     // of the current period
}

// Add records a write that has just ended.
func (w *Writes) Add(now time.Time, took, period time.Duration) {
	if w.quickest == 0 || took < w.quickest {
		w.quickest = max(1, took)
	}
	if now.Sub(w.began) >= period {
		*w = Writes{measured: [3]time.Duration{w.measured[1], w.measured[2], w.quickest}, began: now}
	}
}

// Disk returns the latest measurements.
func (w *Writes) Disk() Disk {
	return Disk{Best: slices.Min(w.measured[:]), Worst: slices.Max(w.measured[:])}
}
