package client

import (
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

// bootClock returns CLOCK_BOOTTIME, or nil if a sandbox does not provide it.
func bootClock() func() time.Duration {
	read := func() (time.Duration, bool) {
		const clockBoottime = 7
		var t syscall.Timespec
		_, _, err := syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&t)), 0)
		return time.Duration(t.Nano()), err == 0
	}
	if _, ok := read(); !ok {
		return nil
	}
	// The system call would be a quarter of a request's cost, so each reading is extrapolated for a
	// millisecond. The result is never too early, because a sleep advances the wall clock too.
	type reading struct {
		at   time.Time
		boot time.Duration
	}
	var last atomic.Pointer[reading]
	last.Store(new(reading))
	return func() time.Duration {
		now, l := time.Now(), last.Load()
		awake, wall := now.Sub(l.at), time.Duration(now.UnixNano()-l.at.UnixNano())
		if passed := max(awake, wall); min(awake, wall) >= 0 && passed < time.Millisecond {
			return l.boot + passed
		}
		boot, ok := read()
		if !ok {
			panic("jeton: CLOCK_BOOTTIME can no longer be read")
		}
		last.Store(&reading{now, boot})
		return boot
	}
}
