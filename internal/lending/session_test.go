package lending

import (
	"context"
	"errors"
	"fmt"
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
		for i := range maxSessionsOfNamespace {
			last = s.guard(fmt.Sprint("shop/service", i))
		}
		if _, err := s.Open(Guard{Service: "shop/orders"}, valid("shop/orders")); !errors.Is(err, ErrRefused) {
			t.Errorf("one more session gets the error %v", err)
		}
		s.guard("bank/orders")
		last.send(Request{End: true})
		s.guard("shop/orders")
	})
}

func TestANamespaceAndANodeHaveLimitedLoans(t *testing.T) {
	tell(t, func(s *story) {
		shop, bank := s.guard("shop/orders"), s.guard("bank/orders")
		var last uint64
		for lent := 1; lent < maxLoansOfNamespace; lent++ { // the terms count too
			if lent%(maxLoansOfSession/2) == 0 {
				shop = s.guard("shop/orders")
			} else {
				last = shop.mustBorrow("alice")
			}
		}
		if shop.borrow("bob") != 0 {
			t.Error("the namespace gets a loan beyond its limit")
		}
		shop.send(Request{Released: []uint64{last}})
		shop.mustBorrow("bob")

		s.loans = maxLoans - 1 // really lending that many takes seconds
		bank.mustBorrow("alice")
		if bank.borrow("bob") != 0 {
			t.Error("the node lends beyond its limit")
		}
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
		for range maxChecked + 5 {
			g.Lend(g.session, valid(g.service), unaffected{"alice"})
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
type unaffected struct{ valid }

func (unaffected) Holds(*state) bool { return true }
