package protect

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
	"jeton/model/service"
	"jeton/protect/lending"
)

func TestCallsBeyondTheBoundAreCountedWithoutTheirCallers(t *testing.T) {
	testkit.Long(t)
	const callers = 20
	n := oneNode(t)
	settings := service.Service{Mode: service.Enforce, Allow: map[string]service.Rule{}}
	for _, name := range storetest.Numbered("%0250d", service.MaxRules) {
		settings.Allow[name] = service.Rule{Accounts: []string{"*/*"}, Methods: []string{"GET"}}
	}
	text, err := json.Marshal(settings)
	storetest.ExpectPermitted(t, err)
	n.putOrders(t, string(text))
	g := n.guardOrders(t)
	for _, account := range storetest.Numbered("apps/worker%d", callers) {
		loan := g.borrow(n.TokenOf(t, account)).ID
		var r lending.Request
		for rule := range uint64(service.MaxRules) {
			r.Uses = append(r.Uses, [3]uint64{loan, rule, 1})
		}
		g.send(r)
		storetest.ExpectPermitted(t, n.NoteCalls(t.Context()))
	}
	g.borrow(n.TokenOf(t, "bank/web"))

	all, err := n.Callers(t.Context(), storetest.Elastic, storetest.OrdersName)
	storetest.ExpectPermitted(t, err)
	var total int64
	for _, c := range all.Callers {
		total += c.Count
	}
	if rows := len(all.Callers); rows > 16_000 || total != callers*(service.MaxRules+1)+1 || all.Complete {
		t.Errorf("%d rows count %d calls, and are complete: %t", rows, total, all.Complete)
	}
	if !slices.ContainsFunc(all.Callers, func(c service.Calls) bool { return c.Account == "bank/web" }) {
		t.Error("the callers of one namespace have left no room for another's")
	}
	if own, err := n.AccountCalls(t.Context(), storetest.Elastic, fmt.Sprint("apps/worker", callers-1)); err != nil || own.Complete {
		t.Errorf("an account whose calls are not listed learns %+v, %v", own.Coverage, err)
	}
}
