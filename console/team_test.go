package console_test

import (
	"html"
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// crawl follows every link from the overview, and returns all pages as one text.
func (p *person) crawl() string {
	p.t.Helper()
	var all strings.Builder
	links := regexp.MustCompile(`<a [^>]*href="/_console/([^"]*)"`)
	seen := map[string]bool{"": true}
	for queue := []string{""}; len(queue) > 0; queue = queue[1:] {
		status, page := p.open(queue[0])
		if status != 200 {
			p.t.Errorf("a link leads to %s, which has the status %d", queue[0], status)
		}
		if n := strings.Count(page, `primary"`) + strings.Count(page, `"primary `); n > 1 {
			p.t.Errorf("%s has %d primary buttons", queue[0], n)
		}
		all.WriteString(page)
		for _, m := range links.FindAllStringSubmatch(page, -1) {
			if link := html.UnescapeString(m[1]); !seen[link] {
				seen[link], queue = true, append(queue, link)
			}
		}
	}
	return all.String()
}

func newToken(t *testing.T, n *nodetest.Node, principal, name, body string) string {
	t.Helper()
	return put(t, n, "/_security/service/"+principal+"/credential/token/"+name, body).JSON(t)["token"].(map[string]any)["value"].(string)
}

func TestATeamDoesItsOwnWorkAndSeesNothingElse(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		nameCluster(t, n)
		ann := signedIn(t, n, "elastic", nodetest.Password)
		ann.expect(200, "was created.")(ann.send("create-role", "role=team", "manage=shop/*", "grant=shop-*"))
		for _, role := range []string{"shop-read", "shop-write", "billing-read"} {
			mustPut(t, n, "/_security/role/"+role, `{}`)
		}
		ann.expect(200, "was created.")(ann.send("create-user", "user=kim", "password=s3krit-password", "roles=team"))
		ann.expect(200, "was created.")(ann.send("create-issuer", "issuer=github", "preset=github", "jwks="+string(testissuer.Offline("https://token.actions.githubusercontent.com", "ES256").JWKS())))
		mustPut(t, n, "/_security/service/billing/api", `{"roles":["billing-read"]}`)
		mustPut(t, n, "/_security/service/billing/api/credential/trust/main", `{"issuer":"github","claims":{"repository_id":"7","event_name":"push"}}`)
		foreign := newToken(t, n, "billing/api", "web", "")
		mustPut(t, n, "/_security/service/shop/strong", `{"roles":["superuser"]}`)
		newToken(t, n, "shop/strong", "old", "")

		kim := signedIn(t, n, "kim", "s3krit-password")
		kim.expect(403, "[billing/new] is not delegated")(kim.send("create-account", "account=billing/new"))
		kim.expect(200, "was created.")(kim.send("create-account", "account=shop/web", "roles=shop-read"))
		kim.expect(200, "was changed.")(kim.send("change-account", append(kim.form("account?account=shop/web", "change-account"), "roles=shop-write")...))
		kim.expect(200, "Copy the secret now.")(kim.send("create-token", "account=shop/web", "token=t", "days=7", "limit=true", "roles=shop-read"))
		kim.expect(200, `only</span> <span class="tag">shop-read`)(kim.open("tokens"))
		kim.expect(200, ">in 90 days<")(kim.send("rotate-token", "account=shop/web", "token=t", "hours=1", "days=90"))
		kim.expect(200, "was created.")(kim.send("create-trust", "account=shop/web", "trust=ci", "issuer=github", "claims=repository_id=42\nevent_name=push"))
		kim.expect(200, "This secret is not known")(kim.send("tokens", "q="+foreign))

		pages := kim.crawl()
		for _, hidden := range []string{"billing", "elastic/", `value="viewer"`, `value="team"`, "create-issuer"} {
			if strings.Contains(pages, hidden) {
				t.Errorf("the team sees %s", hidden)
			}
		}
		_, page := kim.open("account?account=shop/strong")
		if strings.Contains(page, "create-t") || strings.Contains(page, "rotate-token") || !strings.Contains(page, "an administrator must issue") || !strings.Contains(page, ">Revoke<") {
			t.Errorf("an account with a role that the team may not grant has the page %s", page)
		}
		ann.crawl()

		kim.expect(200, "was deleted.")(kim.confirm("delete-trust", "account=shop/web", "trust=ci"))
		kim.expect(200, "is disabled.")(kim.send("change-account", "account=shop/web", "enabled=false"))
		kim.expect(200, "account disabled")(kim.open("tokens"))
		kim.expect(200, "1 token revoked.")(kim.confirm("revoke-tokens", "token=shop/web/t"))
		kim.expect(200, "was deleted.")(kim.confirm("delete-account", "account=shop/web"))
	})
}

func TestATeamCanDisableAnAccountWithAStrongerRole(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		mustPut(t, n, "/_security/role/team", `{"global":{"service_account":{"manage":{"names":["shop/*"],"roles":[]}}}}`)
		mustPut(t, n, "/_security/user/kim", `{"password":"s3krit-password","roles":["team"]}`)
		mustPut(t, n, "/_security/service/shop/strong", `{"roles":["superuser"]}`)
		kim := signedIn(t, n, "kim", "s3krit-password")
		kim.expect(200, ">Disable<")(kim.open("account?account=shop/strong"))
		kim.expect(200, "is disabled.")(kim.send("change-account", "account=shop/strong", "enabled=false"))
		if _, page := kim.open("account?account=shop/strong"); strings.Contains(page, ">Enable<") {
			t.Error("the team is offered to enable the account")
		}
		kim.expect(403, "[superuser]")(kim.send("change-account", "account=shop/strong", "enabled=true"))
	})
}
