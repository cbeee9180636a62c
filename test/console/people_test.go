package console

import (
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

// test/signin goes through the pages of real providers.
func TestAnAdministratorDisablesAPersonAndSeesWhatTheyLeaveBehind(t *testing.T) {
	t.Parallel()
	b, provider := openBrowser(t), signintest.NewProvider(t)
	n := nodetest.StartWith(t, 1, nodetest.Options{Settings: provider.Settings}).Nodes[0]
	n.Do("PUT", "/_security/role_mapping/platform", `{"roles":["superuser"],"rules":{"field":{"groups":"platform-team"}}}`)
	ann := nodetest.Bearer(provider.Token(t, n, testissuer.Claims{"sub": "1", "email": "ann@example.com", "groups": []string{"platform-team", "staff"}}))
	if a := n.Do("PUT", "/_security/service/elastic/kibana/credential/token/web", "", ann); a.Status != http.StatusOK {
		t.Fatal(a.Status, a.Body)
	}

	b.open(n.URL() + "/_jeton/login?challenge=" + strings.Repeat("A", 43))
	b.sees("Sign in to the command line")
	b.check("login")
	b.open(n.URL() + "/_jeton/login/callback")
	b.sees("You are not signed in")
	b.check("login-failed")

	b.signIn(n)
	b.click("Users")
	b.sees("ann@example.com")
	b.check("users-sso")
	b.click("Role mappings")
	b.sees("platform")
	b.check("role-mappings")
	b.open(n.URL() + "/_console/role-mapping?role_mapping=platform")
	b.check("role-mapping")
	b.open(n.URL() + "/_console/people")
	b.check("people")
	b.click("ann@example.com")
	b.sees("from the role mapping")
	b.check("person")
	b.click("Disable")
	b.sees("ann@example.com was disabled")
	b.sees("elastic/kibana")
	b.check("left-behind")
	if a := n.Do("GET", "/_security/_authenticate", "", ann); a.Status != http.StatusUnauthorized {
		t.Errorf("ann's session gets the status %d", a.Status)
	}
}
