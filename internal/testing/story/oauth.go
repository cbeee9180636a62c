package story

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"jeton/node/nodetest"
)

// OAuth is the path of Elasticsearch's token API.
const OAuth = "/_security/oauth2/token"

// TokenServiceOn is the setting that enables OAuth tokens.
const TokenServiceOn = "xpack.security.authc.token.enabled=true"

// OwnCredentials asks for an access token of the caller.
const OwnCredentials = `{"grant_type":"client_credentials"}`

// WithTokenService starts three nodes that issue OAuth tokens.
func WithTokenService(t *testing.T) *nodetest.Cluster {
	t.Helper()
	return nodetest.StartWith(t, 3, nodetest.Options{Settings: []string{TokenServiceOn}})
}

// Pair is an access token and its refresh token.
type Pair struct{ Access, Refresh string }

// PairOf returns the tokens of a successful grant.
func PairOf(t *testing.T, a nodetest.Answer) Pair {
	t.Helper()
	WantStatus(t, http.StatusOK, a, "grant")
	answer := a.JSON(t)
	access, _ := answer["access_token"].(string)
	refresh, _ := answer["refresh_token"].(string)
	return Pair{access, refresh}
}

// PasswordGrant is the body that exchanges a password for a Pair.
func PasswordGrant(user, password string) string {
	return fmt.Sprintf(`{"grant_type":"password","username":%q,"password":%q}`, user, password)
}

// RefreshGrant is the body that exchanges a refresh token for a Pair.
func RefreshGrant(refresh string) string {
	return fmt.Sprintf(`{"grant_type":"refresh_token","refresh_token":%q}`, refresh)
}

// Form sends a request of standard OAuth 2.0, with names and values.
func Form(t *testing.T, n *nodetest.Node, path string, credential nodetest.Option, fields ...string) nodetest.Answer {
	t.Helper()
	values := url.Values{}
	for i := 0; i < len(fields); i += 2 {
		values.Set(fields[i], fields[i+1])
	}
	a := n.Do(http.MethodPost, path, values.Encode(), credential, nodetest.Header("Content-Type", "application/x-www-form-urlencoded"))
	WantStatus(t, http.StatusOK, a, path)
	return a
}
