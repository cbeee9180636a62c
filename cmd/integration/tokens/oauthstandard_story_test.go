package tokens_test

import (
	"net/http"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// A service account gets a short-lived access token at one node, a service checks it at another,
// and once it is revoked at the third, no node accepts it.
func TestAStandardAccessTokenIsValidAndRevokedOnEveryNode(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := story.WithTokenService(t)
		story.Must(t, c.Nodes[0], http.MethodPut, "/_security/service/apps/ci", `{"roles":["viewer"]}`)
		secret := story.BearerOf(t, story.Must(t, c.Nodes[0], http.MethodPost, "/_security/service/apps/ci/credential/token/build", ""))
		account := story.As("apps/ci", secret)

		access := story.PairOf(t, story.Form(t, c.Nodes[1], "/oauth2/token", account, "grant_type", "client_credentials")).Access
		for _, n := range c.Nodes {
			story.Must(t, n, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(access))
			if a := story.Form(t, n, "/oauth2/introspect", nodetest.Bearer(secret), "token", access).JSON(t); a["active"] != true || a["client_id"] != "apps/ci" || a["scope"] != "viewer" {
				t.Errorf("%s: %v", n.Name, a)
			}
		}
		story.Form(t, c.Nodes[2], "/oauth2/revoke", account, "token", access)
		for _, n := range c.Nodes {
			story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(access)), "a revoked token")
			if a := story.Form(t, n, "/oauth2/introspect", account, "token", access); a.Body != `{"active":false}` {
				t.Errorf("%s: %s", n.Name, a.Body)
			}
		}

		second := story.PairOf(t, story.Form(t, c.Nodes[0], "/oauth2/token", account, "grant_type", "client_credentials")).Access
		story.Must(t, c.Nodes[1], http.MethodDelete, "/_security/service/apps/ci/credential/token/build", "")
		for _, n := range c.Nodes {
			story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(second)), "the access token of a deleted token")
		}
		metadata := story.Must(t, c.Nodes[0], http.MethodGet, "/.well-known/oauth-authorization-server", "", nodetest.Header("Authorization", "")).JSON(t)
		if metadata["issuer"] != c.Nodes[0].URL() {
			t.Errorf("issuer %v, want %s", metadata["issuer"], c.Nodes[0].URL())
		}
	})
}
