package goclient

import (
	"net/http"
	"slices"
	"testing"

	"jeton/client"
	"jeton/node/nodetest"
)

func TestCallersSurviveARestartOfTheWholeCluster(t *testing.T) {
	cluster := nodetest.Start(t, 3)
	first, ctx := cluster.Nodes[0], t.Context()
	first.Do(http.MethodPut, "/_jeton/service/shop/orders", `{"allow":{"fleet":{"accounts":["elastic/*"],"methods":["GET"]},"old":{"accounts":["shop/web"]}}}`)
	created := first.Do(http.MethodPost, "/_security/service/elastic/fleet-server/credential/token/t", "").JSON(t)
	fleet := nodetest.Bearer(created["token"].(map[string]any)["value"].(string))
	for _, n := range cluster.Nodes {
		n.Do(http.MethodGet, "/_jeton/check/shop/orders/orders/7", "", fleet)
		n.Do(http.MethodDelete, "/_jeton/check/shop/orders/orders/7", "", fleet)
	}
	for _, n := range cluster.Nodes { // the last one has no majority
		n.Stop()
	}
	for _, n := range cluster.Nodes {
		n.RestartAtSameAddress()
	}
	cluster.WaitReady()

	jeton := must(client.New(config(cluster)))
	all := must(jeton.Callers(ctx, "shop/orders"))
	if !all.Complete || all.Mode != "enforce" || len(all.Callers) != 2 || !slices.Equal(all.UnusedRules, []string{"old"}) {
		t.Fatalf("%+v", all)
	}
	if c := all.Callers[0]; c.Account != "elastic/fleet-server" || c.Rule != "fleet" || c.Count != 3 || len(c.Days) != 30 || c.LastSeen.Before(all.Since) {
		t.Errorf("allowed: %+v", c)
	}
	if c := all.Callers[1]; c.Outcome != "refused" || c.Method != "DELETE" || c.Path != "/orders" || c.Count != 3 {
		t.Errorf("refused: %+v", c)
	}
	if view := must(jeton.AccountCalls(ctx, "elastic/fleet-server")); len(view.MayCall) != 1 || view.MayCall[0].Methods[0] != "GET" || view.Calls[0].Service != "shop/orders" {
		t.Errorf("%+v", view)
	}
	if week := must(jeton.CallSummary(ctx)).Services; len(week) != 1 || week[0].Allowed != 3 || week[0].Refused != 3 {
		t.Errorf("%+v", week)
	}
	expectError(t, errorOf(jeton.Callers(ctx, "shop/carts")), client.ErrNotFound)
}
