package console_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const (
	orders     = "/_jeton/service/shop/orders"
	ordersPage = "service?service=shop/orders"
)

// shop has a team, kim's, whose service is called by its own account and by that of another team.
type shop struct {
	*nodetest.Node
	t           *testing.T
	ann, kim    *person
	web, report string // tokens
}

func newShop(t *testing.T, service string) shop {
	return newShopAt(t, nodetest.Start(t, 1).Nodes[0], service)
}

func newShopAt(t *testing.T, n *nodetest.Node, service string) shop {
	mustPut(t, n, "/_security/role/team", `{"global":{"service_account":{"manage":{"names":["shop/*"],"roles":["shop-*"]}}}}`)
	mustPut(t, n, "/_security/role/shop-read", `{}`)
	mustPut(t, n, "/_security/user/kim", `{"password":"s3krit-password","roles":["team"]}`)
	mustPut(t, n, "/_security/service/shop/web", `{"roles":["shop-read"]}`)
	mustPut(t, n, "/_security/service/billing/report", `{"roles":[]}`)
	mustPut(t, n, orders, service)
	return shop{
		n, t, signedIn(t, n, "elastic", nodetest.Password), signedIn(t, n, "kim", "s3krit-password"),
		newToken(t, n, "shop/web", "t", ""), newToken(t, n, "billing/report", "t", ""),
	}
}

func (s shop) call(token, method, path string, want int) {
	s.t.Helper()
	if a := s.Do(method, "/_jeton/check/shop/orders"+path, "", nodetest.Bearer(token)); a.Status != want {
		s.t.Errorf("%s %s is answered with %d, want %d", method, path, a.Status, want)
	}
}

func (s shop) stores(parts ...string) {
	s.t.Helper()
	for _, part := range parts {
		if stored := s.Do("GET", orders, "").Body; !strings.Contains(stored, part) {
			s.t.Errorf("the service is %s, without %s", stored, part)
		}
	}
}

// editForm is person.form without the fields that a browser does not send.
func (p *person) editForm() []string {
	_, page := p.open(ordersPage)
	_, page, _ = strings.Cut(page, `action="/_console/change-service"`)
	page, _, _ = strings.Cut(page, "</form>")
	return fieldsOf(regexp.MustCompile(`<(input|select)[^>]* disabled[^>]*>`).ReplaceAllString(page, ""))
}

func TestATeamEditsRulesAndKeepsWhatOnlyAdministratorsSet(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"url":"https://orders.example","upstream":"http://127.0.0.1:8080","forward_keys":true,
		"allow":{"odd":{"roles":["a,b"],"paths":["/a,b","/c"]}}}`)
		kim := s.kim
		kim.expect(200, `value="https://orders.example" disabled`)(kim.open(ordersPage))
		opened := kim.editForm()
		kim.expect(200, "was saved.")(kim.send("change-service", opened...))
		if now := kim.editForm(); !slices.Equal(now, opened) {
			t.Errorf("a form that was left alone changed %q into %q", opened, now)
		}
		kim.expect(403, "url")(kim.send("change-service", with(opened, "url=https://other.example")...))
		web := kim.ruleForm(changeRule, "", "name= web ", "accounts=shop/web, billing/*", "methods=GET")
		for field, fault := range map[string]string{
			"accounts=": "must name [accounts] or [roles]", "other_methods=get": "HTTP method in capitals", "roles=" + s.web: "looks like a token",
		} {
			kim.expect(400, fault)(kim.send(changeRule, with(web, field)...))
		}
		kim.expect(200, "Rule web was added.")(kim.send(changeRule, web...))
		kim.expect(200, "Rule odd was deleted.")(kim.confirm("delete-rule-of-service", "service=shop/orders", "rule=odd"))
		s.stores(`"allow":{"web":{"accounts":["billing/*","shop/web"],"methods":["GET"]}}`, "https://orders.example", "127.0.0.1:8080", `"forward_keys":true`)

		kim.expect(200, "was created.")(kim.send("create-service", "service=shop/cart", "mode=enforce"))
		s.ann.expect(200, "was saved.")(s.ann.send("change-service", with(s.ann.editForm(), "forward_keys=")...))
		s.stores(`"forward_keys":false`)
	})
}

func TestAnOwnerAdmitsARefusedAccountWithOneClick(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"allow":{"billing-report":{"accounts":["shop/web"]},"old":{"accounts":["shop/old"]}}}`)
		mustPut(t, s.Node, "/_jeton/service/billing/secret", `{"mode":"observe"}`)
		kim := s.kim
		s.call(s.web, "GET", "/orders", 200)
		s.call(s.report, "GET", "/orders/7", 403)
		s.call(s.report, "GET", "/invoices", 403)
		s.call("unknown", "GET", "/orders", 401)
		kim.expect(200, "shop/orders refuses calls of billing/report")(kim.open(""))
		s.ann.expect(200, "billing/secret is only observed")(s.ann.open(""))
		kim.expect(200, `"Refused" class="number bad">3<`)(kim.open("services?show=refusing"))
		if pages := kim.crawl(); strings.Contains(pages, "billing/secret") || strings.Contains(pages, "are only observed") {
			t.Errorf("the team sees %s", pages)
		}
		status, page := kim.open(ordersPage)
		for _, text := range []string{`old <span class="badge warn">unused`, "Refused in 30 days <strong>3<", "All nodes have reported"} {
			kim.expect(200, text)(status, page)
		}
		kim.expect(200, "<strong>Refused</strong>")(kim.send("explain-service", "service=shop/orders", "account=billing/report", "method=get", "path=/orders"))

		_, form, _ := strings.Cut(page, `action="/_console/admit-to-service"`)
		form, _, _ = strings.Cut(form, "</form>")
		kim.expect(200, "The new rule billing-report-2 admits billing/report.")(kim.send("admit-to-service", fieldsOf(form)...))
		kim.expect(409, "Somebody else has changed the service")(kim.send("admit-to-service", fieldsOf(form)...))
		s.stores(`"billing-report-2":{"accounts":["billing/report"],"methods":["GET"],"paths":["/invoices","/orders"]}`)
		s.call(s.report, "GET", "/orders/7", 200)
		s.call(s.web, "POST", "/cart", 200)
		if pages := kim.crawl(); strings.Contains(pages, "admit-to-service") || strings.Contains(pages, "without a rule") || strings.Contains(pages, "refuses calls") {
			t.Errorf("the account still counts as refused: %s", pages)
		}
		kim.expect(200, "[billing-report-2] admits")(kim.send("explain-service", "service=shop/orders", "account=billing/report", "method=get", "path=/orders"))
		status, page = s.ann.open("account?account=billing/report")
		s.ann.expect(200, `<td data-label="Rule">billing-report-2<`)(status, page)
		s.ann.expect(200, "refused</span> <code>GET /invoices<")(status, page)
	})
}

func TestAChangeFirstSaysWhomItWouldCutOff(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"mode":"observe","allow":{"readers":{"roles":["shop-read"]},"old":{"accounts":["shop/old"]}}}`)
		kim := s.kim
		s.call(s.web, "GET", "/orders", 200)
		s.call(s.report, "GET", "/orders", 200)
		kim.expect(200, "was saved.")(kim.send("change-service", with(kim.editForm(), "description=Cuts nobody off")...))
		enforcing := with(kim.editForm(), "mode=enforce", "description=Takes\u200borders")
		kim.expect(200, "billing/report called this")(kim.send("change-service", enforcing...))
		s.call(s.report, "GET", "/orders", 200)
		kim.expect(200, "was saved.")(kim.confirm("change-service", enforcing...))
		s.call(s.report, "GET", "/orders", 403)
		s.stores(`Takes\u200borders`)

		for _, form := range [][]string{
			{"delete-rule-of-service", "service=shop/orders", "rule=readers"},
			{"delete-service", "service=shop/orders"},
			{"delete-account", "account=shop/web"},
			{"change-account", "account=shop/web", "enabled=false"},
			{"change-account", "account=shop/web", "shown="}, // no role is ticked
		} {
			kim.expect(200, "shop/web called")(kim.send(form[0], form[1:]...))
			s.call(s.web, "GET", "/orders", 200)
		}
		kim.expect(200, "is disabled.")(kim.confirm("change-account", "account=shop/web", "enabled=false"))
		kim.expect(200, "are accepted again.")(kim.send("change-account", "account=shop/web", "enabled=true"))
		kim.expect(200, "Rule readers was deleted.")(kim.confirm("delete-rule-of-service", "service=shop/orders", "rule=readers"))
		s.call(s.web, "GET", "/orders", 403)
		kim.expect(404, "There is no rule [readers].")(kim.send("delete-rule-of-service", "service=shop/orders", "rule=readers"))
	})
}

func TestCountsSayThatANodeIsMissing(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		leader, lost := c.Leader(), c.Follower()
		mustPut(t, leader, orders, `{}`)
		ann := signedIn(t, leader, "elastic", nodetest.Password)
		lost.Drop()
		for page, want := range map[string]string{"": "latest calls are missing", "services": "the latest calls at " + lost.Name + " are missing", ordersPage: lost.Name + " did not report"} {
			ann.expect(200, want)(ann.open(page))
		}
	})
}

func TestARuleForPeopleIsShownExplainedAndKept(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"allow":{"oncall":{"people":["shop-oncall"]}}}`)
		kim := s.kim
		kim.expect(200, "none: SSO users")(kim.open(ordersPage))
		kim.expect(200, "The rule [oncall] admits")(kim.send("explain-service", "service=shop/orders", "people=employee, shop-oncall", "method=get", "path=/"))
		kim.expect(200, "was saved.")(kim.send("change-service", kim.editForm()...))
		s.stores(`"oncall":{"people":["shop-oncall"]}`)
		kim.expect(400, "give the accounts a separate rule")(kim.send(changeRule, kim.ruleForm(changeRule, "oncall", "accounts=shop/web")...))
	})
}
