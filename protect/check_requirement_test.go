package protect

import (
	"errors"
	"slices"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/store/tokens"
)

// passes reports whether the gateway lets the caller pass.
func (n *node) passes(who auth.Identity, want auth.GatewayRequirement) bool {
	n.World.T.Helper()
	_, err := n.AuthorizeGateway(n.World.T.Context(), who, want)
	if err != nil && !storetest.IsPermissionError(err) {
		n.World.T.Fatal(err)
	}
	return err == nil
}

func TestAGatewayAdmitsOnlyWhoMeetsItsRequirement(t *testing.T) {
	n := oneNode(t)
	n.StoreRole("reads", `{"applications":[{"application":"inventory","privileges":["read"],"resources":["*"]}]}`)
	n.StoreRole("reads-one", `{"applications":[{"application":"inventory","privileges":["write"],"resources":["shelf/1"]}]}`)
	n.PutWorker(true, "reads", "reads-one", "lost")
	worker := n.ExpectAccepted(storetest.Presented(n.CreateOwn("token1", tokens.TokenOptions{})))
	both := storetest.Requires(auth.RequireAccount, "apps/worker")
	both.Conditions = append(both.Conditions, storetest.Requires(auth.RequireRole, "admin").Conditions...)
	for _, c := range []struct {
		name string
		want auth.GatewayRequirement
		pass bool
	}{
		{"no requirement", auth.GatewayRequirement{}, false},
		{"no value", storetest.Requires(auth.RequireAccount), false},
		{"its name", storetest.Requires(auth.RequireAccount, "apps/worker"), true},
		{"one of several names", storetest.Requires(auth.RequireAccount, "apps/cron", "apps/worker"), true},
		{"its namespace", storetest.Requires(auth.RequireAccount, "apps/*"), true},
		{"every account", storetest.Requires(auth.RequireAccount, "*"), true},
		{"another name", storetest.Requires(auth.RequireAccount, "apps/work"), false},
		{"its role", storetest.Requires(auth.RequireRole, "reads"), true},
		{"another role", storetest.Requires(auth.RequireRole, "admin"), false},
		{"no pattern of roles", storetest.Requires(auth.RequireRole, "*"), false},
		{"a role that does not exist", storetest.Requires(auth.RequireRole, "lost"), false},
		{"its privilege", storetest.Requires(auth.RequirePrivilege, "inventory:read"), true},
		{"a privilege on one resource", storetest.Requires(auth.RequirePrivilege, "inventory:write"), false},
		{"another application's privilege", storetest.Requires(auth.RequirePrivilege, "billing:read"), false},
		{"no application", storetest.Requires(auth.RequirePrivilege, "read"), false},
		{"one of two conditions", both, false},
		{"an unknown kind", storetest.Requires("", "apps/worker"), false},
	} {
		if got := n.passes(worker, c.want); got != c.pass {
			t.Errorf("%s: %t", c.name, got)
		}
	}
	who, err := n.AuthorizeGateway(t.Context(), worker, only(both, 0))
	if err != nil || !slices.Equal(who.Roles, []string{"reads", "reads-one"}) {
		t.Errorf("roles %v, %v", who.Roles, err)
	}
}

// only keeps one condition.
func only(r auth.GatewayRequirement, i int) auth.GatewayRequirement {
	return auth.GatewayRequirement{Conditions: r.Conditions[i : i+1]}
}

func TestAGatewayAdmitsUsersOnlyIfItSaysSo(t *testing.T) {
	n := oneNode(t)
	n.Role("watcher", "monitor")
	ann, posing := n.User("ann", "watcher"), n.User("apps/worker", "watcher")
	admin := n.ExpectAccepted(storetest.Basic(auth.ReservedUser, storetest.Password))
	role := storetest.Requires(auth.RequireRole, "watcher", "superuser")
	if n.passes(ann, role) || n.passes(admin, role) || n.passes(admin, storetest.Requires(auth.RequirePrivilege, "inventory:read")) {
		t.Error("a user passes")
	}
	n.Log.ExpectTrips(3, 0)
	role.Users = true
	if !n.passes(ann, role) || !n.passes(admin, role) {
		t.Error("a user does not pass")
	}
	if n.passes(posing, role) {
		t.Error("a user with the name of an account passes")
	}
	account := storetest.Requires(auth.RequireAccount, "*")
	account.Users = true
	if n.passes(ann, account) {
		t.Error("a user passes as an account")
	}
}

func TestAnAccessTokenPassesAGatewayAsItsAccount(t *testing.T) {
	n := oneNode(t)
	n.PutWorker(true)
	worker := n.ExpectAccepted(storetest.Presented(n.CreateOwn("token1", tokens.TokenOptions{})))
	access := n.ExpectAccepted(storetest.AccessOf(n.StoreAccessToken(worker)))
	who, err := n.AuthorizeGateway(t.Context(), access, storetest.Requires(auth.RequireAccount, worker.Username))
	if err != nil || who.Username != "apps/worker" || who.Token.Name != "token1" {
		t.Errorf("%s %v, %v", who.Username, who.Token, err)
	}
}

func TestAGatewayRefusesByAnUpToDateState(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.PutWorker(true)
	b := here.CreateOwn("token1", tokens.TokenOptions{})
	worker := there.ExpectAccepted(storetest.Presented(b))
	role := storetest.Requires(auth.RequireRole, "watcher")
	if there.passes(worker, role) {
		t.Error("it passes without the role")
	}
	here.PutWorker(true, "watcher")
	if !there.passes(worker, role) {
		t.Error("it does not pass with the new role")
	}
	here.Propose(&fsm.DeleteRole{Name: "watcher"})
	if here.passes(worker, role) {
		t.Error("it passes with a role that was deleted")
	}
}

func TestWithoutALeaderAGatewayGetsNoDecisionExceptAboutFileTokens(t *testing.T) {
	w := storetest.NewWorld(t)
	n := protected(w.AddNode(storetest.FileLine(w, "token1", "the secret of the file")))
	n.Log.Failure = auth.ErrNoLeader
	who := n.ExpectAccepted(storetest.Bearer(storetest.Fleet, "token1", "the secret of the file"))
	if !n.passes(who, storetest.Requires(auth.RequireAccount, storetest.Fleet)) {
		t.Error("a file token does not pass")
	}
	if _, err := n.AuthorizeGateway(t.Context(), who, storetest.Requires(auth.RequireRole, "watcher")); !errors.Is(err, auth.ErrNoLeader) {
		t.Error(err)
	}
}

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

func TestACredentialExpiresEvenIfTheStateIsTheSame(t *testing.T) {
	n := oneNode(t)
	n.PutWorker(true)
	worker := n.ExpectAccepted(storetest.Presented(n.CreateOwn("token1", tokens.TokenOptions{Expiration: time.Minute})))
	n.World.Later(time.Minute)
	_, err := n.AuthorizeGateway(t.Context(), worker, storetest.Requires(auth.RequireAccount, "*"))
	if _, refused := errors.AsType[*auth.AuthenticationError](err); !refused {
		t.Error(err)
	}
}
