package storetest

import (
	"strings"
	"testing"

	"jeton/auth"
	"jeton/auth/budget"
	"jeton/fsm"
	"jeton/internal/testing/testkit"
	"jeton/store/records"
	"jeton/store/tokens"
)

// Delegating returns the JSON of a role that delegates accounts and roles.
func Delegating(names, roles string) string {
	return `{"global":{"service_account":{"manage":{"names":[` + names + `],"roles":[` + roles + `]}}}}`
}

// Shop is a cluster in which the user ann manages shop/* and may grant shop-*.
func Shop(t *testing.T) (n *Node, ann auth.Identity) {
	n = OneNode(t)
	n.StoreRole("shop-admin", Delegating(`"shop/*"`, `"shop-*"`))
	n.StoreRole("shop-read", `{}`)
	n.StoreRole("billing-read", `{}`)
	return n, n.User("ann", "shop-admin")
}

// PutAs puts an account as that caller.
func (n *Node) PutAs(who auth.Identity, principal string, roles ...string) error {
	namespace, service, _ := strings.Cut(principal, "/")
	_, err := n.PutServiceAccount(n.World.T.Context(), who, namespace, service, records.AccountSettings{Roles: roles, Enabled: true})
	return err
}

// TokenAs creates a token as that caller.
func (n *Node) TokenAs(who auth.Identity, principal, name string) error {
	namespace, service, _ := strings.Cut(principal, "/")
	_, err := n.CreateServiceToken(n.World.T.Context(), who, namespace, service, name, tokens.TokenOptions{})
	return err
}

// SetBudget sets the budget of every namespace.
func (n *Node) SetBudget(bytes int64) {
	n.World.T.Helper()
	n.Propose(&fsm.PutSettings{Was: n.State.Current().Settings().Version, Budget: &bytes})
}

// Usages returns the budgets that the caller sees.
func (n *Node) Usages(who auth.Identity) []budget.Usage {
	n.World.T.Helper()
	report, err := n.Budgets(n.World.T.Context(), who)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return report.Namespaces
}

// Fill repeats a change until the budget refuses it, and returns how often it worked.
func Fill(t *testing.T, change func(i int) error) (accepted int) {
	t.Helper()
	for ; accepted < 5000; accepted++ {
		if err := change(accepted); err != nil {
			testkit.WantError(t, err, "[namespace.budget]")
			return accepted
		}
	}
	t.Fatal("the budget refused nothing")
	return 0
}
