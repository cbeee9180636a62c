package releases

import (
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

func TestTheFifthReleaseRelaysAndKeepsARuleForPeople(t *testing.T) {
	old, provider := release(t, fifthRelease), signintest.NewProvider(t)
	c, n := startWithProvider(t, provider)
	g, web := startGuardAt(t, n, old)

	const rule = `"oncall":{"people":["viewer"]}`
	n.do(http.MethodPut, "/_security/role_mapping/oncall", `{"enabled":true,"roles":["viewer"],"rules":{"field":{"groups":"oncall"}}}`)
	n.do(http.MethodPut, orders, `{"outage":"1h","allow":{"web":{"accounts":["shop/web"],"paths":["/orders"]},`+rule+`}}`)
	session := nodetest.Bearer(provider.Token(t, c.Nodes[0], testissuer.Claims{"sub": "1", "preferred_username": "ann", "groups": "oncall"}))
	ann := nodetest.Bearer(story.PairOf(t, story.Form(t, c.Nodes[0], "/oauth2/token", session, "grant_type", "client_credentials", "service", "shop/orders")).Access)

	// The guard keeps its lease, and caches the account but not the person.
	n.until("lends a decision to the guard", func() bool {
		return g.Call(http.MethodGet, "/orders", nodetest.Bearer(web)) == http.StatusOK && g.session().Cached == 1
	})
	if seen := g.want(http.StatusOK, "GET /stock", ann); !strings.Contains(seen, "Remote-User: oidc:ann#") {
		t.Errorf("the service sees %q", seen)
	}
	g.want(http.StatusForbidden, "GET /stock", nodetest.Bearer(web))
	open := g.Stream(http.MethodGet, "/stock", ann)
	open.StaysOpen(t, guardtest.SeveralRechecks)
	if s := g.session(); !s.HasLease || s.Cached != 1 {
		t.Errorf("the guard's session is %+v", s)
	}
	story.Must(t, c.Nodes[0], http.MethodPost, "/_jeton/logout", "", session)
	g.want(http.StatusUnauthorized, "GET /stock", ann)
	open.IsAborted(t)

	// The old command takes the rule for one that admits every account, so it suggests adding the refused one.
	n.write("suggested.yml", n.command(old, "service", "suggest", "shop/orders"))
	exported, _, _ := n.tryCommand(old, "export") // it may say that it could not apply the file
	n.write("exported.yml", exported)
	for _, program := range []string{old, current(t)} {
		if stdout, stderr, err := n.tryCommand(program, "apply", "-f", "suggested.yml", "--yes"); err == nil || !strings.Contains(stdout+stderr, "people") {
			t.Errorf("the suggested file is applied: %v\n%s\n%s", err, stdout, stderr)
		}
	}
	_, _, _ = n.tryCommand(old, "apply", "-f", "exported.yml", "--yes") // the rule must stay, whatever the result
	n.command(old, "service", "create", "shop/orders", "--replace", "--description", "changed", "--rule", "cron: accounts=shop/cron")
	if stored := string(n.get(orders)); !strings.Contains(stored, rule) || !strings.Contains(stored, "shop/cron") {
		t.Errorf("the service is %s", stored)
	}
}
