package security

import (
	"slices"
	"strings"
	"testing"

	"jeton/fsm"
	"jeton/model/resource"
	"jeton/model/token"
)

var ordersSpellings = []string{
	"https://orders.example", "https://orders.example/", "HTTPS://ORDERS.example", "https://orders.example:443", "https://orders.example.:0443/",
}

func (n *node) putOrdersAt(url string) {
	n.world.T.Helper()
	n.putService(ordersName, `{"url": "`+url+`", "allow": {"all": {"accounts": ["*/*"]}}}`)
}

// acceptedAt lists the enforcement points that accept the token. The gateway "named" states the audience.
func (n *node) acceptedAt(issued IssuedToken, audience string) string {
	ctx := n.world.T.Context()
	who, _ := n.AuthenticateFor(ctx, GatewayRequirement{Users: true}, accessOf(issued))
	gateway := func(audience string) bool {
		r := requires(RequireAccount, "*")
		r.Audience = audience
		return n.passes(who, r)
	}
	var points []string
	for point, accepts := range map[string]bool{
		"api":     second(n.Authenticate(ctx, accessOf(issued), "")) == nil,
		"console": second(n.AuthenticateSession(ctx, token.SecretFrom(issued.AccessToken))) == nil,
		"named":   gateway(audience),
		"other":   gateway("https://other.example"),
		"service": n.calling(ordersName, accessOf(issued)) == "apps/worker",
		"unnamed": gateway(""),
	} {
		if accepts {
			points = append(points, point)
		}
	}
	slices.Sort(points)
	return strings.Join(points, " ")
}

func (n *node) expectAcceptedAt(issued IssuedToken, audience, want string) {
	n.world.T.Helper()
	if got := n.acceptedAt(issued, audience); got != want {
		n.world.T.Errorf("a token for %q, with audience=%s, is accepted at %q, want %q", issued.Authentication.Audiences, audience, got, want)
	}
}

func TestEverySpellingOfAListedAudienceConfinesAToken(t *testing.T) {
	n := narrowNode(t)
	worker := n.worker(nil)
	for _, url := range ordersSpellings {
		n.putOrdersAt(url)
		for _, listed := range ordersSpellings {
			n.propose(&fsm.PutSettings{Audiences: &[]string{listed}})
			for _, requested := range ordersSpellings {
				issued := n.limitedAccess(worker, AccessRequest{Audiences: []string{requested}})
				for _, stated := range ordersSpellings {
					n.expectAcceptedAt(issued, stated, "named service")
				}
				if who, _ := n.introspect(issued.AccessToken); !slices.Contains(who.Audiences, listed) || !slices.Contains(who.Audiences, requested) {
					t.Fatalf("aud is %q, want %s and %s", who.Audiences, listed, requested)
				}
			}
		}
	}
}

func TestAListedAudienceConfinesATokenAfterItsServiceAndEntryAreGone(t *testing.T) {
	n := narrowNode(t)
	worker, request := n.worker(nil), AccessRequest{Audiences: []string{orders + "/mcp/"}}
	n.putOrdersAt(orders + "/mcp")
	n.propose(&fsm.PutSettings{Audiences: &[]string{orders + "/mcp"}})
	issued := n.limitedAccess(worker, request)
	n.putOrdersAt(billing)
	n.expectAcceptedAt(issued, orders+"/mcp", "named")
	if _, err := n.Delete(t.Context(), elastic, resource.Services, resource.Services.Split(ordersName), true); err != nil {
		t.Fatal(err)
	}
	n.expectAcceptedAt(n.limitedAccess(worker, request), orders+"/mcp", "named")
	n.propose(&fsm.PutSettings{Audiences: &[]string{}})
	n.expectAcceptedAt(issued, orders+"/mcp", "named")
}

func TestEverySpellingOfAServicesURLConfinesAToken(t *testing.T) {
	n := narrowNode(t)
	worker := n.worker(nil)
	n.putOrdersAt(orders)
	for _, requested := range ordersSpellings {
		n.expectAcceptedAt(n.limitedAccess(worker, AccessRequest{Audiences: []string{requested}}), orders, "named service")
	}
}

func TestAnAudienceThatOnlyResemblesAListedOneIsRefused(t *testing.T) {
	n := narrowNode(t)
	worker := n.worker(nil)
	n.putOrdersAt(orders + "/mcp")
	n.propose(&fsm.PutSettings{Audiences: &[]string{orders + "/mcp", "urn:orders"}})
	for _, requested := range []string{
		orders, orders + "/MCP", orders + "/mcp//", orders + "/mcp/x", orders + "/./mcp", orders + "/%6dcp", orders + "/mcp?x", orders + "/mcp#",
		orders + ":8443/mcp", "http://orders.example/mcp", "https://user@orders.example/mcp", "urn:Orders", "urn:orders/",
	} {
		expectCode(t, second(n.CreateAccessTokenFor(t.Context(), worker, AccessRequest{Audiences: []string{requested}})), "invalid_target", "oauth.audiences")
	}
}

func TestTheIssuerAsAnAudienceRestrictsOnlyIfItIsListed(t *testing.T) {
	n := narrowNode(t)
	worker := n.worker(nil)
	for listed, want := range map[string]string{billing: "api console named other unnamed", orders + "/": "named"} {
		n.propose(&fsm.PutSettings{Issuer: new(orders), Audiences: &[]string{listed}})
		for _, requested := range ordersSpellings {
			n.expectAcceptedAt(n.limitedAccess(worker, AccessRequest{Audiences: []string{requested}}), orders, want)
		}
	}
}

func TestTheIssuerIsBoundToTheServiceWithThatURL(t *testing.T) {
	n := narrowNode(t)
	worker := n.worker(nil)
	n.propose(&fsm.PutSettings{Issuer: new(orders)})
	n.putOrdersAt(orders)
	for _, requested := range ordersSpellings {
		n.expectAcceptedAt(n.limitedAccess(worker, AccessRequest{Audiences: []string{requested}}), orders, "named service")
	}
}
