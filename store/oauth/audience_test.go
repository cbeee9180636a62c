package oauth_test

import (
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/storetest"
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
