package capacity

import (
	"fmt"
	"math"
	"runtime/debug"
	"strings"
	"testing"

	"jeton/internal/system/machine"
)

const mib, none = 1 << 20, machine.Unlimited

// startWatch sets up the process as `jeton start` does. A goMemLimit of 0 stands for an unset GOMEMLIMIT.
func startWatch(t *testing.T, system *machine.Memory, goMemLimit int64) *MemoryWatch {
	limit, percent := debug.SetMemoryLimit(math.MaxInt64), debug.SetGCPercent(33)
	t.Cleanup(func() {
		following.Store(false)
		dropBallast()
		debug.SetMemoryLimit(limit)
		debug.SetGCPercent(percent)
	})
	if goMemLimit != 0 {
		debug.SetMemoryLimit(goMemLimit)
	}
	if goMemLimit != math.MaxInt64 { // GOMEMLIMIT=off
		FollowMemoryLimit()
	}
	return &MemoryWatch{Node: "node1", Refuses: true, EntrySize: 256 << 10, Machine: machine.Machine{MeasureMemory: func() machine.Memory { return *system }}}
}

func TestTheThresholds(t *testing.T) {
	const never = 100_000
	for _, c := range []struct {
		name                    string
		limit, high, goMemLimit int64
		low, full               int64 // the first MiB
		text                    string
	}{
		{"a container", 256 * mib, none, 0, 86, 171, "give node1 at least 512mb of memory, or"},
		{"the chart", 1024 * mib, none, 819 * mib, 342, 683, "; give node1 at least 1.5gb of memory and set GOMEMLIMIT=1228MiB at node1, or"},
		{"GOMEMLIMIT=off", 256 * mib, none, math.MaxInt64, 86, 171, "at least 512mb of memory, or"},
		{"a lower GOMEMLIMIT only warns", 1024 * mib, none, 240 * mib, 101, 683, "; set GOMEMLIMIT=409MiB at node1, or"},
		{"a lower memory.high only warns", 1024 * mib, 300 * mib, 0, 101, 683, "; raise memory.high at node1 to 512mb, or"},
		{"a restore refuses less than a third", 128 * mib, none, 0, 34, 86, "34mb of the 128mb of memory at node1"},
		{"GOMEMLIMIT without a known limit", none, none, 240 * mib, 101, never, "101mb of the 240mb of GOMEMLIMIT at node1"},
		{"no limit", none, none, 0, never, never, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := startWatch(t, &machine.Memory{Limit: c.limit, High: c.high}, c.goMemLimit)
			w.Measure(0)
			first := func(holds func(MemoryReading) bool) (size int64) {
				for size < never && !holds(w.Read(size*mib)) {
					size++
				}
				return size
			}
			if low, full := first(MemoryReading.Low), first(MemoryReading.Full); low != c.low || full != c.full {
				t.Errorf("it warns from %d MiB and refuses from %d, want %d and %d", low, full, c.low, c.full)
			}
			if warning := w.Read(c.low * mib).Warning("").String(); !strings.Contains(warning, c.text) {
				t.Errorf("the warning is %q, want %q", warning, c.text)
			}
		})
	}
}

func TestGosLimitFollowsAResizeButDoesNotLimitConnections(t *testing.T) {
	system := &machine.Memory{High: none}
	w := startWatch(t, system, 0)
	for _, step := range []struct{ limit, want int64 }{{1000 * mib, 800 * mib}, {500 * mib, 400 * mib}, {none, 400 * mib}} {
		system.Limit = step.limit
		w.Measure(0)
		if got := debug.SetMemoryLimit(-1); got != step.want || ConfiguredMemory() != math.MaxInt64 {
			t.Errorf("under a limit of %d, Go's is %d, want %d; connections follow %d", step.limit, got, step.want, ConfiguredMemory())
		}
	}
}

func TestGosLimitIsTheLesserOfGOMEMLIMITAndFourFifths(t *testing.T) {
	system := &machine.Memory{High: none}
	w := startWatch(t, system, 819*mib)
	for _, step := range []struct{ limit, want int64 }{{1024 * mib, 819 * mib}, {250 * mib, 200 * mib}, {2048 * mib, 819 * mib}} {
		system.Limit = step.limit
		w.Measure(0)
		if got := debug.SetMemoryLimit(-1); got != step.want || ConfiguredMemory() != 819*mib {
			t.Errorf("under a limit of %d, Go's is %d, want %d; connections follow %d", step.limit, got, step.want, ConfiguredMemory())
		}
	}
}

func TestAGivenGOMEMLIMITStays(t *testing.T) {
	for _, given := range []int64{300 * mib, math.MaxInt64} {
		t.Run(fmt.Sprint(given), func(t *testing.T) {
			startWatch(t, &machine.Memory{Limit: 1000 * mib, High: none}, given).Measure(0)
			if got := debug.SetMemoryLimit(-1); got != given || ConfiguredMemory() != given {
				t.Errorf("Go's limit is %d, and connections follow %d, want %d", got, ConfiguredMemory(), given)
			}
		})
	}
}

func TestTheBallastGoesAtTheWarningOrUnderASmallLimit(t *testing.T) {
	for _, c := range []struct {
		limit, size int64
		kept        bool
	}{{256 * mib, 80 * mib, true}, {256 * mib, 90 * mib, false}, {128 * mib, 0, false}} {
		w := startWatch(t, &machine.Memory{Limit: c.limit, High: none}, 0)
		KeepBallast(48 * mib)
		w.Measure(c.size)
		if kept := ballast.Load() != nil; kept != c.kept {
			t.Errorf("with a state of %d under a limit of %d, the ballast is kept: %v", c.size, c.limit, kept)
		}
	}
}
