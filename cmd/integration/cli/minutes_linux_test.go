package cli_test

import (
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestACapitalMAsksATerminalAndWarnsAScript(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true"}})
		w := commandtest.OperatorAt(t, c.Nodes[0]).WithAccounts("shop/web")
		state := func() string { return w.Must("export") + w.Must("settings", "list") + w.Must("token", "list") }
		for _, line := range []string{
			"token create shop/web/a --expires 90M", "token rotate shop/web/a --grace 90M",
			"token list --unused 90M", "token list --expiring 90M", "audit --since 90M", "node join-token --expires 90M",
			"settings set service_token.max_lifetime=90M", "service create shop/orders --outage 90M",
			"apply -f " + testkit.TempFile(t, "services:\n  shop/stock:\n    outage: 90M\n"),
		} {
			before := state()
			if replies(w, "n", exit.Failed, line); state() != before {
				t.Errorf("%s made a change after the answer n", line)
			}
			if o := w.Succeeds(line, "2700d"); strings.Count(o.Stderr, "means minutes") != 1 {
				t.Errorf("%s does not warn once: %s", line, o.Stderr)
			}
		}
		replies(w, "y", exit.OK, "token create shop/web/b --expires 6M")
		for _, line := range []string{"token create shop/web/c --expires 6M --yes", "token create shop/web/d --expires 6m", "account update shop/web --description 6M"} {
			replies(w, "n", exit.OK, line) // there is no question
		}
	})
}
