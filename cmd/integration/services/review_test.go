package services_test

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// company has three nodes with audit logs, and the user oncall, who may only read.
type company struct {
	*nodetest.Cluster
	node     *nodetest.Node
	oncall   nodetest.Option
	web, own nodetest.Option // tokens of shop/web and shop/orders
}

const orders = "/_jeton/service/shop/orders"

func TestSomebodyWhoMayOnlyRead(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := company{Cluster: nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{story.AuditOn}})}
		c.node = c.Follower()
		c.oncall = story.Holder(t, c.node, "oncall", `{"cluster":["monitor","read_security","read_audit"]}`)
		account := func(name string) nodetest.Option {
			c.put(t, "/_security/service/"+name, `{"roles":[],"description":"=HYPERLINK(\"x\"), too"}`)
			return nodetest.Bearer(story.BearerOf(t, c.put(t, "/_security/service/"+name+"/credential/token/-t", "")))
		}
		c.web, c.own = account("shop/web"), account("shop/orders")
		for _, name := range []string{"shop/orders", "bank/ledger"} {
			c.put(t, "/_jeton/service/"+name, `{"allow":{"web":{"accounts":["shop/web"]},"reports":{"accounts":["billing/*"]}}}`)
			for _, n := range c.Nodes {
				story.WantStatus(t, 200, n.Do("GET", "/_jeton/check/"+name+"/orders", "", c.web), "an admitted call")
			}
			story.WantStatus(t, 403, c.node.Do("GET", "/_jeton/check/"+name+"/orders", "", c.own), "a call without a rule")
		}
		testkit.Case(t, "opens the audit log with read_audit alone", c.opensTheAuditLog)
		testkit.Case(t, "reviews access in a spreadsheet", c.reviewsAccess)
		testkit.Case(t, "finds the calls in the metrics", c.findsCallsInMetrics)
		testkit.Case(t, "sees the guards of a service", c.seesGuards)
		testkit.Case(t, "reads what a change has changed", c.readsDifferences)
		testkit.Case(t, "is told that a node is missing", c.isToldWhatIsMissing)
	})
}

func (c company) put(t *testing.T, path, body string) nodetest.Answer {
	t.Helper()
	return story.Must(t, c.node, http.MethodPut, path, body)
}

// jeton runs a command as oncall.
func (c company) jeton(t *testing.T, line string) (stdout, stderr string) {
	t.Helper()
	o := commandtest.Admin(t, c.node.URL()).As("oncall", "a-long-password").Succeeds(line)
	return o.Stdout, o.Stderr
}

// hasRow expects a row with these values, each of which is COLUMN=VALUE.
func hasRow(t *testing.T, text string, values ...string) {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	var lines strings.Builder
	for _, row := range rows[1:] {
		for i, value := range row {
			lines.WriteString(rows[0][i] + "=" + value + "|")
		}
		lines.WriteString("\n")
	}
	if !story.LineWith(lines.String(), values...) {
		t.Errorf("no row has %q in\n%s", values, text)
	}
}

func (c company) opensTheAuditLog(t *testing.T) {
	auditor := story.Holder(t, c.node, "auditor", `{"cluster":["read_audit"]}`)
	team := story.Holder(t, c.node, "team", `{"global":{"service_account":{"manage":{"names":["shop/*"],"roles":[]}}}}`)
	story.WantStatus(t, 200, c.node.Do("GET", "/_jeton/audit", "", auditor), "the auditor's search")
	story.WantStatus(t, 403, c.node.Do("GET", "/_jeton/audit?service=shop/orders", "", team), "the team's search")
	story.WantStatus(t, 403, c.node.Do("GET", "/_security/user", "", auditor), "the auditor's list of users")
	story.WantStatus(t, 403, c.node.Do("DELETE", orders, "", c.oncall), "a change")
}

func (c company) reviewsAccess(t *testing.T) {
	callers, warnings := c.jeton(t, "service callers */* -o csv")
	hasRow(t, callers, "service=bank/ledger", "account=shop/web", "rule=web", "count=3|", "complete=true")
	hasRow(t, callers, "service=shop/orders", "account=shop/orders", "outcome=refused", "reason=no_rule")
	if table, _ := c.jeton(t, "service callers shop/*"); warnings != "" || !story.LineWith(table, "shop/orders", "shop/web", "allowed") || strings.Contains(table, "bank") {
		t.Errorf("the warnings are %q, and the table is\n%s", warnings, table)
	}
	var all struct {
		Callers  []struct{ Service string }
		Complete bool
	}
	if text, _ := c.jeton(t, "service callers */* -o json"); json.Unmarshal([]byte(text), &all) != nil || len(all.Callers) != 4 || !all.Complete {
		t.Errorf("the JSON is %s", text)
	}
	accounts, _ := c.jeton(t, "account list -o csv")
	hasRow(t, accounts, "name=shop/web", `description='=HYPERLINK("x"), too|`, "created_by=elastic")
	tokens, _ := c.jeton(t, "token list -o csv")
	hasRow(t, tokens, "service_account=shop/web", "name='-t|", "expired=false", "creation=2")
	users, _ := c.jeton(t, "user list -o csv")
	hasRow(t, users, "username=oncall", "roles=oncall", "enabled=true")
}

func (c company) findsCallsInMetrics(t *testing.T) {
	c.node.Do("GET", "/_jeton/check/shop/invented/orders", "", c.web)
	text := story.Must(t, c.node, "GET", "/metrics", "", c.oncall).Body
	for _, labels := range []string{`outcome="allowed",reason=""`, `outcome="refused",reason="no_rule"`} {
		if want := `jeton_service_calls_total{` + labels + `,service="shop/orders"} 1`; !strings.Contains(text, want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
	if strings.Contains(text, "invented") {
		t.Error("a service that does not exist has metrics")
	}
}

func (c company) seesGuards(t *testing.T) {
	story.Must(t, c.Leader(), "POST", orders+"/_lease", `{"floor":0,"name":"orders-1"}`, c.own)
	text, _ := c.jeton(t, "service show shop/orders")
	other, _ := c.jeton(t, "service show bank/ledger")
	if !story.LineWith(text, "orders-1", c.Leader().Name) || !strings.Contains(other, "No guard") {
		t.Errorf("the services are\n%s\n%s", text, other)
	}
	var shown struct{ Guards []struct{ Name string } }
	if text, _ := c.jeton(t, "service show shop/orders -o json"); json.Unmarshal([]byte(text), &shown) != nil || len(shown.Guards) != 1 {
		t.Errorf("the JSON is %s", text)
	}
}

func (c company) readsDifferences(t *testing.T) {
	var many []string
	for i := range 30 {
		many = append(many, fmt.Sprintf(`"r%02d":{"accounts":["shop/web"]}`, i))
	}
	for i, change := range []struct{ path, body, says string }{
		{orders, `{"allow":{"web":{"accounts":["shop/web"]}}}`, ": removed the rule reports (accounts=billing/*)"},
		{orders, `{"mode":"observe","public":["/up"],"allow":{"web":{"accounts":["shop/web"],"methods":["GET"]}}}`,
			": changed mode from enforce to observe; added /up to public; changed methods of the rule web from (any) to GET"},
		{"/_jeton/service/bank/ledger", `{"allow":{` + strings.Join(many, ",") + `}}`, "added the rule r16 (accounts=shop/web); made 13 further changes"},
		{"/_security/service/shop/web", `{"roles":["read"],"enabled":false,"description":"hunter2"}`,
			": changed description; changed enabled from true to false; added read to roles"},
		{"/_security/role/ops", `{"cluster":["monitor"]}`, ": added monitor to cluster"},
		{"/_security/role/ops", `{"cluster":["all"],"metadata":{"key":"hunter2"}}`, ": removed monitor from cluster; added all to cluster; changed metadata"},
		{"/_security/user/team", `{"password":"hunter2-hunter2","roles":["ops"]}`, ": removed team from roles; added ops to roles; set the password"},
		{"/_cluster/settings", `{"persistent":{"service_token.max_lifetime":"90d"}}`, ": changed service_token.max_lifetime from (not set) to 90d"},
	} {
		id := fmt.Sprint("change-", i)
		story.Must(t, c.node, "PUT", change.path, change.body, story.Named(id))
		story.InAudit(c.Cluster, t, c.node, id, "security_config_change")
		if text, _ := c.jeton(t, "audit --only changes"); !strings.Contains(text, change.says+"\n") {
			t.Errorf("no event ends with %q in\n%.600s", change.says, text)
		}
	}
	if strings.Contains(story.ReadAudit(t, c.node), "hunter2") {
		t.Error("the audit log has a secret")
	}
}

func (c company) isToldWhatIsMissing(t *testing.T) {
	c.put(t, "/_jeton/service/bank/ledger", `{"allow":{"web":{"accounts":["shop/web"]},"reports":{"accounts":["billing/*"]}}}`)
	for _, n := range c.Nodes {
		if n != c.node && n != c.Leader() {
			n.Drop()
			oncall := commandtest.Admin(t, c.node.URL()).As("oncall", "a-long-password")
			hasRow(t, oncall.Exits(exit.Failed, "service rules */* -o csv").Stdout, "service=bank/ledger", "rule=reports", "usage=unknown", "complete=false")
			o := oncall.Exits(exit.Failed, "service rules bank/ledger")
			if table, note := o.Stdout, o.Stderr; !story.LineWith(table, "reports", "unknown") || !story.LineWith(table, "web", "or later") || !strings.Contains(note, "INCOMPLETE") {
				t.Errorf("the warning is %q, and the table is\n%s", note, table)
			}
			callers := oncall.Exits(exit.Failed, "service callers */* -o csv")
			hasRow(t, callers.Stdout, "service=shop/orders", "complete=false")
			testkit.WantIn(t, callers.Stderr, "the latest calls at "+n.Name+" are missing")
		}
	}
}
