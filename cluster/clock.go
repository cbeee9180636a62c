package cluster

import (
	"sync/atomic"
	"time"
)

// Reading is one look at a machine's clocks.
type Reading struct {
	// Boot is the time since some fixed moment. This clock keeps running while the
	// machine sleeps, and nobody sets it. Leases are measured on it.
	Boot time.Duration
	// Wall is the time since 1970. It only shows whether the boot clock stopped: see
	// maxSkew.
	Wall time.Duration
}

// systemClock reads this machine's clocks.
func systemClock() Reading {
	return Reading{Boot: sinceBoot(), Wall: time.Duration(time.Now().UnixNano())}
}

// SystemClock returns this machine's clocks in a form that is cheap enough to read for each request.
func SystemClock() func() Reading { return extrapolated(systemClock, goClock) }

// goClock reads Go's clocks, which need no system call. Its Boot stops while the machine sleeps.
func goClock() Reading {
	now := time.Now()
	return Reading{Boot: now.Sub(processStart), Wall: time.Duration(now.UnixNano())}
}

var processStart = time.Now()

// extrapolateFor is how long after a reading of the boot clock the next ones are extrapolated.
const extrapolateFor = time.Millisecond

// extrapolated returns a clock that reads the exact one only once in extrapolateFor, and otherwise
// adds the time that has passed on the cheap one. The boot clock needs a system call, which is
// slow on some virtual machines.
//
// The result is never behind the exact clock, so no lease lasts longer. That holds after a sleep
// too, because a sleep also advances the wall clock. To hide a sleep, somebody would have to set the
// wall clock back by about its length, within extrapolateFor of running time.
func extrapolated(exact, cheap func() Reading) func() Reading {
	var last atomic.Pointer[struct{ cheap, exact Reading }]
	return func() Reading {
		now := cheap()
		if l := last.Load(); l != nil {
			awake, wall := now.Boot-l.cheap.Boot, now.Wall-l.cheap.Wall
			if passed := max(awake, wall); min(awake, wall) >= 0 && passed < extrapolateFor {
				return Reading{Boot: l.exact.Boot + passed, Wall: now.Wall}
			}
		}
		reading := exact() // after now, so that a pause in between makes later results larger
		last.Store(&struct{ cheap, exact Reading }{now, reading})
		return reading
	}
}

// skew returns how far the wall clock is ahead of the boot clock.
func (r Reading) skew() time.Duration { return r.Wall - r.Boot }

// steady reads the clocks until two readings agree: a pause of this goroutine between
// the two clocks would look like a jump.
func steady(clock func() Reading) Reading {
	for last := clock(); ; {
		now := clock()
		if (now.skew() - last.skew()).Abs() < maxSkew/10 {
			return now
		}
		last = now
	}
}

// maxSkew is how much the distance between the two clocks may change during a lease.
// After a larger change, the machine may have been frozen together with its boot clock,
// or somebody may have set the wall clock. The two cannot be told apart.
const maxSkew = 50 * time.Millisecond

// driftShare is the part of a lease by which the clocks of two machines may differ at its
// end: 1/50, twice a rate error of 1 %, which is twenty times that of a synchronised
// clock.
const driftShare = 50

// margin is ε of docs/internals/consistency.md: a member ends its lease so much earlier than
// granted, and the leader waits so much longer.
func (t Timing) margin(lease time.Duration) time.Duration { return lease/driftShare + t.Grain }
