package fleet

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/protect/lending"
)

// alone returns the Keeper of a cluster with one node, in which each namespace has a budget.
func alone() *Keeper {
	var k *Keeper
	k = New(Config{
		State: fsm.New().Current, Now: time.Now,
		BudgetOf: func(_ *fsm.State, account string) string { return namespaceOf(account) },
		ServiceURL: func(_ *fsm.State, service, account string) string {
			return map[string]string{"bank/web": "https://" + service}[account]
		},
		Ask: func(_ context.Context, r Request) ([]Response, []string) { return []Response{k.Respond(r)}, nil },
	})
	return k
}

func listOf(k *Keeper, namespaces ...string) List {
	has := func(account string) bool {
		return namespaces == nil || slices.Contains(namespaces, namespaceOf(account))
	}
	return k.List(context.Background(), Scope{has, namespaces}, nil).List
}

func flood(k *Keeper, namespace string, leaving bool) {
	for i := range maxOfBudget + 1 {
		k.NoteProxy(namespace+"/web", "", ProxyReport{Instance: fmt.Sprint(i, leaving), Leaving: leaving, Services: map[string]string{"shop/orders": "anything"}})
	}
}

func TestTeamsThatFloodTheListPushOutOnlyThemselves(t *testing.T) {
	k := alone()
	var teams sync.WaitGroup
	for i := range maxListed/maxOfBudget + 1 {
		teams.Go(func() { flood(k, fmt.Sprint("greedy", i), false) })
	}
	teams.Go(func() { k.NoteGuard("shop/orders", "", lending.Request{Instance: "a", Session: "s"}, true, "") })
	teams.Go(func() { listOf(k) })
	teams.Go(k.expire)
	teams.Wait()

	all := listOf(k)
	if len(all.Instances) != maxListed || all.Instances[maxListed-1].Account != "shop/orders" || len(all.Truncated) != 5 {
		t.Errorf("the list has %d instances, and calls %v truncated", len(all.Instances), all.Truncated)
	}
	if own := listOf(k, "shop"); len(own.Instances) != 1 || own.Truncated != nil || len(own.Findings) != 0 {
		t.Errorf("the modest team sees %+v", own)
	}
	if len(all.Findings) > 5*maxOfNamespace || len(all.Findings[0].Text) > 1000 {
		t.Errorf("the list has %d findings, and the first is: %s", len(all.Findings), all.Findings[0].Text)
	}
}

func TestFinishedJobsMakeRoomForRunningOnes(t *testing.T) {
	k := alone()
	flood(k, "shop", true)
	k.expire()
	k.NoteProxy("shop/web", "", ProxyReport{Instance: "running", Services: map[string]string{"shop/orders": ""}})
	if got := listOf(k).Instances; len(got) != 1 {
		t.Errorf("the list has %+v", got)
	}
}

func TestALateReportDoesNotUndoAShutdown(t *testing.T) {
	k := alone()
	for _, leaving := range []bool{false, true, false} {
		k.NoteGuard("shop/orders", "", lending.Request{Instance: "a", Leaving: leaving}, true, "")
	}
	k.NoteGuard("shop/orders", "", lending.Request{Instance: "unauthenticated", End: true}, false, "")
	if got := listOf(k).Instances; len(got) != 0 {
		t.Errorf("the list has %+v", got)
	}
}
