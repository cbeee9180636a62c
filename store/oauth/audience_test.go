package oauth_test

import (
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/token"
	"jeton/store/oauth"
)

func TestAnAudienceThatOnlyResemblesAListedOneIsRefused(t *testing.T) {
	n := storetest.NarrowNode(t)
	worker := n.WorkerWithRoles(nil)
	n.PutOrdersAt(storetest.Orders + "/mcp")
	n.Propose(&fsm.PutSettings{Audiences: &[]string{storetest.Orders + "/mcp", "urn:orders"}})
	for _, requested := range []string{
		storetest.Orders, storetest.Orders + "/MCP", storetest.Orders + "/mcp//", storetest.Orders + "/mcp/x", storetest.Orders + "/./mcp", storetest.Orders + "/%6dcp", storetest.Orders + "/mcp?x", storetest.Orders + "/mcp#",
		storetest.Orders + ":8443/mcp", "http://orders.example/mcp", "https://user@orders.example/mcp", "urn:Orders", "urn:orders/",
	} {
		storetest.ExpectCode(t, storetest.Second(n.CreateAccessTokenFor(t.Context(), worker, oauth.AccessRequest{Audiences: []string{requested}})), "invalid_target", "oauth.audiences")
	}
}

func TestATokenForAServicesURLIsInactiveForOtherServices(t *testing.T) {
	n := storetest.NarrowNode(t)
	n.PutOrdersAt(storetest.Orders)
	n.Propose(&fsm.PutSettings{Audiences: &[]string{"urn:worker"}})
	worker := n.WorkerWithRoles(nil)
	expectActive := func(want bool, audiences ...string) {
		t.Helper()
		issued := n.LimitedAccess(worker, oauth.AccessRequest{Audiences: audiences})
		if _, active, err := n.IntrospectToken(t.Context(), worker, token.SecretFrom(issued.AccessToken)); err != nil || active != want {
			t.Errorf("a token for %q: active is %t, %v", audiences, active, err)
		}
	}
	expectActive(true, storetest.Orders) // the account is no service, so it may be the gateway of any

	n.PutService("apps/worker", `{"url": "https://worker.example"}`)
	expectActive(false, storetest.Orders)
	expectActive(true)
	expectActive(true, "https://worker.example/")
	expectActive(true, storetest.Orders, "https://worker.example")
	expectActive(true, "urn:worker") // Jeton cannot know whose name this is
}
