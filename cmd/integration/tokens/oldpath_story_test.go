package tokens_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// scopes name a role that ann and apps/shop have, a role that they lack, both, and no role.
var scopes = []string{"viewer", "issuer", "superuser", "viewer superuser", "viewer unknown", "read", "FULL", ""}

// grants is a node at which the user ann and the account apps/shop have the roles issuer and viewer.
type grants struct {
	t    *testing.T
	node *nodetest.Node
}

func startGrants(t *testing.T) grants {
	t.Helper()
	n := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{story.TokenServiceOn}}).Nodes[0]
	story.Must(t, n, http.MethodPut, "/_security/role/issuer", `{"cluster":["manage_token"]}`)
	story.Must(t, n, http.MethodPut, "/_security/user/ann", `{"password":"anns-password","roles":["issuer","viewer"]}`)
	story.Must(t, n, http.MethodPut, "/_security/service/apps/shop", `{"roles":["issuer","viewer"]}`)
	return grants{t, n}
}

// serviceGrant creates a token of apps/shop, and returns the grant that presents it.
func (g grants) serviceGrant(name, body string) string {
	g.t.Helper()
	secret := story.BearerOf(g.t, story.Must(g.t, g.node, http.MethodPost, "/_security/service/apps/shop/credential/token/"+name, body))
	return fmt.Sprintf(`{"grant_type":"_user_managed_service_account","service_account_token":%q}`, secret)
}

// request sends the grant with a scope, as ann.
func (g grants) request(path, grant, scope string) nodetest.Answer {
	body := fmt.Sprintf(`%s,"scope":%q}`, strings.TrimSuffix(grant, "}"), scope)
	return g.node.Do(http.MethodPost, path, body, story.As("ann", "anns-password"))
}

// expect checks the scope in the response and the roles of its access token.
func (g grants) expect(granted nodetest.Answer, scope, roles string) story.Pair {
	g.t.Helper()
	pair := story.PairOf(g.t, granted)
	var who struct{ Roles []string }
	story.Decode(g.t, story.Must(g.t, g.node, http.MethodGet, story.WhoAmI, "", nodetest.Bearer(pair.Access)).Body, &who)
	gotScope, _ := granted.JSON(g.t)["scope"].(string)
	if gotRoles := strings.Join(who.Roles, " "); gotScope != scope || gotRoles != roles {
		g.t.Errorf("got the scope %q and the roles %q, want %q and %q", gotScope, gotRoles, scope, roles)
	}
	return pair
}

func TestTheXPackPathGrantsTheFullScopeWhateverIsRequested(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		g := startGrants(t)
		password, service := story.PasswordGrant("ann", "anns-password"), g.serviceGrant("all", "")
		for _, scope := range scopes {
			testkit.Case(t, scope, func(*testing.T) {
				pair := g.expect(g.request(oauth6, password, scope), "full", "issuer viewer")
				for _, grant := range []string{story.RefreshGrant(pair.Refresh), story.OwnCredentials, service} {
					g.expect(g.request(oauth6, grant, scope), "full", "issuer viewer")
				}
			})
		}

		g.expect(g.request(story.OAuth, password, "viewer"), "viewer", "viewer")
		story.WantStatus(t, http.StatusBadRequest, g.request(story.OAuth, password, "superuser"), "a role that ann lacks, at the current path")
	})
}

func TestTheXPackPathNeverBroadensADownScopedCredential(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		g := startGrants(t)
		viewer, roleless := g.serviceGrant("viewer", `{"roles":["viewer"]}`), g.serviceGrant("roleless", `{"roles":[]}`)
		pair := g.expect(g.request(story.OAuth, story.PasswordGrant("ann", "anns-password"), "issuer"), "issuer", "issuer")
		for _, scope := range scopes {
			testkit.Case(t, scope, func(*testing.T) {
				g.expect(g.request(oauth6, viewer, scope), "viewer", "viewer")
				g.expect(g.request(oauth6, roleless, scope), "", "")
				pair = g.expect(g.request(oauth6, story.RefreshGrant(pair.Refresh), scope), "issuer", "issuer")
			})
		}

		chained := g.node.Do(http.MethodPost, oauth6, `{"grant_type":"client_credentials","scope":"viewer"}`, nodetest.Bearer(pair.Access))
		story.WantStatus(t, http.StatusBadRequest, chained, "an access token in exchange for a down-scoped access token")
	})
}
