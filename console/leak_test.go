package console_test

import (
	"regexp"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestTheLeakPageRevokesEveryTokenOfAText(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		first, second := newToken(t, n, "elastic/fleet-server", "first", ""), newToken(t, n, "elastic/fleet-server", "second", "")
		ann := signedIn(t, n, "elastic", nodetest.Password)
		text := "value=The tokens are “" + first + "” and\n" + second + "."
		status, page := ann.send("leaked-token", text)
		ann.expect(200, "Revoke these secrets")(status, page)
		testkit.WantIn(t, page, "fleet-server/first", "fleet-server/second")

		sealed := regexp.MustCompile(`name="sealed" value="([^"]+)"`).FindStringSubmatch(page)
		if sealed == nil {
			t.Fatal(page)
		}
		ann.expect(200, "This secret is revoked.")(ann.send("revoke-leaked-token", "sealed="+sealed[1]))
		if accepts(n, first) || accepts(n, second) {
			t.Error("a token is still accepted")
		}
		ann.expect(200, "This secret is not known")(ann.send("leaked-token", text))
		ann.expect(200, "This text has no token")(ann.send("leaked-token", "value=The token is in the attachment."))
	})
}
