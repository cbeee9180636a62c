package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// at returns the operator of another node.
func (o operator) at(n *nodetest.Node) operator {
	return operatorAt(o.t, n)
}

func TestATeamManagesItsNamespaceFromTheCommandLine(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := newOperator(t)
		admin.run("role", "create", "x", "--may-grant", "shop-*").expect(t, exitUsage, "", "--manage 'shop/*'")
		admin.run("role", "create", "x", "--manage", "shop").expect(t, exitUsage, "", "add /*")
		admin.must("role", "create", "shop-admin", "--manage", "shop/*", "--may-grant", "shop-*")
		admin.must("role", "create", "shop-read")
		if list, shown := admin.must("role", "list"), admin.must("role", "show", "shop-admin"); !strings.Contains(list, "accounts:shop/*") || !strings.Contains(shown, `"shop-*"`) {
			t.Error(list, shown)
		}
		admin.run("user", "create", "ann", "--role", "shop-admn").expect(t, exitOK, "ann was created\n", "role shop-admn does not exist; did you mean shop-admin?")
		admin.must("user", "create", "ann", "--replace", "--role", "shop-admin")
		admin.must("account", "create", "billing/api")
		admin.must("token", "create", "billing/api", "theirs")

		ann := admin
		ann.env = append(admin.env[:2:2], "JETON_USER=ann", "JETON_PASSWORD=a-new-password")
		ann.run("account", "create", "shop/api", "--role", "shop-raed").expect(t, exitOK, "shop/api was created\n", "did you mean shop-read?")
		ann.run("account", "create", "shop/api", "--replace", "--role", "shop-read").expect(t, exitOK, "shop/api was replaced\n", "")
		ann.run("account", "create", "shop/root", "--role", "superuser").expect(t, exitFailed, "", "because it may not grant the role [superuser] to [shop/root]")
		ann.run("token", "create", "billing/api", "mine").expect(t, exitFailed, "", "because the service account [billing/api] is not delegated to it")
		for _, command := range []string{"token create shop/api a", "token rotate shop/api a", "token list shop/api", "token inspect shop/api", "account disable shop/api"} {
			ann.must(strings.Fields(command)...)
		}
		for _, list := range []string{ann.must("account", "list", "--all"), ann.must("token", "list")} {
			if !strings.Contains(list, "shop/api") || strings.Count(list, "\n") != 2 {
				t.Error(list)
			}
		}

		admin.run("role", "delete", "shop-read").expect(t, exitOK, "shop-read was deleted\n", "the account shop/api")
		ann.must("account", "delete", "shop/api", "--force")
		admin.run("role", "delete", "shop-admin").expect(t, exitOK, "shop-admin was deleted\n", "the user ann")
		ann.run("account", "list").expect(t, exitFailed, "", "HTTP 403")
	})
}

func TestAuditGathersTheEventsOfAllNodes(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 3, nodetest.Options{Tune: func(name string, o *node.Options) { o.Settings.AuditEnabled = new(name != "node2") }})
		first := operator{t: t}.at(c.Nodes[0])
		second := first.at(c.Nodes[1])
		first.must("account", "create", "apps/ci")
		value := strings.TrimSpace(second.must("token", "create", "apps/ci", "build"))
		c.Nodes[0].Do("GET", "/_jeton/nodes", "", nodetest.Bearer(value))
		first.must("token", "revoke", "apps/ci", "build")

		c.Eventually("the events are written", func() error {
			var result struct {
				Events []struct{ Node, Sentence string }
			}
			if err := json.Unmarshal([]byte(second.must("audit", "--account", "apps/ci", "--token-name", "build", "--since", "1h", "-o", "json")), &result); err != nil {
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
		if o := first.run("audit", "--limit", "1"); !strings.Contains(o.stderr, "node2 has no audit log") || !strings.Contains(o.stderr, "--until") || strings.Count(o.stdout, "\n") != 2 {
			t.Errorf("%+v", o)
		}
		if status := first.must("status"); !strings.Contains(status, "the audit log is off on node2;") {
			t.Errorf("the status does not name the node without an audit log:\n%s", status)
		}
		first.run("audit", "--token-name", value).expect(t, exitUsage, "", "takes only names")
		first.run("audit", "--token", "build").expect(t, exitUsage, "", "--token-name")
		first.run("audit", "--since", "1h", "--until", "2020-01-01").expect(t, exitFailed, "", "no event can match")

		c.Nodes[1].Stop()
		first.run("audit", "--account", "nobody").expect(t, exitOK, "TIME  NODE  FROM  ACTION  EVENT\n", "node1 did not answer")
	})
}

func TestAuditShowsTheCallerBehindAGatewayAndWhatIsMissing(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{
			"xpack.security.audit.enabled=true", "xpack.security.audit.logfile.events.exclude=access_granted",
		}})
		o := operator{t: t}.at(c.Nodes[0])
		c.Nodes[0].Do("GET", "/_jeton/auth?account=apps/ci", "", nodetest.Bearer("made-up"), nodetest.Header("X-Forwarded-For", "203.0.113.9"))
		c.Eventually("the refusal is written", func() error {
			got := o.run("audit", "--since", "30d")
			if !strings.Contains(got.stdout, "203.0.113.9 (claimed by 127.0.0.1)") || !strings.Contains(got.stdout, "is wrong, or was deleted") ||
				!strings.Contains(got.stderr, "node0 may lack access_granted") || !strings.Contains(got.stderr, "incomplete") {
				return fmt.Errorf("%+v", got)
			}
			return nil
		})
	})
}
