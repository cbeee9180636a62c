package lending

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"jeton/internal/overload"
)

// stalled tells the lender that its node has just been paused.
func (s *story) stalled(d time.Duration) {
	s.lateness.Store(&overload.Lateness{RecentStall: d, Stalled: s.lateness.Load().Stalled + d})
}

// recovered tells the lender that the latest pause is long ago.
func (s *story) recovered() {
	s.lateness.Store(&overload.Lateness{Stalled: s.lateness.Load().Stalled})
}

func TestAPausedNodeBlamesNoGuardButWaitsAsLong(t *testing.T) {
	tell(t, func(s *story) {
		waited := s.revoke(s.guard("shop/orders").borrowNew())
		s.stalled(1900 * time.Millisecond)
		if waited := <-waited; waited < length {
			t.Errorf("the revocation has waited for only %v", waited)
		}
		s.isSuspended("shop/orders", 0)

		s.missRecall("shop/orders") // its guard may have given up during the pause
		s.isSuspended("shop/orders", 0)

		s.recovered()
		s.missRecall("shop/orders")
		s.isSuspended("shop/orders", firstSuspension)
	})
}

func TestAGuardOwesWhatTheNodesLatenessDoesNotExplain(t *testing.T) {
	tell(t, func(s *story) {
		s.stalled(time.Second)
		s.missRecall("shop/orders")
		s.isSuspended("shop/orders", 0)
		s.missRecall("shop/orders")
		s.isSuspended("shop/orders", firstSuspension)

		s.stalled(60 * time.Millisecond)
		s.missRecall("bank/ledger")
		s.isSuspended("bank/ledger", firstSuspension)
	})
}

func TestALateNodeKeepsASilentSessionForOneMoreIdleLimit(t *testing.T) {
	tell(t, func(s *story) {
		waiting, gone := s.guard("shop/orders"), s.guard("shop/orders")
		s.stalled(s.idleLimit())
		time.Sleep(s.idleLimit() + time.Second)
		if r := waiting.renew(); r.Ended || r.Lease == 0 {
			t.Errorf("a renewal that has waited in a socket gets %+v", r)
		}
		time.Sleep(s.idleLimit())
		if s.Knows(gone.session) {
			t.Error("a node that stays late keeps the session of a guard that has gone")
		}
	})
}

func TestARefusedGuardRenewsNoMoreOftenAndGetsItsLeasePromptly(t *testing.T) {
	tell(t, func(s *story) {
		g := s.guard("shop/orders")
		s.leaderless.Store(true)
		for range 5 {
			asked := time.Now()
			if r := g.renew(); r.Lease != 0 || time.Since(asked) < 1150*time.Millisecond {
				t.Errorf("without a leader, a guard gets %+v after %v", r, time.Since(asked))
			}
		}
		asked, renewed := time.Now(), make(chan Response)
		go func() { renewed <- g.renew() }()
		synctest.Wait()
		s.leaderless.Store(false)
		if r := <-renewed; r.Lease == 0 || time.Since(asked) > 50*time.Millisecond {
			t.Errorf("with a leader, the guard gets %+v after %v", r, time.Since(asked))
		}
	})
}

func TestAHeldGuardGetsItsLeaseWhenItsSuspensionEnds(t *testing.T) {
	tell(t, func(s *story) {
		s.missRecall("shop/orders")
		began, g := time.Now(), s.guard("shop/orders")
		for g.renew().Lease == 0 {
		}
		if waited := time.Since(began); waited > firstSuspension+50*time.Millisecond {
			t.Errorf("the guard has waited for %v", waited)
		}
	})
}

func TestAGuardThatCouldNotConfirmInTimeKeepsItsSession(t *testing.T) {
	for name, hinder := range map[string]func(*story){
		"it had no lease":     func(*story) { time.Sleep(length) },
		"the node was paused": func(s *story) { s.stalled(length) },
	} {
		t.Run(name, func(t *testing.T) {
			tell(t, func(s *story) {
				g := s.guard("shop/orders")
				loan := g.mustBorrow("leaked")
				hinder(s)
				<-s.revoke("leaked")
				if r := g.renew(); r.Ended || r.Lease == 0 || !slices.Equal(r.Recalled, []uint64{loan}) {
					t.Fatalf("its next renewal gets %+v, and not a lease with the recall", r)
				}
				if s.Informed(g.session, s.state.Load().Index()) {
					t.Error("it counts as informed before it has confirmed the recall")
				}
				<-s.revoke("unrelated")
				if r := g.renew(); r.Ended || r.Recalled != nil {
					t.Errorf("its confirmation gets %+v", r)
				}
			})
		})
	}
}

func TestALeaseIncludesTheTimeAtTheGate(t *testing.T) {
	tell(t, func(s *story) {
		g := s.guard("shop/orders")
		time.Sleep(length)
		if r := g.send(Request{Waited: time.Second}); r.Lease != Shortened(length+time.Second)-100 {
			t.Errorf("the lease has %d ms", r.Lease)
		}
	})
}

func TestANodeThatStopsRecordsTheGapOfADeadGuard(t *testing.T) {
	tell(t, func(s *story) {
		gaps := 0
		s.cfg.Unreported = func(Guard, int64, time.Duration) { gaps++ }
		s.guard("shop/orders").mustBorrow("web")
		time.Sleep(2 * length)
		if err := s.Close(s.t.Context()); err != nil || gaps != 1 {
			t.Errorf("Close returns %v, and has recorded %d gaps", err, gaps)
		}
	})
}
