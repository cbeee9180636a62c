package console_test

import (
	"fmt"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestWhatDoesNotExistIsNotReportedAsChanged(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		n.Do("PUT", "/_security/service/apps/ci", `{"roles":[]}`)
		put(t, n, "/_security/service/apps/ci/credential/token/build", "")

		ann.expect(404, "There is no token [apps/ci/gone].")(ann.send("revoke-tokens", "token=apps/ci/gone", "sure=yes"))
		ann.expect(400, "No token was selected.")(ann.send("revoke-tokens", "sure=yes"))
		ann.expect(400, "Nothing was changed.")(ann.send("revoke-tokens", "token=apps/ci/build", "token=wrong", "sure=yes"))
		ann.expect(200, "1 token revoked. No node accepts it. 1 other selected token did not exist.")(
			ann.confirm("revoke-tokens", "token=apps/ci/build", "token=apps/ci/build", "token=apps/ci/gone"))
		ann.expect(404, "There is no user [gone].")(ann.send("delete-user", "user=gone", "sure=yes"))
		ann.expect(404, "There is no role [gone].")(ann.send("delete-role", "role=gone", "sure=yes"))
		ann.expect(404, "There is no service account [apps/gone].")(ann.send("delete-account", "account=apps/gone", "sure=yes"))
		ann.expect(400, "There is no user [gone].")(ann.send("change-user", "user=gone", "roles=viewer"))
		ann.expect(400, "cannot be changed")(ann.send("change-account", "account=elastic/kibana", "roles="))
		ann.expect(400, "Choose when the token expires.")(ann.send("create-token", "account=apps/ci", "token=t", "days=soon"))
	})
}

func TestAnAccountIsDeletedWithItsTokens(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		n.Do("PUT", "/_security/service/apps/ci", `{"roles":[]}`)
		for i := range 51 {
			put(t, n, fmt.Sprintf("/_security/service/apps/ci/credential/token/t%02d", i), "")
		}
		// The list on the page of a refused form leads on to the same list.
		ann.expect(400, `href="/_console/account?account=apps%2Fci&amp;page=2"`)(ann.send("create-token", "account=apps/ci", "token=t00"))
		ann.expect(200, "apps/ci/t50")(ann.open("account?account=apps/ci&page=2"))
		ann.expect(200, "The list ends before this page.")(ann.open("account?account=apps/ci&page=3"))

		ann.expect(200, "was deleted, with its 51 tokens.")(ann.confirm("delete-account", "account=apps/ci"))
		ann.expect(200, "There are no tokens yet.")(ann.open("tokens"))
		ann.expect(200, "was created.")(ann.send("create-account", "account=apps/ci"))
	})
}

// A session ends with the token that started it, which interrupts a form half-way.
func TestAnInterruptedFormSaysHowFarItCame(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		n.Do("PUT", "/_security/service/apps/ci", `{"roles":["superuser"]}`)
		withToken := func(name string) *person {
			value := put(t, n, "/_security/service/apps/ci/credential/token/"+name, "").JSON(t)["token"].(map[string]any)["value"].(string)
			p := stranger(t, n)
			p.expect(200, ">apps/ci<")(p.send("sign-in", "token="+value))
			return p
		}
		b := withToken("b")
		if _, page := b.confirm("delete-account", "account=apps/ci"); !strings.Contains(page, "apps/ci is deleted") || !strings.Contains(page, "jeton account delete apps/ci --force") {
			t.Errorf("the page is %s", page)
		}
		ann := signedIn(t, n, "elastic", nodetest.Password)
		ann.expect(200, "The deletion of apps/ci is unfinished")(ann.open(""))
		ann.expect(400, "run `jeton account delete apps/ci --force`")(ann.send("create-account", "account=apps/ci"))
		ann.expect(200, "Deleted 1 token that it had left.")(ann.send("delete-account", "account=apps/ci", "sure=yes"))
	})
}

func TestASelectionWithTheCallersOwnTokenIsRevokedWhole(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		n.Do("PUT", "/_security/service/apps/ci", `{"roles":["superuser"]}`)
		const tokens = "/_security/service/apps/ci/credential/token/"
		own, other := story.BearerOf(t, put(t, n, tokens+"a", "")), story.BearerOf(t, put(t, n, tokens+"b", ""))
		p := stranger(t, n)
		p.expect(200, ">apps/ci<")(p.send("sign-in", "token="+own))
		p.expect(200, "2 tokens revoked.")(p.confirm("revoke-tokens", "token=apps/ci/a", "token=apps/ci/b"))
		if a := n.Do("GET", story.WhoAmI, "", nodetest.Bearer(other)); a.Status != 401 {
			t.Errorf("the other token gets %d", a.Status)
		}
	})
}
