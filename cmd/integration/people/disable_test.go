package people_test

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// claim signs somebody in under an address that the provider has not verified.
func (c startup) claim(t *testing.T, subject, name string) (token string) {
	t.Helper()
	claims := member(subject, name)
	delete(claims, "email_verified")
	return c.provider.Token(t, c.node, claims)
}

// refusal returns the page on which a sign-in at that provider ends without a session.
func refusal(t *testing.T, p *signintest.Provider, n *nodetest.Node, claims testissuer.Claims) string {
	t.Helper()
	p.Set(testissuer.Behavior{IDToken: claims})
	page := p.NewBrowser(t, "https://jeton.example", n).Open("https://jeton.example/_jeton/login/start")
	if page.Status != http.StatusForbidden {
		t.Fatalf("%s was not refused: %d", claims["email"], page.Status)
	}
	return page.Text()
}

// browse returns a function that opens a page of the console as an administrator.
func (c startup) browse(t *testing.T) func(page string) string {
	session := c.provider.Session(t, c.node, member("admin", "admin@example.com"))
	return func(page string) string {
		return c.node.Do(http.MethodGet, "/_console/"+page, "", nodetest.Header("Authorization", ""), nodetest.Header("Cookie", "jeton_session="+session)).Body
	}
}

func TestADeletedPersonCanBeDisabled(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := newStartup(t)
		admin, _ := c.login(t, "admin", "admin@example.com")
		_, principal := c.login(t, "ann", "ann@example.com")
		for _, name := range []string{"ann@example.com", principal} {
			c.as(t, admin).Must("user", "delete", name)
			testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "disable", name), "ann@example.com was disabled")
			testkit.WantIn(t, refusal(t, c.provider, c.node, member("ann", "other@example.com")), "is disabled")
			c.as(t, admin).Must("user", "enable", name)
			c.login(t, "ann", "ann@example.com")
		}

		c.as(t, admin).Must("user", "delete", principal)
		testkit.WantIn(t, refusal(t, c.provider, c.node, testissuer.Claims{"sub": "ann"}), "role mapping")
		open := c.browse(t)
		testkit.WantIn(t, open("people?q=ann@example.com"), principal, ">deleted<")
		testkit.WantIn(t, open("person?user="+url.QueryEscape(principal)), ">Disable<", "can sign in again")

		_, successor := c.login(t, "successor", "ann@example.com")
		testkit.WantIn(t, c.as(t, admin).Printed(1, "user", "disable", "ann@example.com"), "is ambiguous", principal, successor)
		c.as(t, admin).Must("user", "disable", principal)
		testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "show", "ann@example.com"), successor)
	})
}

func TestAnEarlierNameFindsThePerson(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := newStartup(t)
		admin, _ := c.login(t, "admin", "admin@example.com")
		c.login(t, "anna", "anna@example.com")
		c.login(t, "ann", "ann@example.com")
		for i := range 12 {
			c.login(t, "ann", "verified"+strconv.Itoa(i)+"@example.com")
			c.claim(t, "ann", "claimed"+strconv.Itoa(i)+"@example.com")
		}
		ann, principal := c.login(t, "ann", "lee@example.com")
		testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "show", "ann@example.com"), principal, "earlier names")
		testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "disable", "Ann@example.com"), "lee@example.com was disabled", "is an earlier name of")
		c.as(t, ann).Printed(1, "whoami")
		c.as(t, admin).Must("user", "enable", principal)

		mallory := c.claim(t, "mallory", "ann@example.com")
		testkit.WantIn(t, c.as(t, admin).Printed(1, "user", "disable", "ann@example.com"), "is ambiguous", principal, "had that name earlier", "has not verified")
		open := c.browse(t)
		testkit.WantIn(t, open("people?q=ann@ex"), principal, ">unverified<", "1–2 of 2")
		testkit.WantIn(t, open("person?user=ann@example.com"), "is ambiguous", principal)

		// Unlike a verified successor, Mallory does not replace somebody who was deleted and disabled.
		c.as(t, admin).Must("user", "disable", principal)
		c.as(t, admin).Must("user", "delete", principal)
		testkit.WantIn(t, c.as(t, admin).Printed(1, "user", "enable", "ann@example.com"), "is ambiguous")
		c.as(t, mallory).Must("whoami")
	})
}

func TestAnUnverifiedNameSelectsAPersonOnlyIfTheProviderVerifiesNone(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := newStartup(t)
		admin := c.claim(t, "admin", "admin@example.com")
		c.claim(t, "bob", "bob@example.com")
		testkit.WantIn(t, c.as(t, admin).Printed(0, "user", "disable", "bob@example.com"), "bob@example.com was disabled", "has not verified")

		c.login(t, "zoe", "zoe@example.com")
		mallory := c.claim(t, "mallory", "ann@example.com")
		testkit.WantIn(t, c.as(t, admin).Printed(1, "user", "disable", "ann@example.com"), "has not verified", "nothing was changed", "oidc:ann@example.com#")
		testkit.WantIn(t, c.browse(t)("person?user=ann@example.com"), "has not verified", "oidc:ann@example.com#")
		c.as(t, mallory).Must("whoami")
	})
}

func TestTheDisabledStayOutAtANewIssuer(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		first, second := signintest.NewProvider(t), signintest.NewProvider(t)
		settings := append(first.Settings, story.TokenServiceOn)
		cluster := nodetest.StartWith(t, 1, nodetest.Options{Settings: settings})
		c := startup{cluster.Nodes[0], first}
		story.Must(t, c.node, http.MethodPut, "/_security/role_mapping/platform", `{"enabled":true,"roles":["superuser"],"rules":{"field":{"groups":"platform-team"}}}`)
		admin, _ := c.login(t, "admin", "admin@example.com")
		offboard := func(subject string, verbs ...string) (principal string) {
			_, principal = c.login(t, subject, subject+"@example.com")
			for _, verb := range verbs {
				c.as(t, admin).Must("user", verb, subject+"@example.com")
			}
			return principal
		}
		disabled := []string{offboard("ann", "disable"), offboard("bob", "disable", "delete"), offboard("cy", "delete", "disable")}
		c.login(t, "successor", "ann@example.com")
		c.login(t, "successor", "cy@example.com")
		if status := c.as(t, admin).Printed(0, "status"); strings.Contains(status, "disabled") {
			t.Errorf("the provider has not changed: %s", status)
		}

		copy(settings, second.Settings)
		c.provider = second
		c.node.Stop()
		c.node.RestartAtSameAddress()
		cluster.WaitReady()
		testkit.WantIn(t, c.as(t, admin).Printed(0, "status"), append(disabled, "op.issuer")...)
		testkit.WantIn(t, refusal(t, second, c.node, member("ann", "renamed@example.com")), "jeton user enable", disabled[0])
		testkit.WantIn(t, refusal(t, second, c.node, member("2", "Bob@example.com")), disabled[1])
		testkit.WantIn(t, refusal(t, second, c.node, member("3", "cy@example.com")), disabled[2])
		c.as(t, admin).Must("user", "enable", disabled[2])
		c.login(t, "3", "cy@example.com")
		c.as(t, admin).Must("user", "disable", disabled[2])
		c.login(t, "3", "cy@example.com")
		refusal(t, second, c.node, member("cy", "cy@example.com"))
	})
}
