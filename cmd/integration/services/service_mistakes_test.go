package services_test

import (
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestARuleThatNamesWhatDoesNotExistGetsAWarning(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web")
		w.Must("role", "create", "reader")
		warns := func(o commandtest.Outcome, want ...string) {
			t.Helper()
			if w.Prints(o, exit.OK, want...); strings.Count(o.Stderr, "does not exist") != len(want) {
				t.Errorf("want only %q, got:\n%s", want, o.Stderr)
			}
		}
		const rule = "a: accounts=shop/web,shop/wbe,biling/report,hr/* roles=reader,raeder"
		warns(w.Do("service create shop/orders --rule", rule),
			"account shop/wbe does not exist", "account biling/report does not exist", "role raeder does not exist; did you mean reader?")
		warns(w.Apply(`
roles: {writer: {}}
accounts: {shop/new: {}}
services:
  shop/stock:
    allow:
      a: {accounts: [shop/new, shop/nwe], roles: [writer, raeder]}
`), ":7: service shop/stock: account shop/nwe does not exist", "role raeder does not exist")

		// A team learns nothing about the accounts and roles of others.
		w.Must("role", "create", "shop-admin", "--manage", "shop/*")
		w.Must("user", "create", "ann", "--role", "shop-admin")
		w.Terminal = w.As("ann", "a-new-password")
		warns(w.Do("service create shop/carts --rule", rule), "account shop/wbe does not exist")
	})
}

func TestAChangeSaysThatAServiceWillNotGetItsOldKeys(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t)
		for _, step := range []struct {
			command string
			warns   bool
		}{
			{"create shop/live --observe", true},
			{"update shop/live --public /healthz", false},
			{"create shop/new", false},
			{"create shop/keys --observe --forward-keys", false},
			{"update shop/keys --mode enforce", false},
			{"update shop/keys --mode enforce --forward-keys=false", true},
		} {
			if o := w.Prints(w.Do("service "+step.command), exit.OK); strings.Contains(o.Stderr, "--forward-keys") != step.warns {
				t.Errorf("%s: %+v", step.command, o)
			}
		}
	})
}
