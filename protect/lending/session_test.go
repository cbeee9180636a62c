package lending

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

func TestASessionLeavesNothingBehind(t *testing.T) {
	endings := map[string]func(*guard){
		"the guard ends it":  func(g *guard) { g.send(Request{End: true}) },
		"it is idle":         func(g *guard) { time.Sleep(g.idleLimit()) },
		"a recall is missed": func(g *guard) { <-g.revoke("alice") },
		"it ends during a recall": func(g *guard) {
			waited := g.revoke("alice")
			g.send(Request{End: true})
			<-waited
		},
		"its terms change": func(g *guard) { <-g.revoke(g.service) },
		"the node stops":   func(g *guard) { _ = g.Close(context.Background()) },
	}
	for name, end := range endings {
		t.Run(name, func(t *testing.T) {
			tell(t, func(s *story) {
				g := s.guard("shop/orders")
				g.mustBorrow("alice")
				g.mustBorrow("bob")
				end(g)
				synctest.Wait()
				s.retainsNothing()
				if r := g.renew(); !r.Ended || g.borrow("bob") != 0 {
					t.Errorf("the session still works: %+v", r)
				}
			})
		})
	}
}

func TestOnlyItsServiceCanUseASession(t *testing.T) {
	tell(t, func(s *story) {
		g := s.guard("shop/orders")
		stranger := &guard{story: s, service: "shop/web", session: g.session}
		if r := stranger.send(Request{End: true}); !r.Ended || stranger.borrow("alice") != 0 {
			t.Errorf("a guard of a different service gets %+v", r)
		}
		g.mustBorrow("alice")
	})
}

func TestANamespaceHasLimitedSessions(t *testing.T) {
	tell(t, func(s *story) {
		var last *guard
		for i := range maxSessionsOfBudget {
			last = s.guard(fmt.Sprint("shop/service", i))
		}
		if _, err := s.open("shop/orders", ""); !errors.Is(err, ErrRefused) {
			t.Errorf("one more session gets the error %v", err)
		}
		s.guard("bank/orders")
		last.send(Request{End: true})
		s.guard("shop/orders")
	})
}

// large is a fact of one mebibyte about a caller of a budget.
type large struct {
	valid
	budget string
}

func (l large) Outline() Outline {
	o := l.valid.Outline()
	o.Bytes, o.Caller = 1<<20, l.budget
	return o
}

// fill borrows large facts about callers of a budget until the guard gets no more.
func (g *guard) fill(budget string) (loans []uint64) {
	for {
		id := g.borrowFact(large{valid(fmt.Sprint(budget, len(loans))), budget})
		if id == 0 {
			return loans
		}
		loans = append(loans, id)
	}
}

func TestLoansAreLimitedInBytes(t *testing.T) {
	tell(t, func(s *story) {
		shop := s.guard("shop/orders")
		foreign := shop.fill("bank")
		if own := shop.fill("shop"); len(foreign) != 23 || len(own) != 8 {
			t.Errorf("the guard gets %d loans for another team's callers, and then %d for its own", len(foreign), len(own))
		}
		second := s.guard("shop/orders")
		if second.borrowFact(large{"shop0", "shop"}) == 0 || second.borrowFact(large{"new", "shop"}) != 0 {
			t.Error("a full budget must get further loans only for the facts that it has")
		}
		shop.send(Request{Released: foreign[:1]})
		if second.borrowFact(large{"new", "shop"}) == 0 {
			t.Error("a released loan makes no room")
		}

		var got []int
		for _, budget := range []string{"a", "b", "c", "d", "e"} {
			got = append(got, len(s.guard(budget+"/orders").fill(budget)))
		}
		if fmt.Sprint(got) != "[31 31 31 31 4]" {
			t.Errorf("further budgets get %v loans", got)
		}
	})
}

func TestTermsAreLimitedInBytesAndShared(t *testing.T) {
	tell(t, func(s *story) {
		open := func(i int) error {
			service := fmt.Sprint("shop/service", i)
			_, err := s.Open(Guard{Service: service, Budget: "shop"}, large{valid: valid(service)})
			return err
		}
		opened := 0
		for open(opened) == nil {
			opened++
		}
		if err := open(0); opened != 39 || err != nil {
			t.Errorf("%d services get a session, and a second guard of the first gets the error %v", opened, err)
		}
	})
}

func TestReleasedLoansLeaveNoMemoryInUse(t *testing.T) {
	live := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	tell(t, func(s *story) {
		before := live()
		for i := range 10 {
			g, loans := s.guard("shop/orders"), make([]uint64, 10_000)
			for j := range loans {
				loans[j] = g.mustBorrow(fmt.Sprint("caller", i))
			}
			g.send(Request{Released: loans[1:]})
		}
		if grown := live() - before; grown > 200_000 {
			t.Errorf("ten loans take %d bytes", grown)
		}
	})
}

func TestTheFullCheckOfALoanDelaysNoRevocationAndMissesNone(t *testing.T) {
	tell(t, func(s *story) {
		g := s.guard("shop/orders")
		var waited <-chan time.Duration
		lent := g.Lend(g.session, valid(g.service), valid("alice"), func(*state) bool {
			<-s.revoke("bob")
			waited = s.revoke("alice")
			return true
		})
		if r := g.renew(); len(r.Recalled) != 1 || r.Recalled[0] != lent.ID || r.Sequence <= lent.Sequence {
			t.Errorf("the guard gets the loan %+v, and then %+v", lent, r)
		}
		g.renew()
		<-waited
	})
}

func TestASessionWithMoreLoansThanAGuardKeepsEnds(t *testing.T) {
	tell(t, func(s *story) {
		g := s.guard("shop/orders")
		for range maxLoansOfSession - 1 {
			g.mustBorrow("alice")
		}
		if g.borrow("alice") != 0 || !g.renew().Ended {
			t.Error("the session continues")
		}
	})
}

func TestASweepRecallsWhatItHasNoTimeToCheck(t *testing.T) {
	tell(t, func(s *story) {
		g := s.guard("shop/orders")
		for i := range maxChecked + 5 {
			g.borrowFact(unaffected{"alice", i})
		}
		waited := s.revoke("alice")
		if r := g.renew(); len(r.Recalled) != 5 {
			t.Errorf("%d loans are recalled", len(r.Recalled))
		}
		g.renew()
		<-waited
	})
}

// unaffected rests on a name, and holds whatever happens to it.
type unaffected struct {
	valid
	number int
}

func (u unaffected) Outline() Outline {
	return Outline{Key: fmt.Sprint(u.number), RestsOn: []string{string(u.valid)}}
}

func (unaffected) Holds(*state) bool { return true }
