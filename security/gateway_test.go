package security

import (
	"errors"
	"slices"
	"testing"

	"jeton/fsm"
)

func requires(kind GatewayConditionKind, values ...string) GatewayRequirement {
	return GatewayRequirement{Conditions: []GatewayCondition{{kind, values}}}
}

// passes reports whether the gateway lets the caller pass.
func (n *node) passes(who Identity, want GatewayRequirement) bool {
	n.world.T.Helper()
	_, err := n.AuthorizeGateway(n.world.T.Context(), who, want)
	if err != nil && !isPermissionError(err) {
		n.world.T.Fatal(err)
	}
	return err == nil
}

func TestAGatewayAdmitsOnlyWhoMeetsItsRequirement(t *testing.T) {
	n := oneNode(t)
	n.putRole("reads", `{"applications":[{"application":"inventory","privileges":["read"],"resources":["*"]}]}`)
	n.putRole("reads-one", `{"applications":[{"application":"inventory","privileges":["write"],"resources":["shelf/1"]}]}`)
	n.account(true, "reads", "reads-one", "lost")
	worker := n.expectAccepted(presented(n.createOwn("token1", TokenOptions{})))
	both := requires(RequireAccount, "apps/worker")
	both.Conditions = append(both.Conditions, requires(RequireRole, "admin").Conditions...)
	for _, c := range []struct {
		name string
		want GatewayRequirement
		pass bool
	}{
		{"no requirement", GatewayRequirement{}, false},
		{"no value", requires(RequireAccount), false},
		{"its name", requires(RequireAccount, "apps/worker"), true},
		{"one of several names", requires(RequireAccount, "apps/cron", "apps/worker"), true},
		{"its namespace", requires(RequireAccount, "apps/*"), true},
		{"every account", requires(RequireAccount, "*"), true},
		{"another name", requires(RequireAccount, "apps/work"), false},
		{"its role", requires(RequireRole, "reads"), true},
		{"another role", requires(RequireRole, "admin"), false},
		{"no pattern of roles", requires(RequireRole, "*"), false},
		{"a role that does not exist", requires(RequireRole, "lost"), false},
		{"its privilege", requires(RequirePrivilege, "inventory:read"), true},
		{"a privilege on one resource", requires(RequirePrivilege, "inventory:write"), false},
		{"another application's privilege", requires(RequirePrivilege, "billing:read"), false},
		{"no application", requires(RequirePrivilege, "read"), false},
		{"one of two conditions", both, false},
		{"an unknown kind", requires("", "apps/worker"), false},
	} {
		if got := n.passes(worker, c.want); got != c.pass {
			t.Errorf("%s: %t", c.name, got)
		}
	}
	who, err := n.AuthorizeGateway(t.Context(), worker, both.only(0))
	if err != nil || !slices.Equal(who.Roles, []string{"reads", "reads-one"}) {
		t.Errorf("roles %v, %v", who.Roles, err)
	}
}

// only keeps one condition.
func (r GatewayRequirement) only(i int) GatewayRequirement {
	return GatewayRequirement{Conditions: r.Conditions[i : i+1]}
}

func TestAGatewayAdmitsUsersOnlyIfItSaysSo(t *testing.T) {
	n := oneNode(t)
	n.role("watcher", "monitor")
	ann, posing := n.user("ann", "watcher"), n.user("apps/worker", "watcher")
	admin := n.expectAccepted(basic(ReservedUser, password))
	role := requires(RequireRole, "watcher", "superuser")
	if n.passes(ann, role) || n.passes(admin, role) || n.passes(admin, requires(RequirePrivilege, "inventory:read")) {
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
	account := requires(RequireAccount, "*")
	account.Users = true
	if n.passes(ann, account) {
		t.Error("a user passes as an account")
	}
}

func TestAnAccessTokenPassesAGatewayAsItsAccount(t *testing.T) {
	n := oneNode(t)
	n.account(true)
	worker := n.expectAccepted(presented(n.createOwn("token1", TokenOptions{})))
	access := n.expectAccepted(accessOf(n.storeAccessToken(worker)))
	who, err := n.AuthorizeGateway(t.Context(), access, requires(RequireAccount, worker.Username))
	if err != nil || who.Username != "apps/worker" || who.Token.Name != "token1" {
		t.Errorf("%s %v, %v", who.Username, who.Token, err)
	}
}

func TestAGatewayRefusesByAnUpToDateState(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.account(true)
	b := here.createOwn("token1", TokenOptions{})
	worker := there.expectAccepted(presented(b))
	role := requires(RequireRole, "watcher")
	if there.passes(worker, role) {
		t.Error("it passes without the role")
	}
	here.account(true, "watcher")
	if !there.passes(worker, role) {
		t.Error("it does not pass with the new role")
	}
	here.propose(&fsm.DeleteRole{Name: "watcher"})
	if here.passes(worker, role) {
		t.Error("it passes with a role that was deleted")
	}
}

func TestWithoutALeaderAGatewayGetsNoDecisionExceptAboutFileTokens(t *testing.T) {
	w := newWorld(t)
	n := w.node(fileLine(w, "token1", "the secret of the file"))
	n.Log.Failure = ErrNoLeader
	who := n.expectAccepted(bearer(fleet, "token1", "the secret of the file"))
	if !n.passes(who, requires(RequireAccount, fleet)) {
		t.Error("a file token does not pass")
	}
	if _, err := n.AuthorizeGateway(t.Context(), who, requires(RequireRole, "watcher")); !errors.Is(err, ErrNoLeader) {
		t.Error(err)
	}
}
