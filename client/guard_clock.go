package client

import (
	"log/slog"
	"sync/atomic"
	"time"
)

// An instant is a reading of both clocks. A deadline has passed as soon as either clock says so, because a machine
// that was frozen together with its boot clock notices that only by the wall clock.
type instant struct {
	boot time.Duration
	wall time.Time
}

// add returns a deadline. It strips the monotonic reading, so that comparisons use the wall clock.
func (t instant) add(d time.Duration) instant { return instant{t.boot + d, t.wall.Round(0).Add(d)} }

func (t instant) before(deadline instant) bool {
	return t.boot < deadline.boot && t.wall.Before(deadline.wall)
}

// bootClock returns a clock that keeps running while the machine sleeps, or nil if read does not work.
// The nodes read such a clock through golang.org/x/sys, on which this module must not depend.
func bootClock(read func() (time.Duration, bool), log *slog.Logger) func() time.Duration {
	if _, ok := read(); !ok {
		log.Warn("this system has no clock that runs while the machine sleeps, so this guard asks a node about every request, " +
			"and ignores the service's outage time; run it on Linux, macOS or Windows, or set GuardOptions.Clock in a Go program")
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
			panic("jeton: the boot clock can no longer be read")
		}
		last.Store(&reading{now, boot})
		return boot
	}
}
