package cluster

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"jeton/cluster/peer"
)

// term5 is the length of a lease in these tests. It expires at the member after 4.8 s.
const (
	term5     = 5 * time.Second
	termTaken = term5 - term5/driftShare - 100*time.Millisecond
)

func granted(index uint64) readAnswer {
	return readAnswer{logPosition: logPosition{Index: index}, Lease: term5}
}

func TestALeaseBeginsWhenItIsRequested(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone()
		defer l.cancel()
		if l.Permit() != (peer.ReadPermit{}) {
			t.Error("a permit before any request")
		}
		asked := l.leases.request()
		l.clock.advance(3 * time.Second) // until the answer arrives
		l.installLease(asked, granted(0))
		l.clock.advance(termTaken - 3*time.Second - 1)
		if !l.Permit().Lease {
			t.Error("the lease ended before its time")
		}
		l.clock.advance(1)
		if l.Permit().Lease {
			t.Error("the lease is valid for longer than its length after the request")
		}
	})
}

func TestALeaseWaitsUntilTheMachineHoldsTheIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone()
		defer l.cancel()
		l.reach(6)
		go l.installLease(l.leases.request(), granted(7))
		synctest.Wait()
		if l.Permit().Lease {
			t.Error("a lease although the machine lacks the index")
		}
		l.reach(7)
		synctest.Wait()
		if !l.Permit().Lease {
			t.Error("no lease although the machine holds the index")
		}
	})
}

func TestALeaseIsDroppedIfItsIndexComesTooLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone()
		defer l.cancel()
		before := time.Now()
		l.installLease(l.leases.request(), granted(7))
		if waited := time.Since(before); waited != term5 {
			t.Errorf("waited for %s", waited)
		}
		l.reach(7)
		if l.Permit().Lease {
			t.Error("a lease that has expired")
		}
	})
}

func TestALeaseIsForTheStateAtItsRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone()
		defer l.cancel()
		l.reach(7)
		asked := l.leases.request()
		l.restoreEarlier(7) // another state of the same index
		l.installLease(asked, granted(7))
		if l.Permit().Lease {
			t.Error("a lease from before the restore is valid after it")
		}
		l.installLease(l.leases.request(), granted(7))
		if p := l.Permit(); !p.Lease || p.Epoch != 1 {
			t.Errorf("%+v, want a lease for the restored state", p)
		}
		l.restoreEarlier(5)
		if _, epoch := l.machine.Position(); l.Permit().Epoch == epoch {
			t.Error("the lease is valid for another state")
		}
	})
}

// lateRestore is a machine that restores an earlier state right after each Wait.
type lateRestore struct {
	*machine
	restore func()
}

func (m lateRestore) Wait(ctx context.Context, index uint64) error {
	err := m.machine.Wait(ctx, index)
	m.restore()
	return err
}

func TestARestoreDuringTheWaitPreventsTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone()
		defer l.cancel()
		l.reach(7)
		l.cfg.Machine = lateRestore{l.machine, func() { l.restoreEarlier(3) }}
		l.installLease(l.leases.request(), granted(7))
		if l.Permit().Lease {
			t.Error("a lease for a state at index 3 instead of 7")
		}
	})
}

func TestARemovedNodeInstallsNoLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for about, learns := range map[string]func(l *lone){
			"a majority said so": func(l *lone) { l.ownRemoval.learn() },
			"its own state says so": func(l *lone) {
				l.machine.do(command{Op: opRetire, Node: peer.Node{ID: "self"}})
			},
			"it was asked what it holds": func(l *lone) {
				l.machine.do(command{Op: opRetire, Node: peer.Node{ID: "self"}})
				if _, err := l.barriers.holds(t.Context(), "leader", []byte(`{"index":1}`)); err != nil {
					t.Error(err)
				}
				if l.Permit().Lease {
					t.Error("it confirmed its own removal, and still has a lease")
				}
			},
		} {
			l := newScripted(t, "self", "a", "b").lone
			l.reach(1)
			l.installLease(l.leases.request(), granted(0))
			before := l.leases.request()
			learns(l)
			l.clock.advance(term5)
			before.at = l.clock.read() // or the lease would have expired
			l.installLease(before, granted(0))
			if l.Permit().Lease {
				t.Errorf("%s: it installed a lease that it had requested before", about)
			}
			if l.installLease(l.leases.request(), granted(0)); l.Permit().Lease {
				t.Errorf("%s: it installed another lease", about)
			}
			l.cancel()
		}
	})
}

func TestTheLaterLeaseIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone()
		defer l.cancel()
		first := l.leases.request()
		l.clock.advance(time.Second)
		l.installLease(l.leases.request(), granted(0))
		l.installLease(first, granted(0))
		l.clock.advance(termTaken - 1)
		if !l.Permit().Lease {
			t.Error("an earlier lease replaced a later one")
		}
		if n := l.leases.taken.Load(); n != 1 {
			t.Errorf("%d leases were installed, want 1", n)
		}
	})
}

func TestStaleAnswersHaveTheirOwnLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone()
		defer l.cancel()
		answer := granted(0)
		l.installLease(l.leases.request(), answer)
		if l.Permit().Stale {
			t.Error("stale answers that the settings do not allow")
		}
		l.clock.advance(1)
		answer.Stale = time.Minute
		l.installLease(l.leases.request(), answer)
		l.clock.advance(term5)
		if p := l.Permit(); p.Lease || !p.Stale {
			t.Errorf("after the lease: %+v", p)
		}
		l.clock.advance(time.Minute - term5 - l.timing.margin(time.Minute))
		if l.Permit().Stale {
			t.Error("stale answers for too long")
		}
	})
}

func TestPermitAllocatesNothing(t *testing.T) {
	l := newLone()
	defer l.cancel()
	l.cfg.Clock, l.leases.clock = systemClock, extrapolated(systemClock, goClock)
	l.installLease(l.leases.request(), readAnswer{Lease: time.Hour})
	if n := testing.AllocsPerRun(1000, func() { l.Permit() }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestRoundsDoNotWaitForTheInstallationOfALease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLone()
		go l.leases.run()
		for range 100 {
			l.leases.offer(promise{request: l.leases.request(), answer: granted(7)}) // the machine is behind
			synctest.Wait()
		}
		l.reach(7)
		synctest.Wait()
		if !l.Permit().Lease || l.leases.taken.Load() > 2 {
			t.Errorf("%+v, %d installed", l.Permit(), l.leases.taken.Load())
		}
		l.cancel()
	})
}

// renewing returns a node whose rounds the test answers.
func renewing(round func(ctx context.Context) (uint64, error)) (l *lone, rounds *atomic.Int32) {
	l, rounds = newLone(), new(atomic.Int32)
	l.catchUps.run = func(ctx context.Context) (uint64, error) {
		rounds.Add(1)
		return round(ctx)
	}
	return l, rounds
}

func TestALeaseIsRenewedFiveTimesPerLength(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, rounds := renewing(func(context.Context) (uint64, error) { return 0, nil })
		l.settings(Freshness{Lease: term5})
		go l.keepLease()
		for range 1000 { // which costs no round
			l.Permit()
		}
		wait(t.Context(), 10*term5-1)
		l.cancel()
		synctest.Wait()
		if n := rounds.Load(); n < 45 || n > 50 {
			t.Errorf("%d rounds in the time of ten leases, want 45 to 50", n)
		}
	})
}

func TestRenewalsContinueAfterARoundThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, rounds := renewing(func(ctx context.Context) (uint64, error) {
			wait(ctx, term5/2) // the leader died
			return 0, peer.ErrNoLeader
		})
		l.settings(Freshness{Lease: term5})
		go l.keepLease()
		wait(t.Context(), 10*term5)
		l.cancel()
		synctest.Wait()
		// Each round begins as soon as the previous one has given up.
		if n := rounds.Load(); n < 19 {
			t.Errorf("%d rounds in the time of ten leases, want 20", n)
		}
	})
}

func TestWithoutLeasesThereAreNoBackgroundRounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, rounds := renewing(func(context.Context) (uint64, error) { return 0, nil })
		go l.keepLease()
		wait(t.Context(), time.Hour)
		if n := rounds.Load(); n != 0 {
			t.Errorf("%d rounds", n)
		}
		l.settings(Freshness{Lease: term5}) // the setting is changed
		wait(t.Context(), term5)
		if rounds.Load() == 0 {
			t.Error("no round once leases are wanted")
		}
		l.cancel()
		synctest.Wait()
	})
}

func TestAnAnswerWithoutALeaseIsNotInstalled(t *testing.T) {
	l := newLone()
	defer l.cancel()
	l.leases.offer(promise{request: l.leases.request(), answer: readAnswer{logPosition: logPosition{Index: 7}}})
	if len(l.leases.offered) != 0 {
		t.Error("the node waits for an index without a lease")
	}
}
