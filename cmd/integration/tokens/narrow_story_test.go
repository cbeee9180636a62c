package tokens_test

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"time"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// The conformance test for narrow and bound tokens: every node applies their limits at every
// entrance, and refuses them once the role or their parent is gone.
func TestNarrowAndBoundTokensHoldAtEveryEntranceOfEveryNode(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		testkit.Long(t)
		const issuer, orders, billing = "https://jeton.example", "https://orders.example", "https://billing.example"
		s := &stage{t: t, c: story.WithTokenService(t), name: "shop"}
		story.Leased(t, s.c)
		s.change(http.MethodPut, "/_cluster/settings", fmt.Sprintf(`{"persistent":{"oauth.issuer":%q,"oauth.audiences":[%q,%q]}}`, issuer, orders, billing))
		s.change(http.MethodPut, s.account(), `{"roles":["editor","viewer"]}`)
		wide := story.BearerOf(t, s.change(http.MethodPost, s.account()+"/credential/token/wide", ""))
		narrow := story.BearerOf(t, s.change(http.MethodPost, s.account()+"/credential/token/narrow", `{"roles":["viewer"]}`))
		access := func(secret string, fields ...string) string {
			return story.PairOf(t, story.Form(t, s.node(), "/oauth2/token", story.As("apps/shop", secret), append(fields, "grant_type", "client_credentials")...)).Access
		}
		gateways := func(requirement string, tokens ...string) (attempts []attempt) {
			for i, token := range tokens {
				name := fmt.Sprintf("token %d at a gateway with %s", i, requirement)
				attempts = append(attempts, attempt{name, func(n *nodetest.Node) int {
					return n.Do(http.MethodGet, "/_jeton/auth?"+requirement, "", nodetest.Bearer(token)).Status
				}}, attempt{name + ", as a password", func(n *nodetest.Node) int {
					return n.Do(http.MethodGet, "/_jeton/auth/", "", story.As("git", token), nodetest.Header("X-Jeton-Require", requirement)).Status
				}})
			}
			return attempts
		}

		viewers := []string{narrow, access(narrow), access(wide, "scope", "viewer")}
		s.expect(gateways("role=viewer", viewers...), true)
		s.expect(gateways("role=editor", viewers...), false)
		s.change(http.MethodPut, s.account(), `{"roles":["editor"]}`)
		s.expect(gateways("role=viewer,editor", viewers...), false)

		bound := []string{access(wide, "resource", orders), access(wide, "audience", orders)}
		atOrders := "role=editor&audience=" + url.QueryEscape(orders)
		s.expect(gateways(atOrders, bound[0], bound[1], wide), true)
		s.expect(gateways("role=editor&audience="+billing, bound...), false)
		s.expect(gateways("role=editor", bound...), false)
		for _, n := range s.c.Nodes {
			story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(bound[0])), "a bound token at the API")
			if status, _ := s.signIn(n, held{token: bound[0]}); status == http.StatusOK {
				t.Errorf("a bound token signs in at %s", n.Name)
			}
			a := story.Form(t, n, "/oauth2/introspect", nodetest.Bearer(narrow), "token", bound[0]).JSON(t)
			if got := fmt.Sprintln(a["iss"], a["aud"], a["token_name"], a["iat"] != nil); got != issuer+" ["+orders+"] wide true\n" {
				t.Errorf("%s: %v", n.Name, a)
			}
			metadata := story.Must(t, n, http.MethodGet, "/.well-known/oauth-authorization-server", "").JSON(t)
			if metadata["issuer"] != issuer || metadata["token_endpoint"] != issuer+"/oauth2/token" {
				t.Errorf("%s: %v", n.Name, metadata)
			}
			// A resource in the URL must not be dropped, which would give an unbound token.
			refused := n.Do(http.MethodPost, "/oauth2/token?resource=urn:unknown", "grant_type=client_credentials", asForm, story.As("apps/shop", wide))
			if refused.JSON(t)["error"] != "invalid_target" {
				t.Errorf("%s: %s", n.Name, refused.Body)
			}
		}
		s.change(http.MethodDelete, s.account()+"/credential/token/wide", "")
		s.expect(gateways(atOrders, bound...), false)
	})
}

func TestATokenInUseIsCountedAsExpiringUntilItIsRenewed(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Tune: func(_ string, o *node.Options) { o.UpkeepInterval = 50 * time.Millisecond }})
		n, path := c.Nodes[0], "/_security/service/elastic/kibana/credential/token/t"
		expectExpiring := func(want float64) {
			c.Eventually("the count of expiring tokens", func() error {
				if got := story.Numbers(t, n)[`jeton_service_tokens_expiring{within="7d"}`]; got != want {
					return fmt.Errorf("it is %v, want %v", got, want)
				}
				return nil
			})
		}
		story.Must(t, n, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(story.BearerOf(t, story.Must(t, n, http.MethodPost, path, `{"expiration":"3d"}`))))
		expectExpiring(1)
		story.WantStatus(t, http.StatusBadRequest, n.Do(http.MethodPost, path+"/_rotate", `{"expiration":"0"}`), "a renewal for no time")
		story.Must(t, n, http.MethodPost, path+"/_rotate", `{"expiration":"90d"}`)
		expectExpiring(0)
	})
}
