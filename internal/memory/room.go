// Package memory estimates how much more data this process can keep in memory.
package memory

import (
	"math"
	"os"
	"runtime"
	"runtime/metrics"
)

// Room returns by how many bytes the live heap may grow within GOMEMLIMIT, the limits of the
// process's cgroups and the machine's available memory. It runs the garbage collector before
// it returns less than wanted.
func Room(wanted int64) int64 {
	if room := current().room(); room >= wanted {
		return room
	}
	runtime.GC()
	return current().room()
}

// unlimited stands for no limit. Adding a size to it does not overflow.
const unlimited = math.MaxInt64 / 4

// usage is the memory of a process, in bytes.
type usage struct {
	heap      int64 // objects, including garbage
	held      int64 // all that the runtime has from the system
	free      int64 // what the system can still provide
	softLimit int64 // GOMEMLIMIT
	gcPercent int64 // GOGC
}

func current() usage {
	samples := []metrics.Sample{
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
		{Name: "/gc/gomemlimit:bytes"},
		{Name: "/gc/gogc:percent"},
	}
	metrics.Read(samples)
	value := func(i int) int64 { return int64(min(samples[i].Value.Uint64(), unlimited)) }
	return usage{heap: value(0), held: value(1) - value(2), free: free(os.DirFS("/")), softLimit: value(3), gcPercent: value(4)}
}

func (u usage) room() int64 {
	limit := u.softLimit
	if system := u.held + u.free; system < limit {
		// The collector does not know the system's limit, so it lets garbage grow by GOGC
		// percent of the live heap.
		limit = system / (100 + u.gcPercent) * 100
	}
	// A fifth is left for stacks, requests and the collector itself.
	return max(0, limit/5*4-u.heap)
}
