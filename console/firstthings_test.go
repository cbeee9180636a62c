package console_test

import (
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

var markup = regexp.MustCompile(`<[^>]*>`)

// text returns a page's words.
func (p *person) text(page string) string {
	p.t.Helper()
	_, text := p.open(page)
	return strings.Join(strings.Fields(html.UnescapeString(markup.ReplaceAllString(text, " "))), " ")
}

// reads checks that the page has the phrases, in this order.
func (p *person) reads(page string, phrases ...string) {
	p.t.Helper()
	text := p.text(page)
	rest, found := text, false
	for _, phrase := range phrases {
		if _, rest, found = strings.Cut(rest, phrase); !found {
			p.t.Errorf("the page %q lacks %q, or has it too early:\n%s", page, phrase, text)
			return
		}
	}
}

func (p *person) misses(page, phrase string) {
	p.t.Helper()
	if text := p.text(page); strings.Contains(text, phrase) {
		p.t.Errorf("the page %q has %q:\n%s", page, phrase, text)
	}
}

// withSSO starts a node with an audit log, at which every SSO user is a superuser.
func withSSO(t *testing.T) (ann *person, signIn func(sub, name string) nodetest.Option) {
	provider := signintest.NewProvider(t)
	settings := append(provider.Settings, "xpack.security.audit.enabled=true", "xpack.security.authc.token.enabled=true")
	n := nodetest.StartWith(t, 1, nodetest.Options{Settings: settings}).Nodes[0]
	mustPut(t, n, "/_security/role_mapping/all", `{"roles":["superuser"],"rules":{"field":{"groups":"staff"}}}`)
	return signedIn(t, n, "elastic", nodetest.Password), func(sub, name string) nodetest.Option {
		return nodetest.Bearer(provider.Token(t, n, testissuer.Claims{"sub": sub, "email": name, "groups": []string{"staff"}}))
	}
}

func TestUsersBeginsWithThoseWhoHaveSignedIn(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		ann, signIn := withSSO(t)
		ann.reads("users", "Nobody has signed in")
		mustPut(t, ann.node, "/_security/user/kim", `{"password":"s3krit-password","roles":[]}`)
		for i := range 21 {
			signIn(fmt.Sprint(i), fmt.Sprintf("p%02d@example.com", i))
			time.Sleep(time.Second)
		}
		ann.reads("users", "The latest 20 of 21", "p20@example.com", "superuser", "p01@example.com", "Local users", "kim")
		ann.reads("users?q=p00", "p00@example.com", "No local user matches.")
		ann.reads("people", "p00@example.com", "1–21 of 21")
	})
}

func TestPeopleAppearByNameUnlessTwoShareIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		ann, signIn := withSSO(t)
		n := ann.node
		mustPut(t, n, "/_security/role/team", `{"global":{"service_account":{"manage":{"names":["shop/*"],"roles":[]}}}}`)
		mustPut(t, n, "/_security/user/pat", `{"password":"s3krit-password","roles":["team"]}`)
		mustPut(t, n, "/_security/service/shop/web", `{"roles":[]}`)
		local := signedIn(t, n, "pat", "s3krit-password")
		create := func(name string, as nodetest.Option) {
			n.Do("PUT", "/_security/service/shop/web/credential/token/"+name, "", as)
			time.Sleep(time.Second)
		}
		local.send("create-token", "account=shop/web", "token=a")
		create("b", signIn("1", "pat"))
		create("c", signIn("2", "<i>sam"))
		ann.reads("audit", "<i>sam SSO created the token c", "pat SSO created the token b", "pat created the token a")
		ann.expect(200, `<a href="/_console/person?user=oidc%3Apat%23`)(ann.open("audit"))
		local.reads("tokens", "by pat Rotate", "by pat SSO", "by <i>sam SSO")
		if _, page := local.open("tokens"); strings.Contains(page, "oidc") {
			t.Errorf("the team gets an ID or a link:\n%s", page)
		}

		// An administrator sees the ID at once. A team learns of the second pat only when both are on its page.
		second := signIn("3", "pat")
		ann.reads("tokens", "by pat Rotate", "by pat #", "by <i>sam SSO")
		local.misses("tokens", "#")
		create("d", second)
		local.reads("tokens", "by pat Rotate", "by pat #", "by <i>sam SSO", "by pat #")

		stranger(t, n).send("sign-in", "username=oidc:boss#0123456789abcdef0123", "password=guess")
		time.Sleep(time.Second)
		ann.misses("audit?show=refusals", " SSO ") // a random request id can contain these letters

		// Neither a role nor a local user passes for an SSO user by a name that contains a principal.
		const boss = "oidc:boss#0123456789abcdef0123"
		mustPut(t, n, "/_security/role/"+url.PathEscape(boss), `{}`)
		mustPut(t, n, "/_security/user/"+url.PathEscape(boss+"."), `{"password":"s3krit-password","roles":["team"]}`)
		signedIn(t, n, boss+".", "s3krit-password").send("create-token", "account=shop/web", "token=e")
		time.Sleep(time.Second)
		ann.reads("tokens", "by "+boss+".")
		ann.reads("audit", boss+". created the token e", "role "+boss)
		ann.misses("audit", "boss SSO")
		ann.reads("audit?name=shop/web/e", "created the token e")
	})
}

func TestAnApplyAndRoutineLoginsLeaveRoomOnTheAuditPage(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		ann, signIn := withSSO(t)
		n, pat := ann.node, signIn("1", "pat")
		for i := range 55 {
			mustPut(t, n, fmt.Sprintf("/_security/role/r%02d", i), `{}`)
			time.Sleep(10 * time.Second)
		}
		for i := range 120 {
			n.Do("PUT", fmt.Sprintf("/_jeton/service/shop/s%03d", i), `{}`, pat)
			put(t, n, "/_security/oauth2/token", `{"grant_type":"client_credentials"}`)
			time.Sleep(10 * time.Millisecond)
		}
		n.Do("DELETE", "/_security/role/r00", "", pat)
		time.Sleep(time.Second)

		ann.reads("audit", "Routine logins", "pat SSO made 121 changes since", "1 × delete_role 120 × put_service", "role r54", "role r06", "Older")
		ann.misses("audit", "role r05")
		ann.misses("audit", "obtained an access token")
		ann.reads("audit?page=2", "role r05", "role r00")
		_, page := ann.open("audit")
		batch := regexp.MustCompile(`href="/_console/([^"]+)">121 changes`).FindStringSubmatch(page)
		ann.reads(html.UnescapeString(batch[1]), "deleted the role r00", "shop/s119", "shop/s118")

		_, form, _ := strings.Cut(page, `<form id="with-logins"`)
		form, _, _ = strings.Cut(form, "</form>")
		ann.expect(200, "obtained an access token")(ann.send("audit", fieldsOf(form)...))
		ann.reads("audit?action=create_token", "obtained an access token")
		if a := n.Do("GET", "/_jeton/audit?only=changes", ""); !strings.Contains(a.Body, "create_token") {
			t.Errorf("the API leaves out the logins: %s", a.Body)
		}
	})
}

func TestAServicesPageBeginsWithItsStateAndItsCallers(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "its waits would really take minutes")
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"url":"https://orders.example","outage":"1h","allow":{"web":{"accounts":["shop/web"]}}}`)
		s.kim.misses(ordersPage, "in the last hour")
		s.call(s.report, "GET", "/orders", 403)
		s.kim.reads(ordersPage, "Mode enforce URL https://orders.example Guards none connected Outage time 1h", "Callers", "billing/report",
			"Rules", "Allowed in the last hour 0 Refused in the last hour 1 peak")

		// A restart loses the minutes, but not the callers.
		time.Sleep(14 * time.Minute)
		s.Stop()
		s.RestartAtSameAddress()
		s.kim.reads(ordersPage, "refused GET /orders", "14 min ago", "Refused in the last hour unknown Incomplete: a node started at")
		s.call(s.report, "GET", "/orders", 403)
		s.kim.reads(ordersPage, "Refused in the last hour at least 1", "Refused in 30 days 2")
	})
}

func TestTheOverviewPutsTheWorstFirst(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{"mode":"observe"}`)
		mustPut(t, s.Node, "/_jeton/service/shop/idle", `{}`)
		s.ann.misses("", "The busiest services")
		time.Sleep(time.Minute)
		put(t, s.Node, "/_security/service/_import", `{"keys":[{"account":"shop/web","name":"old","sha256":"`+strings.Repeat("ab", 32)+`"}]}`)
		mustPut(t, s.Node, "/_security/role_mapping/all", `{"roles":["viewer"],"rules":{"field":{"username":"*"}}}`)
		s.call(s.web, "GET", "/orders", 200)
		s.ann.reads("", "Critical 1 role mapping matches everybody", "Warning shop/orders is only observed", "Notice Imported keys remain",
			"The busiest services", "shop/orders", "Nodes")
		s.ann.misses("", "shop/idle no request seen")
		s.ann.misses("", "Budgets") // they are at 0%
	})
}

func TestANewServiceNeedsFewFieldsAndSaysHowToGuardIt(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{}`)
		s.ann.reads("services", "New service Name", "URL", "Mode", "More settings", "Upstream", "Outage time", "Create service")
		s.ann.expect(200, "<details><summary>More settings")(s.ann.open("services"))
		s.ann.expect(400, "<details open><summary>More settings")(s.ann.send("create-service", "service=shop/cart", "outage=long"))
		s.kim.reads(ordersPage, "Start a guard", "jeton account create shop/orders jeton token create shop/orders/guard --output-file guard.token",
			"jeton guard shop/orders --url "+s.URL()+" --token-file guard.token --listen 8000 --upstream")
		mustPut(t, s.Node, "/_security/service/shop/orders", `{"roles":[]}`)
		s.openGuard("shop/orders", newToken(t, s.Node, "shop/orders", "guard", ""), "web1")
		s.kim.reads(ordersPage, "Guards 1 connected")
		s.kim.misses(ordersPage, "Start a guard")
	})
}

func TestTokenFiltersStayFoldedUntilOneIsChosen(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		kim := newShop(t, `{}`).kim
		kim.expect(200, `<details class="filter">`)(kim.open("tokens"))
		kim.expect(200, `<details class="filter" open>`)(kim.open("tokens?show=imported"))
	})
}

func TestFormsSayThatApplyUndoesThem(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{}`)
		s.call(s.report, "GET", "/orders", 403)
		const note = "the next jeton apply undoes"
		s.kim.reads(ordersPage, "Edit service", note, "Save service", "“Admit” adds", note)
		s.kim.reads("account?account=shop/web", "Change roles", note, "Save roles")
		s.ann.reads("role?role=team", "Edit role", note, "Save role")
	})
}
