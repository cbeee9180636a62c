package cluster

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheSystemClockNeverGoesBack(t *testing.T) {
	t.Parallel()
	before := systemClock()
	for range 100_000 {
		now := systemClock()
		if now.Boot < before.Boot {
			t.Fatalf("from %s to %s", before.Boot, now.Boot)
		}
		before = now
	}
}

func TestTheSystemClockKeepsTime(t *testing.T) {
	t.Parallel()
	const span = 300 * time.Millisecond
	startTime, start := time.Now(), systemClock()
	var now Reading
	eventually(t, "the clock to go on", func() bool {
		now = systemClock()
		return now.Boot >= start.Boot+span
	})
	// Measured around the clock's readings, so that a pause of the test does no harm.
	if passed := time.Since(startTime); passed < span-20*time.Millisecond {
		t.Errorf("the clock says %s, and only %s passed", now.Boot-start.Boot, passed)
	}
	if ahead := now.Wall - start.Wall; ahead < span-maxSkew {
		t.Errorf("the wall clock advanced by %s and the boot clock by %s", ahead, now.Boot-start.Boot)
	}
}

func TestTheWallClockIsTheTimeOfDay(t *testing.T) {
	t.Parallel()
	before := time.Now().UnixNano()
	wall := int64(systemClock().Wall)
	if after := time.Now().UnixNano(); wall < before || wall > after {
		t.Errorf("%d is not between %d and %d", wall, before, after)
	}
}

func TestAnExtrapolatedClockIsNeverBehindTheExactOne(t *testing.T) {
	t.Parallel()
	var exact, cheap Reading
	run := func(d time.Duration) { exact.Boot, cheap.Boot, cheap.Wall = exact.Boot+d, cheap.Boot+d, cheap.Wall+d }
	random, systemCalls := rand.New(rand.NewPCG(1, 2)), 0
	some := func() time.Duration { return time.Duration(random.Int64N(1 << random.IntN(30))) }
	clock := extrapolated(func() Reading {
		systemCalls++
		run(some()) // the goroutine pauses between the clocks
		return Reading{Boot: exact.Boot, Wall: cheap.Wall}
	}, func() Reading { return cheap })
	const readings = 100_000
	for range readings {
		switch d := some(); random.IntN(10) {
		case 0: // the machine sleeps
			exact.Boot, cheap.Wall = exact.Boot+d, cheap.Wall+d
		case 1: // somebody sets the time; only a sleep in the same millisecond could hide behind that
			cheap.Wall += time.Second * time.Duration(1-2*random.IntN(2))
		default:
			run(d)
		}
		if now := clock(); now.Boot < exact.Boot || now.Boot > exact.Boot+extrapolateFor || now.Wall != cheap.Wall {
			t.Fatalf("%+v, but the boot clock shows %v and the wall clock %v", now, exact.Boot, cheap.Wall)
		}
	}
	if systemCalls > readings*3/4 {
		t.Errorf("%d system calls for %d readings", systemCalls, readings)
	}
}

func TestTheMarginCoversClockDrift(t *testing.T) {
	t.Parallel()
	const rate = 0.01 // the error of each clock
	timing := Timing{}.withDefaults()
	for _, length := range []time.Duration{time.Second, 5 * time.Second, time.Minute, 24 * time.Hour} {
		margin := timing.margin(length)
		if apart := time.Duration(2 * rate * float64(length)); margin < apart+timing.Grain {
			t.Errorf("%s for a lease of %s, during which two clocks can drift apart by %s", margin, length, apart)
		}
		// The member's lease is shorter by the margin. It must remain useful.
		if margin > length/5 {
			t.Errorf("%s of a lease of %s", margin, length)
		}
	}
}

// The two clocks drift as far as allowed, and the request takes a random time.
func TestALeaseExpiresAtTheMemberFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLoneLeader(t, "a")
		for range 2000 {
			length := time.Duration(1+rand.Int64N(60_000)) * time.Millisecond
			l.settings(Freshness{Lease: max(time.Second, length)})
			r := &leaderTerm{term: l.leaderTermNow().term, settled: l.configuration(), grants: map[string]grant{}}
			asked := time.Duration(rand.Int64N(int64(time.Minute))) // until the leader granted it
			member := newLone()
			request := member.leases.request()
			granted, _ := l.grant(r, "a")
			leaderEnds := r.grants["a"].lease - l.clock.read().Boot
			ends := member.leases.leaseOf(promise{request: request, answer: readAnswer{Lease: granted}}).until - request.at.Boot
			// In real time: the member's clock is slow, and the leader's is fast.
			if slow, fast := float64(ends)/0.99, float64(asked)+float64(leaderEnds)/1.01; slow > fast {
				t.Fatalf("a lease of %s expires at the member after %s, at the leader after %s", granted, time.Duration(slow), time.Duration(fast))
			}
			member.cancel()
		}
	})
}

func TestAJumpOfTheWallClockEndsTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			about      string
			boot, wall time.Duration
			ends       bool
		}{
			{"both advance", time.Second, time.Second, false},
			{"a little apart", time.Second, time.Second + maxSkew, false},
			{"the machine was frozen", 0, time.Second, true},
			{"slightly too far ahead", 0, maxSkew + 1, true},
			{"set back", 0, -time.Minute, true},
		} {
			l := newLone()
			stale := l.leases.request() // before the jump
			l.installLease(l.leases.request(), granted(0))
			l.clock.put(c.boot, c.wall)
			if holds := l.Permit().Lease; holds == c.ends {
				t.Errorf("%s: a lease is %v", c.about, holds)
			}
			anomalies := uint64(0)
			if c.ends {
				anomalies = 1
			}
			if n := l.leases.anomalies.Load(); l.Permit().Lease == c.ends || n != anomalies {
				t.Errorf("%s: counted %d times", c.about, n)
			}
			l.clock.put(0, c.boot-c.wall) // somebody corrects the wall clock
			if l.installLease(stale, granted(0)); c.ends && l.Permit().Lease {
				t.Errorf("%s: a lease that was requested before the jump was installed after it", c.about)
			}
			if l.installLease(l.leases.request(), granted(0)); !l.Permit().Lease {
				t.Errorf("%s: no new lease", c.about)
			}
			l.cancel()
		}
	})
}

func TestAPauseBetweenTheTwoClocksIsNoJump(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone()
		defer l.cancel()
		l.installLease(l.leases.request(), granted(0))
		looks := 0
		l.cfg.Clock = func() Reading {
			now := l.clock.read()
			if looks++; looks == 1 {
				now.Wall += time.Second // read later than the other clock
			}
			return now
		}
		l.leases.clock = l.cfg.Clock
		if !l.Permit().Lease || l.leases.anomalies.Load() != 0 || looks != 2 {
			t.Errorf("after %d readings, the lease was dropped although the clocks agree", looks)
		}
	})
}

func TestAPauseDuringARequestDoesNotEndTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for paused := 1; paused <= 3; paused++ { // at which reading of the request
			l := newLone()
			looks := 0
			l.cfg.Clock = func() Reading {
				now := l.clock.read()
				if looks++; looks == paused {
					now.Wall += time.Second
				}
				return now
			}
			asked := l.leases.request()
			l.cfg.Clock = l.clock.read
			l.installLease(asked, granted(0))
			if !l.Permit().Lease || l.leases.anomalies.Load() != 0 {
				t.Errorf("a pause at reading %d: the lease was dropped although the clocks agree", paused)
			}
			l.cancel()
		}
	})
}

func TestAClockJumpDuringARequestPreventsTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone()
		defer l.cancel()
		asked := l.leases.request()
		l.clock.put(0, time.Second)
		l.installLease(asked, granted(0))
		if l.Permit().Lease {
			t.Error("a lease although the clock jumped during the request")
		}
	})
}

// BenchmarkPermit is the cost of the lease for each answer. Compare BenchmarkTimeNow, one
// reading of Go's clock.
func BenchmarkPermit(b *testing.B) {
	l := newLone()
	defer l.cancel()
	l.cfg.Clock, l.leases.clock = systemClock, extrapolated(systemClock, goClock)
	l.leases.install(l.leases.leaseOf(promise{request: l.leases.request(), answer: readAnswer{Lease: time.Hour}}), 0)
	b.ReportAllocs()
	for b.Loop() {
		if !l.Permit().Lease {
			b.Fatal("no lease")
		}
	}
}

func BenchmarkTimeNow(b *testing.B) {
	b.ReportAllocs()
	var now time.Time
	for b.Loop() {
		now = time.Now()
	}
	_ = now
}
