package fleet

import "testing"

func TestATLSProblemDoesNotHideThatAGuardIsNotRenewing(t *testing.T) {
	b := builder{processes: map[string]*Process{"id": {}}}
	b.processes["id"].Problem = NotRenewing
	b.Instances = []Instance{{ID: "id", Kind: Guard, State: Connected, Account: "shop/orders", Service: "shop/orders", Problem: NoAutoTLS}}
	if got := FindingsOf(b.withHiddenProblems(), b.now); len(got) != 2 || got[1].Title != "a guard of shop/orders is not renewing" {
		t.Errorf("got %+v", got)
	}
}
