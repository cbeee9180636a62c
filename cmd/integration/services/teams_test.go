package services_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

func TestATeamManagesItsNamespaceFromTheCommandLine(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		admin.Jeton("role", "create", "x", "--may-grant", "shop-*").Expect(t, exit.Usage, "", "--manage 'shop/*'")
		admin.Jeton("role", "create", "x", "--manage", "shop").Expect(t, exit.Usage, "", "add /*")
		admin.Must("role", "create", "shop-admin", "--manage", "shop/*", "--may-grant", "shop-*")
		admin.Must("role", "create", "shop-read")
		if list, shown := admin.Must("role", "list"), admin.Must("role", "show", "shop-admin"); !strings.Contains(list, "accounts:shop/*") || !strings.Contains(shown, `"shop-*"`) {
			t.Error(list, shown)
		}
		admin.Jeton("user", "create", "ann", "--role", "shop-admn").Expect(t, exit.OK, "ann was created\n", "role shop-admn does not exist; did you mean shop-admin?")
		admin.Must("user", "create", "ann", "--replace", "--role", "shop-admin")
		admin.Must("account", "create", "billing/api")
		admin.Must("token", "create", "billing/api/theirs")

		ann := admin.As("ann", "a-new-password")
		ann.Jeton("account", "create", "shop/api", "--role", "shop-raed").Expect(t, exit.OK, "shop/api was created\n", "did you mean shop-read?")
		ann.Jeton("account", "update", "shop/api", "--role", "shop-read").Expect(t, exit.OK, "shop/api was updated\n", "drops shop-raed")
		ann.Jeton("account", "create", "shop/root", "--role", "superuser").Expect(t, exit.Failed, "", "because it may not grant the role [superuser] to [shop/root]")
		ann.Jeton("token", "create", "billing/api/mine").Expect(t, exit.Failed, "", "because the service account [billing/api] is not delegated to it")
		for _, command := range []string{"token create shop/api/a", "token rotate shop/api/a", "token list shop/api", "token inspect shop/api", "account disable shop/api"} {
			ann.Must(strings.Fields(command)...)
		}
		for _, list := range []string{ann.Must("account", "list", "--all"), ann.Must("token", "list")} {
			if !strings.Contains(list, "shop/api") || strings.Count(list, "\n") != 2 {
				t.Error(list)
			}
		}

		admin.Jeton("role", "delete", "shop-read").Expect(t, exit.OK, "shop-read was deleted\n", "the account shop/api")
		ann.Must("account", "delete", "shop/api", "--force")
		admin.Jeton("role", "delete", "shop-admin").Expect(t, exit.OK, "shop-admin was deleted\n", "the user ann")
		ann.Jeton("account", "list").Expect(t, exit.Failed, "", "HTTP 403")
	})
}

func TestAuditGathersTheEventsOfAllNodes(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Tune: func(name string, o *node.Options) { o.Settings.AuditEnabled = new(name != "node2") }})
		first := commandtest.OperatorAt(t, c.Nodes[0])
		second := commandtest.OperatorAt(t, c.Nodes[1])
		first.Must("account", "create", "apps/ci")
		value := second.Value("token", "create", "apps/ci/build")
		c.Nodes[0].Do("GET", "/_jeton/nodes", "", nodetest.Bearer(value))
		first.Must("token", "revoke", "apps/ci", "build")

		c.Eventually("the events are written", func() error {
			var result struct {
				Events []struct{ Node, Sentence string }
			}
			if err := json.Unmarshal([]byte(second.Exits(1, "audit --account apps/ci --token-name build --since 1h -o json", "has no audit log").Stdout), &result); err != nil {
				return err
			}
			got := ""
			for _, e := range result.Events {
				got += e.Node + ": " + e.Sentence + "\n"
			}
			if got != "node0: elastic revoked the token build of apps/ci\n"+
				"node0: apps/ci (token build) was refused GET /_jeton/nodes\n"+
				"node1: elastic created the token build of apps/ci\n" {
				return fmt.Errorf("got\n%s", got)
			}
			return nil
		})
		if o := first.Jeton("audit", "--limit", "1"); !strings.Contains(o.Stderr, "node2 has no audit log") || !strings.Contains(o.Stderr, "--until") || strings.Count(o.Stdout, "\n") != 2 {
			t.Errorf("%+v", o)
		}
		if status := first.Must("status"); !strings.Contains(status, "the audit log is off on node2;") {
			t.Errorf("the status does not name the node without an audit log:\n%s", status)
		}
		first.Jeton("audit", "--token-name", value).Expect(t, exit.Usage, "", "takes only names")
		first.Jeton("audit", "--token", "build").Expect(t, exit.Usage, "", "--token-name")
		first.Jeton("audit", "--since", "1h", "--until", "2020-01-01").Expect(t, exit.Failed, "", "no event can match")

		c.Nodes[1].Stop()
		first.Jeton("audit", "--account", "nobody").Expect(t, exit.Failed, "TIME  NODE  FROM  ACTION  EVENT\n", "node1 did not answer")
	})
}

func TestAuditShowsTheCallerBehindAGatewayAndWhatIsMissing(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{
			"xpack.security.audit.enabled=true", "xpack.security.audit.logfile.events.exclude=access_granted",
		}})
		o := commandtest.OperatorAt(t, c.Nodes[0])
		c.Nodes[0].Do("GET", "/_jeton/auth?account=apps/ci", "", nodetest.Bearer("made-up"), nodetest.Header("X-Forwarded-For", "203.0.113.9"))
		c.Eventually("the refusal is written", func() error {
			got := o.Jeton("audit", "--since", "30d")
			if !strings.Contains(got.Stdout, "203.0.113.9 (claimed by 127.0.0.1)") || !strings.Contains(got.Stdout, "is wrong, or was deleted") ||
				!strings.Contains(got.Stderr, "node0 may lack access_granted") || !strings.Contains(got.Stderr, "incomplete") {
				return fmt.Errorf("%+v", got)
			}
			return nil
		})
	})
}
