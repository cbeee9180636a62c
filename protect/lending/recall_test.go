package lending

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAffectedGuardsAreInformedAndWaitedFor(t *testing.T) {
	tell(t, func(s *story) {
		affected, other := s.guard("shop/orders"), s.guard("shop/orders")
		loan := affected.mustBorrow("alice")
		affected.mustBorrow("bob")
		other.mustBorrow("bob")
		if waited := <-s.revoke("carol"); waited != 0 {
			t.Errorf("a revocation that affects no guard waits %v", waited)
		}

		held := make(chan Response, 1)
		go func() { held <- other.renew() }()
		waited := s.revoke("alice")
		if r := affected.renew(); !slices.Equal(r.Recalled, []uint64{loan}) || r.Lease == 0 {
			t.Errorf("the affected guard gets %+v", r)
		}
		time.Sleep(30 * time.Millisecond)
		if len(held) > 0 {
			t.Error("the other guard was woken")
		}
		affected.renew()
		if d := <-waited; d != 30*time.Millisecond {
			t.Errorf("the revocation waits %v, and the guard has confirmed it after 30ms", d)
		}
		if r := <-held; r.Recalled != nil || r.Lease == 0 {
			t.Errorf("the other guard gets %+v", r)
		}
	})
}

func TestNobodyWaitsForAReleasedLoanOrAnExpiredLease(t *testing.T) {
	tell(t, func(s *story) {
		g := s.guard("shop/orders")
		g.mustBorrow("bob")
		g.send(Request{Released: []uint64{g.mustBorrow("alice")}})
		if waited := <-s.revoke("alice"); waited != 0 {
			t.Errorf("a released loan delays a revocation by %v", waited)
		}
		time.Sleep(length + time.Millisecond)
		if waited := <-s.revoke("bob"); waited != 0 || s.Status().Delays != 0 {
			t.Errorf("a guard without a lease delays a revocation by %v: %+v", waited, s.Status())
		}
	})
}

func TestARecallThatIsCutShortReportsTheIndexBeforeIt(t *testing.T) {
	tell(t, func(s *story) {
		s.guard("shop/orders").mustBorrow("alice")
		<-s.revoke("bob")
		before := s.state.Load().Index()
		waited := s.revoke("alice")
		ctx, cancel := context.WithTimeout(context.Background(), length/10)
		defer cancel()
		if index := s.Recall(ctx); index != before {
			t.Errorf("the node confirms index %d, want %d", index, before)
		}
		if d := <-waited; d.Truncate(10*time.Millisecond) != length {
			t.Errorf("the revocation waits %v for a guard that is gone", d)
		}
	})
}

func TestAnOrderlyStopClearsTheMark(t *testing.T) {
	tell(t, func(s *story) {
		first, second := s.guard("shop/orders"), s.guard("shop/web")
		closed := make(chan error, 1)
		go func() { closed <- s.Close(context.Background()) }()
		for _, g := range []*guard{first, second} {
			if synctest.Wait(); len(closed) > 0 {
				t.Fatal("Close has returned while a guard has a lease")
			}
			if r := g.renew(); !r.Ended {
				t.Errorf("the guard gets %+v", r)
			}
			g.send(Request{End: true})
		}
		if err := <-closed; err != nil {
			t.Fatal(err)
		}
		if _, err := s.Open(Guard{Service: first.service}, valid(first.service)); !errors.Is(err, ErrRefused) {
			t.Errorf("a guard that returns gets the error %v", err)
		}
		if !slices.Equal(s.marks, []bool{true, false}) {
			t.Errorf("the node has written %v", s.marks)
		}
		s.start()
		if waited := <-s.revoke("alice"); waited != 0 {
			t.Errorf("the next start waits %v", waited)
		}
	})
}

func TestAStopThatIsCutShortKeepsTheMark(t *testing.T) {
	tell(t, func(s *story) {
		s.guard("shop/orders")
		for range 2 { // the second time, the guard is one of the previous process
			ctx, cancel := context.WithTimeout(context.Background(), length/10)
			if err := s.Close(ctx); err != nil || !slices.Equal(s.marks, []bool{true}) {
				t.Errorf("the node has written %v, with the error %v", s.marks, err)
			}
			cancel()
			s.start()
		}
		if waited := <-s.revoke("alice"); waited < length {
			t.Errorf("the next start waits only %v", waited)
		}
	})
}
