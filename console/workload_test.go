package console_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const clusterName = "https://jeton.example"

func mustPut(t *testing.T, n *nodetest.Node, path, body string) {
	t.Helper()
	if a := n.Do("PUT", path, body); a.Status != 200 {
		t.Fatal(path, a.Status, a.Body)
	}
}

func nameCluster(t *testing.T, n *nodetest.Node) {
	t.Helper()
	mustPut(t, n, "/_cluster/settings", `{"persistent":{"oauth.issuer":"`+clusterName+`"}}`)
}

func accepts(n *nodetest.Node, value string) bool {
	return n.Do("GET", "/_security/_authenticate", "", nodetest.Bearer(value)).Status == 200
}

func TestAWorkloadIsTrustedExplainedAndShutOut(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n, github := c.Nodes[0], testissuer.New(t)
		nameCluster(t, n)
		mustPut(t, n, "/_security/service/apps/deploy", `{"roles":["viewer","editor"]}`)
		ann := signedIn(t, n, "elastic", nodetest.Password)
		issuerSays := func(text string) {
			t.Helper()
			c.Eventually("the issuer's page says "+text, func() error {
				if _, page := ann.open("issuer?issuer=github"); !strings.Contains(page, text) {
					return fmt.Errorf("the page is %s", page)
				}
				return nil
			})
		}

		ann.expect(200, "Create an issuer")(ann.open("create-trust?account=apps/deploy"))
		issuer := []string{"issuer=github", "preset=github", "url=" + github.URL, "ca=" + strings.ReplaceAll(github.CA(), "\n", "\r\n"), "private=true"}
		github.SetDown(true)
		ann.expect(200, "Issuer github was created.")(ann.send("create-issuer", issuer...))
		ann.expect(400, "already exists")(ann.send("create-issuer", issuer...))
		if _, page := ann.send("create-issuer", issuer...); !slices.Contains(fieldsOf(page), "ca="+strings.TrimSpace(github.CA())+"\n") {
			t.Errorf("the refused form has lost the CA: %s", page)
		}
		issuerSays("Fetch failed")
		ann.expect(200, "Issuer github has no usable keys")(ann.open(""))
		github.SetDown(false)
		ann.expect(200, "The keys of github were fetched.")(ann.send("refresh-issuer", "issuer=github"))
		issuerSays(">fresh<")

		trust := []string{"account=apps/deploy", "trust=main", "issuer=github", "limit=true", "roles=viewer", "description=two\nlines"}
		ann.expect(400, "would admit strangers")(ann.send("create-trust", append(trust, "claims=ref=refs/heads/main")...))
		ann.expect(400, "NAME=VALUE")(ann.send("create-trust", append(trust, "claims=repository_id")...))
		ann.expect(200, "every branch and pull request matches")(ann.send("create-trust", append(trust, "claims=repository_id = 42\nevent_name=push\r\n")...))
		ann.expect(400, "already exists")(ann.send("create-trust", append(trust, "claims=repository_id=43\nevent_name=push")...))
		ann.expect(200, ">apps/deploy/main<")(ann.open("account?account=apps/deploy"))
		ann.expect(200, "No trust matches.")(ann.open("trusts?show=unused-30"))

		before := n.Do("GET", "/_jeton/config", "").Body
		const trustPage = "trust?account=apps/deploy&trust=main"
		opened := ann.form(trustPage, "change-trust")
		ann.expect(200, "was saved.")(ann.send("change-trust", opened...))
		ann.expect(200, "was saved.")(ann.send("change-issuer", ann.form("issuer?issuer=github", "change-issuer")...))
		if after := n.Do("GET", "/_jeton/config", "").Body; after != before {
			t.Errorf("forms that were left alone changed %s\ninto %s", before, after)
		}
		ann.expect(200, "was saved.")(ann.send("change-trust", with(opened, "claims=repository_id=42\nevent_name=push\nref=refs/heads/main")...))
		ann.expect(409, "Somebody else has changed the trust")(ann.send("change-trust", opened...))

		claims := github.GitHub(clusterName).With("repository_id", "42")
		jwt := github.Sign(claims.With("ref", "refs/heads/main"))
		ann.expect(200, "as apps/deploy, by the trust main")(ann.send("explain-trusts", "jwt=Bearer "+jwt+"\n"))
		other := github.Sign(claims.With("ref", "refs/heads/other"))
		ann.expect(200, "does not match")(ann.send("explain-trusts", "jwt="+other))
		ann.expect(200, "does not match")(ann.send("trusts", "q="+other))
		ann.expect(200, "JWT of a trust")(ann.send("tokens", "q="+jwt))
		if !accepts(n, jwt) {
			t.Error("the JWT is refused")
		}

		ann.expect(200, "<li>apps/deploy/main</li>")(ann.send("delete-issuer", "issuer=github"))
		ann.expect(200, "Issuer github was deleted.")(ann.confirm("delete-issuer", "issuer=github"))
		if accepts(n, jwt) {
			t.Error("the JWT is still accepted")
		}
		ann.expect(404, "There is no trust")(ann.open(trustPage))
	})
}
