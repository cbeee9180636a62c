package protect

import (
	"slices"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/resource"
	"jeton/model/token"
	"jeton/store/oauth"
)

var ordersSpellings = []string{
	"https://orders.example", "https://orders.example/", "HTTPS://ORDERS.example", "https://orders.example:443", "https://orders.example.:0443/",
}

// acceptedAt lists the enforcement points that accept the token. The gateway "named" states the audience.
func (n *node) acceptedAt(issued oauth.IssuedToken, audience string) string {
	ctx := n.World.T.Context()
	who, _ := n.AuthenticateFor(ctx, auth.GatewayRequirement{Users: true}, storetest.AccessOf(issued))
	gateway := func(audience string) bool {
		r := storetest.Requires(auth.RequireAccount, "*")
		r.Audience = audience
		return n.passes(who, r)
	}
	var points []string
	for point, accepts := range map[string]bool{
		"api":     storetest.Second(n.Authenticate(ctx, storetest.AccessOf(issued), "")) == nil,
		"console": storetest.Second(n.AuthenticateSession(ctx, token.SecretFrom(issued.AccessToken))) == nil,
		"named":   gateway(audience),
		"other":   gateway("https://other.example"),
		"service": n.calling(storetest.OrdersName, storetest.AccessOf(issued)) == "apps/worker",
		"unnamed": gateway(""),
	} {
		if accepts {
			points = append(points, point)
		}
	}
	slices.Sort(points)
	return strings.Join(points, " ")
}

func (n *node) expectAcceptedAt(issued oauth.IssuedToken, audience, want string) {
	n.World.T.Helper()
	if got := n.acceptedAt(issued, audience); got != want {
		n.World.T.Errorf("a token for %q, with audience=%s, is accepted at %q, want %q", issued.Authentication.Audiences, audience, got, want)
	}
}

func TestEverySpellingOfAListedAudienceConfinesAToken(t *testing.T) {
	n := protected(storetest.NarrowNode(t))
	worker := n.WorkerWithRoles(nil)
	for _, url := range ordersSpellings {
		n.PutOrdersAt(url)
		for _, listed := range ordersSpellings {
			n.Propose(&fsm.PutSettings{Audiences: &[]string{listed}})
			for _, requested := range ordersSpellings {
				issued := n.LimitedAccess(worker, oauth.AccessRequest{Audiences: []string{requested}})
				for _, stated := range ordersSpellings {
					n.expectAcceptedAt(issued, stated, "named service")
				}
				if who, _ := n.Introspect(issued.AccessToken); !slices.Contains(who.Audiences, listed) || !slices.Contains(who.Audiences, requested) {
					t.Fatalf("aud is %q, want %s and %s", who.Audiences, listed, requested)
				}
			}
		}
	}
}

func TestAListedAudienceConfinesATokenAfterItsServiceAndEntryAreGone(t *testing.T) {
	n := protected(storetest.NarrowNode(t))
	worker, request := n.WorkerWithRoles(nil), oauth.AccessRequest{Audiences: []string{storetest.Orders + "/mcp/"}}
	n.PutOrdersAt(storetest.Orders + "/mcp")
	n.Propose(&fsm.PutSettings{Audiences: &[]string{storetest.Orders + "/mcp"}})
	issued := n.LimitedAccess(worker, request)
	n.PutOrdersAt(storetest.Billing)
	n.expectAcceptedAt(issued, storetest.Orders+"/mcp", "named")
	if _, err := n.Delete(t.Context(), storetest.Elastic, resource.Services, resource.Services.Split(storetest.OrdersName), true); err != nil {
		t.Fatal(err)
	}
	n.expectAcceptedAt(n.LimitedAccess(worker, request), storetest.Orders+"/mcp", "named")
	n.Propose(&fsm.PutSettings{Audiences: &[]string{}})
	n.expectAcceptedAt(issued, storetest.Orders+"/mcp", "named")
}

func TestEverySpellingOfAServicesURLConfinesAToken(t *testing.T) {
	n := protected(storetest.NarrowNode(t))
	worker := n.WorkerWithRoles(nil)
	n.PutOrdersAt(storetest.Orders)
	for _, requested := range ordersSpellings {
		n.expectAcceptedAt(n.LimitedAccess(worker, oauth.AccessRequest{Audiences: []string{requested}}), storetest.Orders, "named service")
	}
}

func TestTheIssuerAsAnAudienceRestrictsOnlyIfItIsListed(t *testing.T) {
	n := protected(storetest.NarrowNode(t))
	worker := n.WorkerWithRoles(nil)
	for listed, want := range map[string]string{storetest.Billing: "api console named other unnamed", storetest.Orders + "/": "named"} {
		n.Propose(&fsm.PutSettings{Issuer: new(storetest.Orders), Audiences: &[]string{listed}})
		for _, requested := range ordersSpellings {
			n.expectAcceptedAt(n.LimitedAccess(worker, oauth.AccessRequest{Audiences: []string{requested}}), storetest.Orders, want)
		}
	}
}

func TestTheIssuerIsBoundToTheServiceWithThatURL(t *testing.T) {
	n := protected(storetest.NarrowNode(t))
	worker := n.WorkerWithRoles(nil)
	n.Propose(&fsm.PutSettings{Issuer: new(storetest.Orders)})
	n.PutOrdersAt(storetest.Orders)
	for _, requested := range ordersSpellings {
		n.expectAcceptedAt(n.LimitedAccess(worker, oauth.AccessRequest{Audiences: []string{requested}}), storetest.Orders, "named service")
	}
}

// Release 0.9.0 begins the audiences of such a token with an empty marker. Its nodes issue more of them during an upgrade.
func TestATokenOfAnEarlierReleaseForAServicesURLOpensOnlyThatService(t *testing.T) {
	n := protected(storetest.NarrowNode(t))
	n.PutOrdersAt(storetest.Orders)
	owner := n.WorkerWithRoles(nil)
	owner.Audiences = []string{"", storetest.Orders}
	issued := n.StoreAccessToken(owner)
	n.expectAcceptedAt(issued, storetest.Orders, "named service")
	if who, active := n.Introspect(issued.AccessToken); !active || len(who.Audiences) != 1 {
		t.Errorf("active %t for %q", active, who.Audiences)
	}
}
