package tokens_test

import (
	"encoding/base64"
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const vendorJSON = "application/vnd.elasticsearch+json"

func TestOnlyNewerClientsSeeWhoManagesAToken(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		token := nodetest.Bearer(story.BearerOf(t, story.Must(t, n, http.MethodPost, "/_security/service/elastic/kibana/credential/token/t", "")))
		for accept, want := range map[string]bool{"application/json": false, vendorJSON + ";compatible-with=7": false, vendorJSON + ";compatible-with=9": true} {
			got := story.Must(t, n, http.MethodGet, story.WhoAmI, "", token, nodetest.Header("Accept", accept)).Body
			if strings.Contains(got, `"type":"_service_account_index","managed_by":"elasticsearch"`) != want {
				t.Errorf("%s: %s", accept, got)
			}
		}
	})
}

func TestTheVendorTypeWithoutAVersionGoesWithPlainJSON(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		for _, types := range [][2]string{{vendorJSON, "application/json"}, {"application/json", vendorJSON}, {"*/*", vendorJSON}, {vendorJSON, vendorJSON}} {
			story.Must(t, n, http.MethodPut, "/_security/role/r", "{}", nodetest.Header("Accept", types[0]), nodetest.Header("Content-Type", types[1]))
		}
	})
}

func TestTheReservedNamespaceInAnotherCaseIsAnUnknownAccount(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.Start(t, 1).Nodes[0]
		story.Must(t, n, http.MethodPut, "/_security/role/fleet", `{"cluster":["manage_service_account"]}`)
		story.Must(t, n, http.MethodPut, "/_security/user/ann", `{"password":"a-long-password","roles":["fleet"]}`)
		ann := nodetest.Header("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte("ann:a-long-password")))
		const path = "/_security/service/ELASTIC/kibana/credential/token/t"
		story.WantStatus(t, http.StatusBadRequest, n.Do(http.MethodPost, path, "", ann), "a creation")
		story.WantStatus(t, http.StatusBadRequest, n.Do(http.MethodPost, path+"/_rotate", "", ann), "a rotation")
		story.WantStatus(t, http.StatusNotFound, n.Do(http.MethodDelete, path, "", ann), "a deletion")
	})
}

func TestAnIssuerWithAPathIsDiscovered(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}}).Nodes[0]
		const issuer, wellKnown = "https://example.com/auth/jeton", "/.well-known/oauth-authorization-server"
		story.Must(t, n, http.MethodPut, "/_cluster/settings", `{"persistent":{"oauth.issuer":"`+issuer+`"}}`)
		for _, path := range []string{wellKnown, wellKnown + "/auth/jeton"} {
			if got := story.Must(t, n, http.MethodGet, path, "", nodetest.Header("Authorization", "")).JSON(t)["issuer"]; got != issuer {
				t.Errorf("%s: the issuer is %v", path, got)
			}
		}
		story.WantStatus(t, http.StatusNotFound, n.Do(http.MethodGet, wellKnown+"/auth", ""), "the path of a different issuer")
	})
}
