package console_test

import (
	"fmt"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestFormsWarnAboutAFileTokenWithTheSameName(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		holder := c.Follower()
		story.FileToken(t, c, holder)
		ann := signedIn(t, c.Leader(), "elastic", nodetest.Password)
		const account, token1, other = "account=elastic/fleet-server", "token=elastic/fleet-server/token1", "token=elastic/fleet-server/other"
		warning := "Warning: a file token is also named elastic/fleet-server/token1, and works at " + holder.Name +
			". To delete it, run `jeton service-tokens delete elastic/fleet-server token1` there."

		if _, page := ann.send("create-token", account, "token=other"); strings.Contains(page, "Warning") {
			t.Errorf("the page is %s", page)
		}
		ann.expect(200, "1 token revoked. No node accepts it.</p>")(ann.confirm("revoke-tokens", other))

		ann.expect(200, warning)(ann.send("create-token", account, "token=token1"))
		ann.expect(200, "Two tokens are named elastic/fleet-server/token1")(ann.open(""))
		ann.expect(200, "A file token with the same name keeps working.")(ann.send("revoke-tokens", token1))
		ann.expect(200, "1 replicated token revoked. "+warning)(ann.confirm("revoke-tokens", token1))
		ann.expect(404, warning)(ann.confirm("revoke-tokens", token1))

		holder.Stop()
		doubt := "Warning: " + holder.Name + " did not answer, and may have a file token with the same name."
		ann.expect(200, doubt)(ann.send("create-token", account, "token=token1"))
		ann.expect(200, "1 replicated token revoked. "+doubt)(ann.confirm("revoke-tokens", token1))
	})
}

// A browser drops a cookie of more than 4 KB, and the notice is in a cookie.
func TestTheWarningAboutManyFileTokensStaysShort(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n := c.Nodes[0]
		story.FileToken(t, c, n)
		line := testkit.ReadFile(t, n.ServiceTokens())
		var file string
		var selected []string
		for i := range 20 {
			name := fmt.Sprint("agent", i)
			story.Create(t, n, name)
			file += strings.Replace(line, "token1", name, 1)
			selected = append(selected, "token=elastic/fleet-server/"+name)
		}
		testkit.WriteFile(t, n.ServiceTokens(), file)
		testkit.Eventually(t, "the node loads the file", func() bool {
			return !strings.Contains(n.Do("GET", story.Credentials, "").Body, "token1")
		})
		ann := signedIn(t, n, "elastic", nodetest.Password)
		ann.expect(200, "This also applies to 18 more tokens")(ann.confirm("revoke-tokens", selected...))
	})
}
