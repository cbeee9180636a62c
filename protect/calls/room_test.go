package calls

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"jeton/fsm"
	"jeton/model/service"
)

// countAccounts counts one allowed call of each of that many accounts in a namespace.
func countAccounts(c *Counter, record *fsm.Record, namespace string, accounts int) {
	for i := range accounts {
		c.Count(record, fsm.CallKey{Account: fmt.Sprint(namespace, "/account", i), Rule: "rule"}, noon)
	}
}

func withBudget(t *testing.T, bytes int64) (*replicated, *Counter) {
	s, c := withCounter(t)
	s.do(&fsm.PutSettings{Budget: &bytes})
	return s, c
}

func TestPendingCallsAreBoundedForEachBudget(t *testing.T) {
	_, c := withCounter(t)
	before := heapMiB()
	for i := range 100 {
		namespace := fmt.Sprint("shop-", i)
		countAccounts(c, &fsm.Record{Name: namespace + "/orders"}, namespace, 2000)
	}
	if grown := heapMiB() - before; grown > 1.5*maxPendingBytes/(1<<20) {
		t.Errorf("the pending calls take %.1f MiB", grown)
	}
	countAccounts(c, &fsm.Record{Name: "bank/orders"}, "bank", 1)
	if kinds := c.list("bank/"); len(kinds) != 1 || kinds[0].Account != "bank/account0" {
		t.Errorf("another team has the pending calls %v", kinds)
	}
}

func collected(all service.Callers, list iter.Seq[service.Calls]) service.Callers {
	all.Callers = slices.Collect(list)
	return all
}

func TestRowsTakeAnEighthOfABudgetAndKeepCounting(t *testing.T) {
	const budget = 800_000
	s, c := withBudget(t, budget)
	first, second := s.service("shop-a/orders"), s.service("shop-b/orders")
	for range 2 {
		countAccounts(c, first, "shop-a", 300)
		countAccounts(c, second, "shop-b", 300)
		s.flush(c)
	}
	if used := s.Current().Usage(fsm.UsageOfCallers, "shop-"); used > budget/8 || used < budget/10 {
		t.Errorf("the rows take %d bytes", used)
	}
	settings := service.Service{Allow: map[string]service.Rule{"rule": {}, "perhaps": {}}}
	if all := collected(s.report().Callers(first, settings)); !all.Complete || all.Callers[0].Count != 2 || len(all.UnusedRules) != 1 {
		t.Errorf("the first service has %+v, %+v and the unused rules %v", all.Coverage, all.Callers[0], all.UnusedRules)
	}
	all := collected(s.report().Callers(second, settings))
	if others := all.Callers[0]; all.Complete || others.Account != "*" || others.Count != int64(2*(301-len(all.Callers))) || len(all.UnusedRules) != 0 {
		t.Errorf("the second service has %+v, %+v and the unused rules %v", all.Coverage, others, all.UnusedRules)
	}
	const rules = `{"allow":{"rule":{"accounts":["*/*"]}}}`
	s.do(&fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: second.Name, Fields: fsm.Fields{Level: 4, JSON: []byte(rules)}}})
	open := policy(t, rules)
	caller := Account{Caller: service.Caller{Account: "shop-b/unlisted"}}
	for _, impact := range []Impact{
		s.report().ServiceChange(second.Name, open, open, hidden),
		s.report().AccountChange(caller, Account{Gone: true}, new(RuleIndex).Candidates(s.Current(), caller.Caller), func(string) *service.Policy { return open }),
	} {
		if len(impact.Losses) != 1 || !strings.Contains(impact.Losses[0], "more callers than Jeton lists") {
			t.Errorf("a plan says %q", impact.Losses)
		}
	}
}

func TestCallsLeaveTheOwnerTheLastTenthOfItsBudget(t *testing.T) {
	const budget = 400_000
	s, c := withBudget(t, budget)
	for i := 0; s.Current().Stored("bank/") < budget*85/100; i++ {
		s.service(fmt.Sprint("bank/service", i))
	}
	countAccounts(c, s.service("bank/orders"), "apps", 1000)
	s.flush(c)
	if used := s.Current().Stored("bank/"); used > budget*90/100 || used < budget*89/100 {
		t.Errorf("the namespace stores %d bytes", used)
	}
}

func TestAShortFlushWaitsForOnlyOneBatchOfALongOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, c := withCounter(t)
		countAccounts(c, s.service("shop/orders"), "shop", 3*maxBatch)
		countAccounts(c, s.service("bank/orders"), "bank", 1)
		var order []string
		commit := make(chan struct{})
		for _, scope := range []string{"shop/", "bank/"} {
			go func() {
				_ = c.Flush(t.Context(), "id0", scope, func(context.Context, fsm.Command) (fsm.Code, error) {
					<-commit
					order = append(order, scope)
					return fsm.OK, nil
				})
			}()
			synctest.Wait()
		}
		close(commit)
		if synctest.Wait(); !slices.Equal(order, []string{"shop/", "bank/", "shop/", "shop/"}) {
			t.Errorf("the batches are those of %v", order)
		}
	})
}
