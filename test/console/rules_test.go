package console

import (
	"net/http"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"jeton/node/nodetest"
)

// activate goes to a link or a button with Tab, presses Enter, and waits for the next page to have the text.
func (b *tab) activate(control, text string) {
	b.t.Helper()
	b.tabTo(control)
	b.press("\r")
	b.sees(text)
}

// typeInto goes to a field with Tab, and presses keys.
func (b *tab) typeInto(field, keys string) {
	b.t.Helper()
	b.tabTo(field)
	b.press(keys)
}

func TestATeamGrantsExtendsAndEndsAnAfternoonsAccessByKeyboard(t *testing.T) {
	t.Parallel()
	b, c := openBrowser(t), newCompany(t)
	export := c.addServices(t)
	call := func(method string, want int) {
		t.Helper()
		if a := c.node.Do(method, "/_jeton/check/shop/catalog/prices", "", nodetest.Bearer(export)); a.Status != want {
			t.Fatalf("%s is answered with %d, want %d", method, a.Status, want)
		}
	}
	if _, err := chromedp.Call(b.ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true}); err != nil {
		t.Fatal(err)
	}
	call("GET", http.StatusForbidden)
	b.signInAs(c.node, "shop-team", teamPassword)
	b.activate("Services", "With refused accounts")
	b.activate("shop/catalog", "Products and prices")

	b.activate("Add rule", "New rule of shop/catalog")
	b.typeInto("name", "afternoon")
	b.typeInto("accounts", "billing/export")
	b.typeInto("methods", " ") // GET
	b.typeInto("paths", "prices")
	b.typeInto("expires", kb.ArrowRight+kb.ArrowRight+"\r") // 4 hours
	b.sees("must begin with /")
	b.awaitFocus("paths")
	b.press(kb.Home + "/\r")
	b.sees("Rule afternoon was added. It expires at")
	b.sees("expires in 4 h")
	call("GET", http.StatusOK)
	call("POST", http.StatusForbidden)

	b.activate("Extend", "A duration counts from now")
	b.typeInto("until", "8 o'clock\r")
	b.sees("The expiry must be")
	b.awaitFocus("until")
	b.press(kb.End)
	for range len(" o'clock") {
		b.press(kb.Backspace)
	}
	b.press("h\r")
	b.sees("expires in 8 h")
	call("GET", http.StatusOK)

	b.activate("Extend", "A duration counts from now")
	b.typeInto("until", "now\r")
	b.sees("billing/export called")
	call("GET", http.StatusOK)
	b.activate("Change service", "It admits nothing")
	call("GET", http.StatusForbidden)
	b.sees("The rule has expired.")
}

func TestThePagesOfRulesAreAccessible(t *testing.T) {
	t.Parallel()
	b, c := openBrowser(t), newCompany(t)
	export := c.addServices(t)
	setIncident := func(methods, expires string) {
		c.node.Do("PUT", "/_jeton/service/shop/catalog", `{"allow":{"readers":{"roles":["shop-read"],"methods":["GET"]},
			"incident-42":{"accounts":["billing/export"],"methods":[`+methods+`],"paths":["/prices"],"expires":"`+expires+`"}}}`)
		c.node.Do("GET", "/_jeton/check/shop/catalog/prices", "", nodetest.Bearer(export))
	}
	visit := func(name, page string) {
		t.Helper()
		b.open(c.node.URL() + "/_console/" + page)
		b.check(name)
	}
	b.signInAs(c.node, "shop-team", teamPassword)
	visit("rule-new", "change-rule-of-service?service=shop/catalog")
	setIncident(`"GET","PROPFIND"`, "2100-01-01T00:00:00Z")
	visit("rule-extend", "extend-rule-of-service?service=shop/catalog&rule=incident-42")
	b.open(c.node.URL() + "/_console/change-rule-of-service?service=shop/catalog&rule=incident-42")
	b.fill("change-rule-of-service", "until", "2027-13-01\r")
	b.sees("no such day")
	b.check("rule-mistake")
	setIncident(`"GET"`, "2020-01-01T00:00:00Z")
	b.click("Save rule")
	b.sees("Somebody else has changed the rule")
	b.check("rule-conflict")
	c.node.Do("GET", "/_jeton/check/shop/catalog/stock", "", nodetest.Bearer(export))
	visit("rule-list", "service?service=shop/catalog")
}
