package security

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/model/service"
	"jeton/protect/lending"
)

// tokenOf creates an account, and returns the header of its token.
func (n *node) tokenOf(t *testing.T, principal string) string {
	t.Helper()
	namespace, name, _ := strings.Cut(principal, "/")
	_, err := n.PutServiceAccount(t.Context(), elastic, namespace, name, AccountSettings{Enabled: true})
	expectPermitted(t, err)
	created, err := n.CreateServiceToken(t.Context(), elastic, namespace, name, "t", TokenOptions{})
	expectPermitted(t, err)
	return "Bearer " + created.Value
}

func TestCallsBeyondTheBoundAreCountedWithoutTheirCallers(t *testing.T) {
	testkit.Long(t)
	const callers = 20
	n := oneNode(t)
	settings := service.Service{Mode: service.Enforce, Allow: map[string]service.Rule{}}
	for _, name := range numbered("%0250d", service.MaxRules) {
		settings.Allow[name] = service.Rule{Accounts: []string{"*/*"}, Methods: []string{"GET"}}
	}
	text, err := json.Marshal(settings)
	expectPermitted(t, err)
	n.putOrders(t, string(text))
	g := n.guardOrders(t)
	for _, account := range numbered("apps/worker%d", callers) {
		loan := g.borrow(n.tokenOf(t, account)).ID
		var r lending.Request
		for rule := range uint64(service.MaxRules) {
			r.Uses = append(r.Uses, [3]uint64{loan, rule, 1})
		}
		g.send(r)
		expectPermitted(t, n.NoteCalls(t.Context()))
	}
	g.borrow(n.tokenOf(t, "bank/web"))

	all, err := n.Callers(t.Context(), elastic, ordersName)
	expectPermitted(t, err)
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
	if own, err := n.AccountCalls(t.Context(), elastic, fmt.Sprint("apps/worker", callers-1)); err != nil || own.Complete {
		t.Errorf("an account whose calls are not listed learns %+v, %v", own.Coverage, err)
	}
}
