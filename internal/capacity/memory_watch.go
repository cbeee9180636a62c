package capacity

import (
	"sync/atomic"

	"jeton/internal/system/machine"
)

// This file, with memory_*.go, keeps a node's state within the node's memory. Every node holds the whole state, so
// all nodes would be killed together, and again at each start. The package judges the state's size and never the
// heap, because unauthenticated clients can enlarge the heap. docs/operate/memory.md states the rules.

// MemoryWatch follows the limits of one node. A nil MemoryWatch refuses nothing.
type MemoryWatch struct {
	Node    string // the node's name
	Machine machine.Machine
	Refuses bool // otherwise the node only warns
	// EntrySize is the usual size of a restore's log entries, in bytes.
	EntrySize int64
	// SmallestVoter returns the other voter whose Enforced limit is least, or 0. It may be nil.
	SmallestVoter func() (name string, limit int64)

	limits atomic.Pointer[limits]
}

type limits struct {
	machine.Memory
	configured int64 // see ConfiguredMemory
	restorable int64 // what MemoryRoom would return at an equal, empty node
}

// emptyHeap is more than the heap of a node without records, in bytes.
const emptyHeap = 8 << 20

// Measure reads the limits, adapts the garbage collector to them, and judges a state of that size. Call it before any
// other method, and then every few seconds.
func (w *MemoryWatch) Measure(size int64) MemoryReading {
	system := w.Machine.Memory()
	follow(system)
	empty := runtimeUsage()
	empty.heap, empty.held, empty.free = emptyHeap, 0, min(system.Limit, system.High)
	w.limits.Store(&limits{system, min(ConfiguredMemory(), machine.Unlimited), empty.room()})
	r := w.Read(size)
	if r.Low() {
		dropBallast()
	}
	return r
}

// Read judges a state of that size by the latest limits.
func (w *MemoryWatch) Read(size int64) MemoryReading {
	if w == nil {
		return MemoryReading{Size: size}
	}
	return MemoryReading{size, *w.limits.Load(), w}
}

// Enforced returns the limit by which this node refuses growth, or 0 if there is none.
func (w *MemoryWatch) Enforced() int64 {
	if r := w.Read(0); r.Known() && w.Refuses {
		return r.Limit
	}
	return 0
}

// MemoryReading compares a state with a node's limits. The zero value knows no limit.
type MemoryReading struct {
	Size int64 // of the state, in bytes
	limits
	watch *MemoryWatch
}

// Strictest returns the reading that decides about growth: that of the smallest voter, unless this node is as small. Every
// voter must store what any node accepts.
func (r MemoryReading) Strictest() MemoryReading {
	if r.watch == nil || r.watch.SmallestVoter == nil {
		return r
	}
	name, limit := r.watch.SmallestVoter()
	if limit == 0 || limit >= r.Limit {
		return r
	}
	const unknown = machine.Unlimited
	return MemoryReading{r.Size, limits{machine.Memory{Limit: limit, High: unknown}, unknown, unknown}, &MemoryWatch{Node: name, Refuses: r.watch.Refuses}}
}

// Known reports whether the system's limit is known.
func (r MemoryReading) Known() bool { return r.watch != nil && r.Limit < machine.Unlimited }

// capacity is the limit for warnings. A GOMEMLIMIT stands for the limit of which it is four fifths.
func (r MemoryReading) capacity() int64 { return min(r.Limit, r.High, r.configured/4*5) }

// Low reports whether a recovery may need more memory than the node has. Installing a snapshot takes a second copy of
// the state.
func (r MemoryReading) Low() bool {
	return r.watch != nil && (r.Size > r.capacity()/3 || StagedMemory(r.Size, r.watch.EntrySize) > r.restorable)
}

// Full reports whether the node refuses growth.
func (r MemoryReading) Full() bool { return r.Known() && r.watch.Refuses && r.Size >= r.Limit/3*2 }

// derivationRoom is what a node needs beside its state to derive a key of 64 MiB, in bytes. With much less, a node
// stalled for a minute.
const derivationRoom = 160 << 20

// CanDeriveKey reports whether the node can spare the memory to derive a key from a passphrase.
func (r MemoryReading) CanDeriveKey() bool {
	return !r.Known() || !r.Low() || r.Limit-r.Size >= derivationRoom
}

// Overfull reports whether the node also refuses a team's edits that take access away, if they enlarge the state. A team
// could otherwise kill all nodes by narrowing its trusts with long claims.
func (r MemoryReading) Overfull() bool { return r.Full() && r.Size >= r.Limit/4*3 }
