package protect

import (
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
)

func TestTheTrustOfAnotherTeamDoesNotLockAJWTOutOfItsGateway(t *testing.T) {
	p := storetest.GitHub(t)
	n := protected(p.Node)
	jwt := p.Sign(p.Job())
	p.Trust(fsm.Trust{Name: "a", Roles: []string{"read"}}, "repository_id=42")
	p.Trust(fsm.Trust{Name: "b", Roles: []string{"write"}}, "repository_id=42")
	p.Trust(fsm.Trust{Account: "apps/other", Roles: []string{"read"}}, "repository_owner_id=7")
	for _, c := range []struct {
		gateway auth.GatewayRequirement
		want    string // "": it is refused
	}{
		{storetest.Requires(auth.RequireAccount, "apps/deploy"), "apps/deploy a"},
		{storetest.Requires(auth.RequireAccount, "apps/other", "shop/*"), "apps/other main"},
		{storetest.Requires(auth.RequireRole, "write"), "apps/deploy b"},
		{storetest.Requires(auth.RequireRole, "read"), ""},
		{storetest.Requires(auth.RequireAccount, "apps/*"), ""},
		{storetest.Requires(auth.RequireAccount, "shop/*"), ""},
		{storetest.Requires(auth.RequirePrivilege, "shop:read"), ""},
	} {
		who, err := p.Node.AuthenticateFor(t.Context(), auth.GatewayRequirement{Conditions: c.gateway.Conditions}, "Bearer "+jwt)
		if c.want == "" {
			storetest.ExpectRefusal(t, err, "several service accounts")
		} else if err != nil || who.Username+" "+who.Workload.Trust != c.want || !n.passes(who, c.gateway) {
			t.Errorf("%v: admitted as %s, want %s; %v", c.gateway.Conditions, who.Username, c.want, err)
		}
	}
	p.Account("apps/deploy", true)
	_, err := p.Node.AuthenticateFor(t.Context(), storetest.Requires(auth.RequireRole, "read"), "Bearer "+jwt)
	storetest.ExpectRefusal(t, err, "several service accounts")
}
