package cli_test

import (
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestEveryCommandRefusesACapitalM(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}})
		w := commandtest.OperatorAt(t, c.Nodes[0]).WithAccounts("shop/web")
		state := func() string { return w.Must("export") + w.Must("settings", "list") + w.Must("token", "list") }
		const reason = "minutes or months"
		before := state()
		for line, code := range map[string]int{
			"token create shop/web/a --expires 90M":       exit.Usage,
			"token rotate shop/web/t --grace 90M":         exit.Usage,
			"token list --unused 90M":                     exit.Usage,
			"token list --expiring 90M":                   exit.Usage,
			"audit --since 90M":                           exit.Usage,
			"node join-token --expires 90M":               exit.Usage,
			"settings set service_token.max_lifetime=90M": exit.Failed,
			"service create shop/orders --outage 90M":     exit.Failed,
		} {
			w.Exits(code, line, reason)
		}
		const file = "accounts:\n  shop/new: {}\nservices:\n  shop/stock:\n    outage: 90M\n"
		w.Input(file).Exits(exit.Failed, "apply -f - --yes", reason)
		if after := state(); after != before {
			t.Errorf("a refused command has made a change:\n%s", after)
		}
		w.Input(strings.ReplaceAll(file, "M", "m")).Succeeds("apply -f -")
		w.Succeeds("token create shop/web/a --expires 6m")
		w.Succeeds("account update shop/web --description 6M")
	})
}
