package console

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"jeton/node/nodetest"
)

func TestSomebodyOnCallFindsWhyCallsAreRefused(t *testing.T) {
	t.Parallel()
	b, c := openBrowser(t), newCompany(t)
	export := c.addServices(t)
	c.node.Do("PUT", "/_security/role/oncall", `{"cluster":["monitor","read_security","read_audit"]}`)
	c.node.Do("PUT", "/_security/user/oncall", `{"password":"`+teamPassword+`","roles":["oncall"]}`)
	c.node.Do("PUT", "/_jeton/service/billing/ledger", `{"allow":{"checkout":{"accounts":["shop/checkout"]}}}`)
	refusal := c.node.Do("GET", "/_jeton/check/billing/ledger/entries", "", nodetest.Bearer(export), nodetest.Header("X-Request-Id", "ticket-4711"))
	if refusal.Status != 403 {
		t.Fatal(refusal.Status, refusal.Body)
	}

	b.do(chromedp.EmulateViewport(390, 720))
	b.signInAs(c.node, "oncall", teamPassword)
	b.sees("Needs attention")
	if text := b.text(); strings.Index(text, "Needs attention") > strings.Index(text, "The busiest services") {
		t.Errorf("on a phone, the overview is\n%s", text)
	}
	b.click("Audit")
	b.click("Search the log")
	b.fill("audit", "request", "ticket-4711\r")
	b.sees("no rule")
	b.click("Details")
	b.sees("gateway.claimed.path")
	b.check("audit-request")
	b.click("billing/ledger")
	b.sees("Refused in the last hour")
	b.click("No rule of the service admits the request")
	b.sees("token orders")
	b.check("service-refusals")
	b.click("Changes")
	b.sees("removed the rule export")
	b.check("audit-service")
}
