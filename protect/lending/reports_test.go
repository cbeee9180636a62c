package lending

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestAPollNamesTheGuardsThatDoNotAnswerIt(t *testing.T) {
	tell(t, func(s *story) {
		current, older := s.guard("shop/current"), s.guard("shop/older")
		s.guard("shop/idle") // without a loan, it has nothing to report
		for _, g := range []*guard{current, older} {
			g.mustBorrow("web")
		}
		go func() { current.send(Request{Polled: current.renew().Poll}) }()
		go func() { older.renew(); older.renew() }()
		synctest.Wait()

		ctx, cancel := context.WithTimeout(context.Background(), length/10)
		defer cancel()
		if late := s.Poll(ctx, func(string) bool { return true }); len(late) != 1 || late[0].Service != older.service {
			t.Errorf("late: %+v", late)
		}
		time.Sleep(length) // for the held requests
	})
}

func TestReportsThatMayBeLostAreNoted(t *testing.T) {
	tell(t, func(s *story) {
		var counts []int64
		s.cfg.Unreported = func(_ Guard, count int64, _ time.Duration) { counts = append(counts, count) }
		orderly, vanishing := s.guard("shop/orderly"), s.guard("shop/vanishing")
		orderly.mustBorrow("web")
		loan := vanishing.mustBorrow("web")
		orderly.send(Request{End: true})
		vanishing.send(Request{Unreported: 7})
		time.Sleep(2 * s.idleLimit())
		synctest.Wait()
		vanishing.send(Request{Uses: [][3]uint64{{loan, 0, 3}}})
		vanishing.send(Request{Unreported: 9, End: true}) // needs no credential, so it is not believed

		s.mu.Lock()
		defer s.mu.Unlock()
		if want := []int64{7, 0, 3}; !slices.Equal(counts, want) {
			t.Errorf("noted %v, want %v", counts, want)
		}
	})
}

func TestUsesThatAreNotCountedInTimeAreNoted(t *testing.T) {
	tell(t, func(s *story) {
		var counts []int64
		s.cfg.Unreported = func(_ Guard, count int64, _ time.Duration) { counts = append(counts, count) }
		g := s.guard("shop/orders")
		loan := g.mustBorrow("web")
		g.send(Request{Uses: [][3]uint64{{loan + 1, 0, 3}}})
		time.Sleep(2 * length)
		g.send(Request{Uses: [][3]uint64{{loan, 0, 5}}, End: true})
		if want := []int64{3, 0}; !slices.Equal(counts, want) {
			t.Errorf("noted %v, want %v", counts, want)
		}
	})
}

func TestARepeatedReportCountsOnce(t *testing.T) {
	for _, arrived := range []bool{false, true} {
		s := &session[*state]{unreported: time.Second}
		s.loans.put(1, new(sharedFact[*state]))
		canceled := [][3]uint64{{1, 0, 5}}
		var used []use[*state]
		if arrived {
			used, _ = s.credit(Request{Report: 1, Uses: canceled})
		}
		if last, _ := s.credit(Request{Report: 2, Repeated: canceled, End: true}); len(used)+len(last) != 1 {
			t.Errorf("arrived %t: counted %v and %v", arrived, used, last)
		}
	}
}

func TestAddressesBelongToTheUsesOfTheirOwnReport(t *testing.T) {
	s := &session[*state]{unreported: time.Second}
	s.loans.put(1, new(sharedFact[*state]))
	used, _ := s.credit(Request{
		Report: 2, Repeated: [][3]uint64{{1, 0, 1}}, Uses: [][3]uint64{{99, 0, 1}, {1, 1, 1}, {1, 2, 1}},
		Addresses: []Addresses{{From: []string{"10.0.0.99"}}, {From: []string{"10.0.0.1"}}},
	})
	if len(used) != 3 || used[0].from.From != nil || !slices.Equal(used[1].from.From, []string{"10.0.0.1"}) || used[2].from.From != nil {
		t.Errorf("counted %v", used)
	}
}
