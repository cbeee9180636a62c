package capacity

import (
	"runtime"
	"runtime/metrics"

	"jeton/internal/system/machine"
)

// MemoryRoom returns by how many bytes the live heap may grow within GOMEMLIMIT, the limits of the
// process's cgroups and the machine's available memory. It drops the ballast and runs the garbage
// collector before it returns less than wanted.
func MemoryRoom(wanted int64) int64 {
	if room := current().room(); room >= wanted {
		return room
	}
	dropBallast()
	runtime.GC()
	return current().room()
}

// entriesInFlight is how many log entries Raft sends at once to a member that lags.
const entriesInFlight = 128

// StagedMemory estimates what the text of a backup takes on a member if it is staged in entries of that size. The allocator
// rounds sizes up by an eighth.
func StagedMemory(text, entrySize int64) int64 {
	return (text + min(text, entriesInFlight*entrySize)) / 8 * 9
}

// usage is the memory of a process, in bytes.
type usage struct {
	heap      int64 // objects, including garbage
	held      int64 // all that the runtime has from the system
	free      int64 // what the system can still provide
	softLimit int64 // GOMEMLIMIT
	gcPercent int64 // GOGC
}

func current() usage {
	u := runtimeUsage()
	u.free = machine.FreeMemory()
	return u
}

// runtimeUsage leaves out what only the system knows.
func runtimeUsage() usage {
	samples := []metrics.Sample{
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
		{Name: "/gc/gomemlimit:bytes"},
		{Name: "/gc/gogc:percent"},
	}
	metrics.Read(samples)
	value := func(i int) int64 { return int64(min(samples[i].Value.Uint64(), machine.Unlimited)) }
	return usage{heap: value(0), held: value(1) - value(2), softLimit: value(3), gcPercent: value(4)}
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
