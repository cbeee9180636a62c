package main

import (
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestARuleThatNamesWhatDoesNotExistGetsAWarning(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t), "shop/web")
		w.must("role", "create", "reader")
		warns := func(o outcome, want ...string) {
			t.Helper()
			if w.prints(o, exitOK, want...); strings.Count(o.stderr, "does not exist") != len(want) {
				t.Errorf("want only %q, got:\n%s", want, o.stderr)
			}
		}
		const rule = "a: accounts=shop/web,shop/wbe,biling/report,hr/* roles=reader,raeder"
		warns(w.do("service create shop/orders --rule", rule),
			"account shop/wbe does not exist", "account biling/report does not exist", "role raeder does not exist; did you mean reader?")
		warns(w.apply(`
roles: {writer: {}}
accounts: {shop/new: {}}
services:
  shop/stock:
    allow:
      a: {accounts: [shop/new, shop/nwe], roles: [writer, raeder]}
`), ":7: service shop/stock: account shop/nwe does not exist", "role raeder does not exist")

		// A team learns nothing about the accounts and roles of others.
		w.must("role", "create", "shop-admin", "--manage", "shop/*")
		w.must("user", "create", "ann", "--role", "shop-admin")
		w.env = append(w.env[:2:2], "JETON_USER=ann", "JETON_PASSWORD=a-new-password")
		warns(w.do("service create shop/carts --rule", rule), "account shop/wbe does not exist")
	})
}

func TestAChangeSaysThatAServiceWillNotGetItsOldKeys(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t))
		for _, step := range []struct {
			command string
			warns   bool
		}{
			{"shop/live --observe", true},
			{"shop/live --replace --public /healthz", false},
			{"shop/new", false},
			{"shop/keys --observe --forward-keys", false},
			{"shop/keys --replace --mode enforce", false},
			{"shop/keys --replace --mode enforce --forward-keys=false", true},
		} {
			if o := w.prints(w.do("service create "+step.command), exitOK); strings.Contains(o.stderr, "--forward-keys") != step.warns {
				t.Errorf("%s: %+v", step.command, o)
			}
		}
	})
}
