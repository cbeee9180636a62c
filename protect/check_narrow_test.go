package protect

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/token"
	"jeton/store/oauth"
	"jeton/store/tokens"
)

// expectHolds checks the roles that a credential shows, and those that a gateway finds.
func (n *node) expectHolds(authorization string, want ...string) {
	n.World.T.Helper()
	who := n.ExpectAccepted(authorization)
	passed := slices.DeleteFunc([]string{"admin", "read", "write"}, func(role string) bool {
		r := storetest.Requires(auth.RequireRole, role)
		r.Users = true
		return !n.passes(who, r)
	})
	if !slices.Equal(who.Roles, want) || !slices.Equal(passed, want) || len(who.Privileges()) != len(want) {
		n.World.T.Errorf("it has the roles %v with %d descriptors and passes as %v, want %v", who.Roles, len(who.Privileges()), passed, want)
	}
}

func TestANarrowCredentialHasTheRolesThatItsAccountHasToo(t *testing.T) {
	n := protected(storetest.NarrowNode(t))
	service := storetest.Presented(n.CreateOwn("narrow", tokens.TokenOptions{Roles: []string{"write", "read", "read"}}))
	none := storetest.Presented(n.CreateOwn("none", tokens.TokenOptions{Roles: []string{}}))
	scoped := n.LimitedAccess(n.WorkerWithRoles(nil), oauth.AccessRequest{Scope: []string{"write", "read", "read"}})
	if scoped.Scope != "read write" {
		t.Errorf("scope %q", scoped.Scope)
	}
	for _, step := range []struct{ account, want []string }{
		{[]string{"admin", "read", "write"}, []string{"read", "write"}},
		{[]string{"admin", "write"}, []string{"write"}},
		{[]string{"admin"}, nil},
		{[]string{"admin", "read"}, []string{"read"}},
	} {
		n.PutWorker(true, step.account...)
		n.expectHolds(service, step.want...)
		n.expectHolds(storetest.AccessOf(scoped), step.want...)
		n.expectHolds(none)
	}
	listed := n.CredentialsOf("apps/worker")
	if got := storetest.AsJSON(t, [][]string{listed["narrow"].Roles, listed["none"].Roles}); got != `[["read","write"],[]]` {
		t.Errorf("listed with %s", got)
	}
}

func TestNothingMadeFromANarrowTokenIsWider(t *testing.T) {
	n, ctx := protected(storetest.NarrowNode(t)), t.Context()
	n.CreateOwn("wide", tokens.TokenOptions{})
	b := n.CreateOwn("narrow", tokens.TokenOptions{Roles: []string{"admin", "read"}})
	narrow := n.ExpectAccepted(storetest.Presented(b))

	n.expectHolds(storetest.AccessOf(n.LimitedAccess(narrow, oauth.AccessRequest{})), "admin", "read")
	storetest.ExpectCode(t, storetest.Second(n.CreateAccessTokenFor(ctx, narrow, oauth.AccessRequest{Scope: []string{"write"}})), "invalid_scope", "limited to the roles [admin,read]")
	byGrant := n.Grant(storetest.Elastic, oauth.TokenRequest{
		GrantType: new("_user_managed_service_account"), ServiceToken: new(token.SecretFrom(b.Encode())), Scope: new("full"),
	})
	if n.expectHolds(storetest.AccessOf(byGrant), "admin", "read"); byGrant.Scope != "admin read" {
		t.Errorf("scope %q", byGrant.Scope)
	}
	session, err := n.StartSession(ctx, narrow)
	if err != nil {
		t.Fatal(err)
	}
	if who, err := n.AuthenticateSession(ctx, token.SecretFrom(session.AccessToken)); err != nil || who.Scope() != "admin read" {
		t.Errorf("the session has %v, %v", who.Roles, err)
	}

	scoped := n.ExpectAccepted(storetest.AccessOf(n.LimitedAccess(n.WorkerWithRoles(nil), oauth.AccessRequest{Scope: []string{"admin", "read"}})))
	for _, who := range []auth.Identity{narrow, scoped} {
		for what, err := range map[string]error{
			"creates a full token":  storetest.Second(n.CreateServiceToken(ctx, who, "apps", "worker", "", tokens.TokenOptions{})),
			"creates a wider token": storetest.Second(n.CreateServiceToken(ctx, who, "apps", "worker", "", tokens.TokenOptions{Roles: []string{"read", "write"}})),
			"rotates a full token":  storetest.Second(n.RotateServiceToken(ctx, who, "apps", "worker", "wide", nil)),
		} {
			if !storetest.IsPermissionError(err) {
				t.Errorf("it %s: %v", what, err)
			}
		}
		if _, err := n.CreateServiceToken(ctx, who, "apps", "worker", "", tokens.TokenOptions{Roles: []string{"read"}}); err != nil {
			t.Error(err)
		}
	}
	rotated, err := n.RotateServiceToken(ctx, narrow, "apps", "worker", "narrow", nil)
	if err != nil {
		t.Fatal(err)
	}
	n.expectHolds("Bearer "+rotated.Value, "admin", "read")
	n.expectHolds(storetest.Presented(b), "admin", "read")
}

func TestARefreshKeepsOrNarrowsTheScope(t *testing.T) {
	n := protected(storetest.NarrowNode(t))
	n.User("ann", "admin", "read", "write")
	client := n.Native(storetest.Asker)
	scoped := func(r oauth.TokenRequest, scope string) oauth.TokenRequest {
		r.Scope = &scope
		return r
	}
	first := n.Grant(client, scoped(storetest.PasswordGrant("ann"), "write read"))
	n.expectHolds(storetest.AccessOf(first), "read", "write")
	storetest.ExpectCode(t, storetest.Second(n.CreateOAuthToken(t.Context(), client, scoped(storetest.RefreshGrant(first.RefreshToken), "admin"))), "invalid_scope", "limited")

	same := n.Grant(client, scoped(storetest.RefreshGrant(first.RefreshToken), "FULL"))
	n.expectHolds(storetest.AccessOf(same), "read", "write")
	repeated := n.Grant(client, scoped(storetest.RefreshGrant(first.RefreshToken), "read"))
	if repeated.AccessToken != same.AccessToken || repeated.Scope != "read write" {
		t.Errorf("a repeated refresh has the scope %q", repeated.Scope)
	}
	less := n.Grant(client, scoped(storetest.RefreshGrant(same.RefreshToken), "read"))
	n.expectHolds(storetest.AccessOf(less), "read")
	n.expectHolds(storetest.AccessOf(n.Grant(client, storetest.RefreshGrant(less.RefreshToken))), "read")

	n.expectHolds(storetest.AccessOf(n.Grant(n.Native("ann"), scoped(storetest.ClientCredentials(), "read"))), "read")
	// A role that the user has lost is not mistaken for a scope to ignore.
	storetest.ExpectCode(t, storetest.Second(n.CreateOAuthToken(t.Context(), client, scoped(storetest.PasswordGrant(storetest.Owner), "read"))), "invalid_scope", "does not have the role [read]")
}

func TestABoundTokenPassesOnlyAGatewayThatStatesItsAudience(t *testing.T) {
	n, ctx := protected(storetest.NarrowNode(t)), t.Context()
	worker := n.WorkerWithRoles(nil)
	ask := func(audiences ...string) string {
		return storetest.AccessOf(n.LimitedAccess(worker, oauth.AccessRequest{Audiences: audiences}))
	}
	expectPasses := func(authorization string, want ...string) {
		t.Helper()
		who, err := n.AuthenticateFor(ctx, auth.GatewayRequirement{Users: true}, authorization)
		got := slices.DeleteFunc([]string{"", storetest.Orders, storetest.Billing}, func(audience string) bool {
			r := storetest.Requires(auth.RequireAccount, "*")
			r.Audience = audience
			return !n.passes(who, r)
		})
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("it passes at %q, want %q, %v", got, want, err)
		}
	}
	storetest.ExpectCode(t, storetest.Second(n.CreateAccessTokenFor(ctx, worker, oauth.AccessRequest{Audiences: []string{storetest.Orders}})), "invalid_target", "oauth.audiences")

	n.Propose(&fsm.PutSettings{Issuer: new("https://jeton.example"), Audiences: &[]string{storetest.Orders, storetest.Billing}})
	bound := ask(storetest.Orders)
	expectPasses(bound, storetest.Orders)
	expectPasses(ask(storetest.Billing, storetest.Orders, storetest.Orders), storetest.Orders, storetest.Billing)
	expectPasses(ask("https://jeton.example", ""), "", storetest.Orders, storetest.Billing)
	storetest.ExpectCode(t, storetest.Second(n.CreateAccessTokenFor(ctx, worker, oauth.AccessRequest{Audiences: []string{storetest.Orders, storetest.Orders + "/v2"}})), "invalid_target", "oauth.audiences")

	text := strings.TrimPrefix(bound, "Bearer ")
	for where, err := range map[string]error{
		"the API":     storetest.Second(n.Authenticate(ctx, bound, "")),
		"the console": storetest.Second(n.AuthenticateSession(ctx, token.SecretFrom(text))),
	} {
		if e, ok := errors.AsType[*auth.AuthenticationError](err); !ok || !strings.Contains(e.Error(), "bound to a service") {
			t.Errorf("%s: %v", where, err)
		}
	}
	if who, active := n.Introspect(text); !active || !slices.Equal(who.Audiences, []string{storetest.Orders}) || who.Issued != n.World.Now.UnixMilli() {
		t.Errorf("active %t for %v since %d", active, who.Audiences, who.Issued)
	}
	n.Propose(&fsm.PutSettings{Audiences: &[]string{}})
	expectPasses(bound, storetest.Orders)
}
