package console_test

import (
	"crypto/sha256"
	"fmt"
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
			return strings.Contains(overview, "is still in use (last used in the hour from")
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

func TestAKeyThatWasUsedJustBeforeItsRotationShowsThatUse(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t, `{}`)
		const key = "sk_old_4f9a1c0b7d2e83a65b"
		put(t, s.Node, "/_security/service/_import", fmt.Sprintf(`{"keys":[{"account":"shop/web","name":"old","sha256":"%x"}]}`, sha256.Sum256([]byte(key))))
		s.Do("GET", "/_security/_authenticate", "", nodetest.Bearer(key))
		s.ann.expect(200, "The previous secret expires")(s.ann.send("rotate-token", "account=shop/web", "token=old", "hours=24"))
		s.ann.expect(200, "imported key: this hour or earlier (not since the rotation)")(s.ann.open("tokens?show=imported"))
	})
}

func TestAListOfImportedKeysNamesTheNodesThatItMisses(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		ann, stopped := signedIn(t, c.Leader(), "elastic", nodetest.Password), c.Follower()
		stopped.Stop()
		ann.expect(200, "No answer from "+stopped.Name)(ann.open("tokens?show=imported"))
	})
}
