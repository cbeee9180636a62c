package raftstore

import "sync/atomic"

// growthStep is how many bytes of entries make Grown receive a value.
const growthStep = 256 << 10

// byteCount counts the bytes of the applied entries, including those that a start replays.
type byteCount struct {
	applied atomic.Uint64
	saved   atomic.Uint64 // the value of applied at the last snapshot
	overdue atomic.Uint64 // see SetOverdueAbove
	grown   chan struct{}
}

func (b *byteCount) add(bytes uint64) {
	if b.applied.Add(bytes)%growthStep < bytes { // the sum has passed a step
		select {
		case b.grown <- struct{}{}:
		default:
		}
	}
}

// UnsavedBytes returns the size of the entries that were applied since the last snapshot.
func (f *FSM) UnsavedBytes() uint64 {
	saved := f.bytes.saved.Load() // first, because both grow
	return f.bytes.applied.Load() - saved
}

// Grown receives a value whenever UnsavedBytes has grown by about 256 KiB.
func (f *FSM) Grown() <-chan struct{} { return f.bytes.grown }

// SetOverdueAbove sets the UnsavedBytes above which a snapshot is overdue; 0 is no limit.
func (f *FSM) SetOverdueAbove(bytes uint64) { f.bytes.overdue.Store(bytes) }

// Overdue reports whether a snapshot is overdue. An overdue snapshot is written at full speed.
func (f *FSM) Overdue() bool {
	limit := f.bytes.overdue.Load()
	return limit > 0 && f.UnsavedBytes() > limit
}
