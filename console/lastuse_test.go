package console_test

import (
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestTheConsoleWarnsOfAPreviousSecretAndNeverCallsItsAccountUnused(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		ann := signedIn(t, n, "elastic", nodetest.Password)
		ann.expect(200, "was created")(ann.send("create-account", "account=apps/ci"))
		_, page := ann.send("create-token", "account=apps/ci", "token=build")
		_, old, _ := strings.Cut(page, `<code id="secret">`)
		old, _, _ = strings.Cut(old, "<")
		ann.expect(200, "The previous secret expires")(ann.send("rotate-token", "account=apps/ci", "token=build", "hours=24"))
		ann.expect(200, "No token matches")(ann.open("tokens?show=previous"))

		n.Do("GET", "/_security/_authenticate", "", nodetest.Bearer(old))
		testkit.Eventually(t, "the warning on the overview", func() bool {
			_, overview := ann.open("")
			return strings.Contains(overview, "1 token is still used with its previous secret")
		})
		ann.expect(200, "previous secret in use")(ann.open("tokens?show=previous"))
		ann.expect(200, "still in use. Rotating again revokes it")(ann.open("rotate-token?account=apps/ci&token=build"))
		ann.expect(200, "is now revoked. Last used")(ann.send("rotate-token", "account=apps/ci", "token=build", "hours=24"))

		ann.expect(200, "1 token revoked.")(ann.send("revoke-tokens", "token=apps/ci/build", "sure=yes"))
		if _, accounts := ann.open("accounts"); strings.Contains(accounts, ">never<") || !strings.Contains(accounts, "leaves out revoked tokens") {
			t.Errorf("the accounts after the revocation:\n%s", accounts)
		}
	})
}
