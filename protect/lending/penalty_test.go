package lending

import (
	"fmt"
	"testing"
	"time"
)

const firstSuspension = 10 * time.Second

// borrowNew borrows a name that no other guard has.
func (g *guard) borrowNew() (name string) {
	g.t.Helper()
	name = fmt.Sprint("caller", g.state.Load().Index())
	g.mustBorrow(name)
	return name
}

// missRecall lets a new guard of the service hang during a revocation.
func (s *story) missRecall(service string) {
	s.t.Helper()
	<-s.revoke(s.guard(service).borrowNew())
}

// confirmAfter lets a new guard of the service take that long to confirm a revocation.
func (s *story) confirmAfter(service string, d time.Duration) {
	s.t.Helper()
	g := s.guard(service)
	waited := s.revoke(g.borrowNew())
	g.renew()
	time.Sleep(d)
	g.send(Request{End: true})
	<-waited
}

// isSuspended checks for how much longer the service's guards get no lease, and that a new one gets none.
func (s *story) isSuspended(service string, want time.Duration) {
	s.t.Helper()
	session, _ := s.open(service, "new")
	for _, status := range s.Status().Sessions {
		if status.Name == "new" && status.Suspended != want {
			s.t.Errorf("%s is suspended for %v, want %v", service, status.Suspended, want)
		}
	}
	g := &guard{story: s, service: service, session: session}
	r := g.renew()
	if suspended := want > 0; suspended != (r.Lease == 0) || suspended != (r.Refusal != "") || suspended != (g.borrow("anybody") == 0) {
		s.t.Errorf("%s should be suspended for %v, and gets %+v", service, want, r)
	}
	g.send(Request{End: true})
}

func TestAMissedRecallSuspendsOnlyThatService(t *testing.T) {
	tell(t, func(s *story) {
		s.missRecall("shop/orders")
		s.isSuspended("shop/orders", firstSuspension)
		s.isSuspended("shop/web", 0)
		time.Sleep(firstSuspension)
		s.isSuspended("shop/orders", 0)
	})
}

func TestSlowConfirmationsAddUpToASuspensionUnlessTheyAreRare(t *testing.T) {
	tell(t, func(s *story) {
		const slow = 490 * time.Millisecond
		for range 10 {
			s.confirmAfter("shop/orders", slow)
			s.confirmAfter("shop/orders", 200*time.Millisecond)
			time.Sleep(time.Minute)
		}
		for range 4 {
			s.isSuspended("shop/orders", 0)
			s.confirmAfter("shop/orders", slow)
		}
		s.isSuspended("shop/orders", firstSuspension)
		if delays := s.Status().Delays; delays != 14 {
			t.Errorf("the node counts %d delays", delays)
		}
	})
}

func TestANewServiceForEachDelayDoesNotEscape(t *testing.T) {
	tell(t, func(s *story) {
		for i := range 4 {
			s.confirmAfter(fmt.Sprint("shop/service", i), 1400*time.Millisecond)
		}
		s.isSuspended("shop/new", firstSuspension)
	})
}

func TestSuspensionsDoubleUpToALimitAndAreForgotten(t *testing.T) {
	tell(t, func(s *story) {
		for _, seconds := range []time.Duration{10, 20, 40, 80, 160, 320, 640, 1280, 2560, 2560} {
			s.missRecall("shop/orders")
			s.isSuspended("shop/orders", seconds*time.Second)
			time.Sleep(seconds * time.Second)
		}
		time.Sleep(2560 * time.Second)
		s.missRecall("shop/orders")
		s.isSuspended("shop/orders", firstSuspension)
	})
}

func TestThreeSuspendedServicesSuspendTheirNamespace(t *testing.T) {
	tell(t, func(s *story) {
		for _, service := range []string{"shop/a", "bank/a", "shop/b"} {
			s.missRecall(service)
		}
		s.isSuspended("shop/new", 0)
		s.missRecall("shop/c")
		s.isSuspended("shop/new", firstSuspension)
		s.isSuspended("bank/new", 0)
	})
}

func TestGuardsThatMissTheSameRecallCountOnce(t *testing.T) {
	tell(t, func(s *story) {
		for range 5 {
			s.guard("shop/orders").mustBorrow("alice")
		}
		<-s.revoke("alice")
		s.isSuspended("shop/orders", firstSuspension)
		time.Sleep(firstSuspension)
		s.missRecall("shop/orders")
		s.isSuspended("shop/orders", 2*firstSuspension)
	})
}

func TestOneSlowMomentCountsOnce(t *testing.T) {
	tell(t, func(s *story) {
		var guards []*guard
		for range 5 {
			guards = append(guards, s.guard("shop/orders"))
			guards[len(guards)-1].mustBorrow("alice")
		}
		waited := s.revoke("alice")
		time.Sleep(600 * time.Millisecond)
		for _, g := range guards {
			g.send(Request{End: true})
		}
		<-waited
		s.isSuspended("shop/orders", 0)
	})
}

func TestServicesThatHangTogetherAndThenInTurnSuspendTheirNamespace(t *testing.T) {
	tell(t, func(s *story) {
		for i := range 12 {
			s.guard(fmt.Sprint("shop/service", i)).mustBorrow("alice")
		}
		<-s.revoke("alice")
		time.Sleep(firstSuspension)
		s.isSuspended("shop/new", 0)
		s.missRecall("shop/service0")
		s.missRecall("shop/service1")
		s.isSuspended("shop/new", firstSuspension)
	})
}

func TestAlmostSlowConfirmationsCannotDelayEveryRevocation(t *testing.T) {
	tell(t, func(s *story) {
		for began := time.Now(); time.Since(began) < time.Minute; {
			g := s.guard("shop/orders")
			if g.borrow("anybody") == 0 {
				return
			}
			g.send(Request{End: true})
			s.confirmAfter("shop/orders", 240*time.Millisecond)
		}
		t.Error("the namespace has delayed all revocations for a minute")
	})
}

func TestAShortDelayDoesNotHideALongOneAroundIt(t *testing.T) {
	tell(t, func(s *story) {
		for i := range 3 {
			hanging, brief := s.guard(fmt.Sprint("shop/hanging", i)), s.guard("shop/brief")
			waited := s.revoke(hanging.borrowNew())
			time.Sleep(length - 200*time.Millisecond)
			s.revoke(brief.borrowNew())
			time.Sleep(100 * time.Millisecond)
			brief.send(Request{End: true})
			<-waited
		}
		s.isSuspended("shop/new", firstSuspension)
	})
}
