package console_test

import (
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const (
	changeRule = "change-rule-of-service"
	extendRule = "extend-rule-of-service"
)

// ruleForm opens the page of a form about a rule of shop/orders, and returns its fields with some changes.
func (p *person) ruleForm(form, rule string, changed ...string) []string {
	p.t.Helper()
	return with(p.form(form+"?service=shop/orders&rule="+rule, form), changed...)
}

// expiresIn returns the JSON of an expiry that is a duration from now.
func expiresIn(d time.Duration) string {
	return `"expires":"` + time.Now().Add(d).UTC().Format(time.RFC3339) + `"`
}

func TestATeamAddsAndEditsOneRuleAndTheOthersStay(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const odd = `"odd":{"roles":["\u003cb\u003e","a,b"],"methods":["GET","PROPFIND"],"paths":["/a,b","/c"],"expires":"2040-06-01T12:00:07.25Z"}`
		const settings = `{"url":"https://orders.example","allow":{` + odd + `}}`
		n := nodetest.Start(t, 1).Nodes[0]
		story.RestoreServices(t, n, map[string]string{"shop/orders": settings})
		s := newShopAt(t, n, settings)
		kim := s.kim
		before := s.Do("GET", orders, "").Body
		kim.expect(200, "Rule odd was saved.")(kim.send(changeRule, kim.ruleForm(changeRule, "odd")...))
		kim.expect(200, "was saved.")(kim.send("change-service", kim.editForm()...))
		if after := s.Do("GET", orders, "").Body; after != before {
			t.Errorf("forms that were left alone changed %s\ninto %s", before, after)
		}
		if pages := kim.crawl(); strings.Contains(pages, `name="allow`) || strings.Contains(pages, "<b>") {
			t.Error("a form still has the rows of all rules, or a role's name became markup")
		}

		web := kim.ruleForm(changeRule, "", "name=web", "accounts=shop/web", "methods=GET", "other_methods=REPORT")
		kim.expect(200, "Rule web was added.")(kim.send(changeRule, web...))
		s.stores(odd, `"web":{"accounts":["shop/web"],"methods":["GET","REPORT"]}`)
		s.call(s.web, "GET", "/orders", 200)

		kim.expect(400, "already has a rule [web]")(kim.send(changeRule, with(web, "accounts=*/*")...))
		kim.expect(400, "already has a rule [odd]")(kim.send(changeRule, kim.ruleForm(changeRule, "web", "name=odd")...))
		kim.expect(200, "Rule shop was saved.")(kim.send(changeRule, kim.ruleForm(changeRule, "web", "name=shop")...))
		s.stores(`"allow":{` + odd + `,"shop":{"accounts":["shop/web"],"methods":["GET","REPORT"]}}`)

		narrower := kim.ruleForm(changeRule, "shop", "accounts=shop/cart")
		kim.expect(200, "shop/web called")(kim.send(changeRule, narrower...))
		s.call(s.web, "GET", "/orders", 200)
		kim.expect(200, "Rule shop was saved.")(kim.confirm(changeRule, narrower...))
		s.call(s.web, "GET", "/orders", 403)
	})
}

func TestNoEditMakesATemporaryRulePermanent(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"allow":{"incident":{"accounts":["shop/web"],"expires":"2040-01-01T00:00:00Z"}}}`)
		kim := s.kim
		for _, name := range []string{"name=incident", "name=renamed"} {
			kim.expect(400, "cannot be removed")(kim.send(changeRule, kim.ruleForm(changeRule, "incident", name, "expires=never")...))
			kim.expect(400, "Choose when")(kim.send(changeRule, kim.ruleForm(changeRule, "incident", name, "expires=")...))
		}
		kim.expect(400, "cannot be removed")(kim.send(extendRule, kim.ruleForm(extendRule, "incident", "expires=never")...))

		opened := kim.ruleForm(changeRule, "incident", "paths=/typed")
		mustPut(t, s.Node, orders, `{}`)
		status, page := kim.send(changeRule, opened...)
		kim.expect(404, `value="/typed"`)(status, page)
		kim.expect(400, "Choose when")(kim.send(changeRule, formIn(page, changeRule)...))
	})
}

// formIn returns the fields of a form on a page that has been loaded.
func formIn(page, action string) []string {
	_, form, _ := strings.Cut(page, `action="/_console/`+action+`"`)
	form, _, _ = strings.Cut(form, "</form>")
	return fieldsOf(form)
}

func TestAConcurrentChangeOfTheSameRuleIsShownBeforeItIsReplaced(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"allow":{"web":{"accounts":["shop/web"]}}}`)
		ann, kim := s.ann, s.kim
		opened := kim.ruleForm(changeRule, "web", "paths=/kim")
		ann.expect(200, "was added.")(ann.send(changeRule, ann.ruleForm(changeRule, "", "name=report", "accounts=billing/report")...))
		kim.expect(200, "was saved.")(kim.send(changeRule, opened...))
		s.stores(`"report":{`, "/kim")

		opened = kim.ruleForm(changeRule, "web", "paths=/typed")
		ann.expect(200, "was saved.")(ann.send(changeRule, ann.ruleForm(changeRule, "web", "paths=/ann")...))
		status, page := kim.send(changeRule, opened...)
		for _, text := range []string{"Somebody else has changed the rule", `<span class="tag">/ann<`, `value="/typed"`} {
			kim.expect(409, text)(status, page)
		}
		s.stores("/ann")
		kim.expect(200, "was saved.")(kim.send(changeRule, formIn(page, changeRule)...))
		s.stores("/typed")

		opened = kim.editForm()
		ann.expect(200, "was saved.")(ann.send("change-service", with(ann.editForm(), "challenge=basic")...))
		kim.expect(409, "Saving replaces them")(kim.send("change-service", opened...))
	})
}

func TestCorrectingAMistakeDoesNotHideAConflict(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{}`)
		opened := s.ann.form("user?user=kim", "change-user")
		mustPut(t, s.Node, "/_security/user/kim", `{"roles":[]}`)
		status, page := s.ann.send("change-user", with(opened, `more_roles="shop-read`)...)
		s.ann.expect(400, "must end with a quote")(status, page)
		s.ann.expect(409, "Somebody else has changed the roles")(s.ann.send("change-user", with(formIn(page, "change-user"), "more_roles=shop-read")...))
	})
}

func TestExtendChangesOnlyTheExpiry(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"allow":{"cart":{"accounts":["shop/cart"]},"incident":{"accounts":["shop/web"],"paths":["/admin"],"expires":"1999-01-01T00:00:00Z"}}}`)
		kim := s.kim
		stale := kim.ruleForm(extendRule, "incident", "expires=30d")
		kim.expect(400, "Choose when")(kim.send(extendRule, kim.ruleForm(extendRule, "incident")...))
		kim.expect(200, "and now admits its callers again")(kim.send(extendRule, kim.ruleForm(extendRule, "incident", "expires=4h", "accounts=*/*")...))
		s.stores(`"incident":{"accounts":["shop/web"],"paths":["/admin"],` + expiresIn(4*time.Hour))
		s.call(s.web, "GET", "/admin", 200)
		kim.expect(409, "Somebody else has changed the rule")(kim.send(extendRule, stale...))

		kim.expect(200, "this shortens the rule incident")(kim.send(extendRule, kim.ruleForm(extendRule, "incident", "expires=7d", "until=90m")...))
		s.stores(expiresIn(90 * time.Minute))
		ending := kim.ruleForm(extendRule, "incident", "until=now")
		kim.expect(200, "shop/web called")(kim.send(extendRule, ending...))
		kim.expect(200, "It admits nothing")(kim.confirm(extendRule, ending...))
		s.call(s.web, "GET", "/admin", 403)

		kim.expect(409, "The rule [cart] is permanent.")(kim.send(extendRule, "service=shop/orders", "rule=cart", "expires=4h"))
		kim.expect(404, "There is no rule [gone].")(kim.send(extendRule, "service=shop/orders", "rule=gone", "expires=4h"))
	})
}

func TestOnlyOwnersChangeRules(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const temporary = `{"allow":{"web":{"accounts":["shop/web"],"expires":"2040-01-01T00:00:00Z"}}}`
		s := newShop(t, temporary)
		mustPut(t, s.Node, "/_jeton/service/billing/ledger", temporary)
		mustPut(t, s.Node, "/_security/role/auditor", `{"cluster":["read_security"]}`)
		mustPut(t, s.Node, "/_security/user/bob", `{"password":"s3krit-password","roles":["auditor"]}`)
		bob := signedIn(t, s.Node, "bob", "s3krit-password")
		if pages := bob.crawl(); strings.Contains(pages, "rule-of-service") || strings.Contains(pages, "new-token") {
			t.Error("an auditor is offered a change")
		}
		for _, form := range []string{changeRule, extendRule} {
			fields := []string{"service=billing/ledger", "rule=web", "name=web", "accounts=*/*", "expires=4h", "sure=yes"}
			s.kim.expect(404, "There is no service")(s.kim.open(form + "?service=billing/ledger&rule=web"))
			s.kim.expect(404, "There is no service")(s.kim.send(form, fields...))
			bob.expect(200, "You may not change the rules")(bob.open(form + "?service=billing/ledger&rule=web"))
			bob.expect(403, "You may not do that.")(bob.send(form, fields...))
		}
	})
}

func TestAnAdmittedCallerIsGreenOnlyWhileItsRuleAdmitsIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{}`)
		s.call(s.web, "GET", "/orders", 403)
		_, page := s.kim.open(ordersPage)
		s.kim.expect(200, "It expires at")(s.kim.send("admit-to-service", with(formIn(page, "admit-to-service"), "expires=1h")...))
		s.stores(expiresIn(time.Hour))
		s.call(s.web, "GET", "/orders", 200)
		shows := func(service, account string) {
			t.Helper()
			s.kim.expect(200, service)(s.kim.open(ordersPage))
			s.kim.expect(200, account)(s.kim.open("account?account=shop/web"))
		}
		shows(`"state">allowed<`, `"state">allowed<`)
		for _, change := range []struct{ rules, note string }{
			{`"shop-web":{"accounts":["shop/web"],"expires":"1999-01-01T00:00:00Z"}`, "The rule has expired."},
			{`"shop-web":{"accounts":["shop/cart"],"expires":"2040-01-01T00:00:00Z"}`, "The rule no longer names this caller."},
			{``, "The rule was deleted or renamed."},
		} {
			mustPut(t, s.Node, orders, `{"allow":{`+change.rules+`}}`)
			shows(change.note, `"state off">was allowed<`)
		}
	})
}
