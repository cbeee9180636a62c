package console_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestTokensAndTrustsShowTheRolesThatTheyHave(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{}`)
		many := make([]string, 12)
		for i := range many {
			many[i] = fmt.Sprintf(`"r%02d"`, i)
		}
		mustPut(t, s.Node, "/_security/service/ops/root", `{"roles":["superuser","viewer"]}`)
		mustPut(t, s.Node, "/_security/service/ops/many", `{"roles":[`+strings.Join(many, ",")+`]}`)
		newToken(t, s.Node, "ops/root", "whole", "")
		newToken(t, s.Node, "ops/root", "narrow", `{"roles":["viewer","editor"]}`)
		newToken(t, s.Node, "ops/many", "t", "")
		newToken(t, s.Node, "elastic/kibana", "t", "")
		testkit.WantIn(t, s.ann.text("tokens"), "/whole superuser viewer ", "/narrow only viewer Its limit names 1 role that the account lacks.",
			"billing/report /t none ", "r09 (does not exist) and 2 more", "elastic/kibana /t built-in privileges")

		addTrust(t, s.Node, "shop/web")
		for _, link := range []string{"trusts", "trust?account=shop/web&trust=main"} {
			s.kim.reads(link, "Roles", " shop-read ")
		}
	})
}

func TestATeamCreatesATokenFromTheListOfTokens(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		kim := newShop(t, `{}`).kim
		kim.expect(200, `href="/_console/new-token">New token<`)(kim.open("tokens"))
		kim.expectRows("new-token", ">Choose<", 1, "account?account=shop%2fweb&amp;new")
		kim.expect(200, " open><summary>New token<")(kim.open("account?account=shop/web&new"))
	})
}

func TestNoHeadingShowsACode(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{}`)
		s.call(s.report, "GET", "/orders", 403)
		s.call("unknown", "GET", "/orders", 401)
		headings := regexp.MustCompile(`<(?:h1|h2|th|summary|strong|nav)[ >].*?</(?:h1|h2|th|summary|strong|nav)>`)
		for _, heading := range headings.FindAllString(s.kim.crawl(), -1) {
			if text := markup.ReplaceAllString(heading, ""); strings.Contains(text, "no_rule") || strings.Contains(text, "unknown_credential") {
				t.Errorf("a heading reads %q", text)
			}
		}
	})
}

func TestTheHeaderLeavesOutTheDefaultNameOfACluster(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{"jeton": "Jeton Overview", "staging": "Jeton Cluster staging Overview"} {
		testkit.Virtual(t, func(t *testing.T) {
			n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"cluster.name=" + name}}).Nodes[0]
			signedIn(t, n, "elastic", nodetest.Password).reads("", want)
		})
	}
}
