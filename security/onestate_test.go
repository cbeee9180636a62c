package security

import (
	"testing"

	"jeton/auth/files"
	"jeton/fsm"
	"jeton/model/account"
)

// Credential and roles must come from one state: a revoked credential must not get roles
// that were added later.

// lapses are credentials of users without privileges, each with a way to revoke it.
var lapses = []struct {
	name         string
	authenticate func(*node) Identity
	end          fsm.Command
}{
	{
		"a password that is changed",
		func(n *node) Identity { return n.native(owner) },
		&fsm.SetPassword{Name: owner, Password: "another"},
	},
	{
		"an access token that is invalidated",
		func(n *node) Identity {
			return n.expectAccepted(accessOf(n.grant(n.native(asker), passwordGrant(owner))))
		},
		&fsm.InvalidateOAuthTokens{Username: owner, By: "somebody"},
	},
	{
		"a service token that is deleted",
		func(n *node) Identity {
			n.put(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "apps/worker", Roles: []string{"viewers"}}})
			record := kibanaToken(n, "id 1")
			record.Account = "apps/worker"
			n.put(&fsm.CreateServiceToken{Token: record, UserManaged: true})
			return n.expectAccepted(bearer("apps/worker", "token1", "the first secret"))
		},
		&fsm.DeleteServiceToken{Account: "apps/worker", Name: "token1"},
	},
	{
		"the right of who runs as the user",
		func(n *node) Identity { return n.runningAs(owner) },
		&fsm.PutRole{Role: fsm.Role{Name: "runners", Descriptor: []byte(`{}`)}},
	},
}

func TestARevokedCredentialDoesNotGetLaterRoles(t *testing.T) {
	all := []byte(`{"cluster":["all"],"run_as":["*"]}`)
	for _, c := range lapses {
		t.Run(c.name, func(t *testing.T) {
			n := tokenNode(t)
			who := c.authenticate(n)
			n.put(c.end)
			n.put(&fsm.PutRole{Role: fsm.Role{Name: "viewers", Descriptor: all}})

			expectDenied(t, second(n.Users(t.Context(), who, nil)), account.ActionGetUser)
			answer, err := n.HasPrivileges(t.Context(), who, "", account.PrivilegesRequest{Cluster: []string{"monitor"}})
			if err != nil || answer.HasAll {
				t.Errorf("has privileges: %+v, %v", answer, err)
			}
			if other, err := n.RunAs(t.Context(), who, asker); err != nil || other.DeniedRunAs() != asker {
				t.Errorf("runs as [%s], %v", other.Username, err)
			}
		})
	}
}

func TestAValidCredentialGetsLaterRoles(t *testing.T) {
	for _, c := range lapses {
		t.Run(c.name, func(t *testing.T) {
			n := tokenNode(t)
			who := c.authenticate(n)
			n.put(&fsm.PutRole{Role: fsm.Role{Name: "viewers", Descriptor: []byte(`{"cluster":["read_security"]}`)}})
			if _, err := n.Users(t.Context(), who, nil); err != nil {
				t.Error(err)
			}
		})
	}
}

// A file has no state of the cluster, but an end too.
func TestARemovedFileUserDoesNotGetLaterRoles(t *testing.T) {
	n := oneNode(t)
	n.fileUser("carol", "the password of carol's", "later")
	carol := n.expectAccepted(basic("carol", "the password of carol's"))
	n.fileUserIsGone("carol")
	n.putRole("later", `{"cluster":["all"]}`)
	expectDenied(t, second(n.Users(t.Context(), carol, nil)), account.ActionGetUser)
}

func TestRunAsCannotBeChained(t *testing.T) {
	n := tokenNode(t)
	n.put(&fsm.PutRole{Role: fsm.Role{Name: "viewers", Descriptor: []byte(`{"run_as":["*"]}`)}})
	n.put(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "apps/worker", Roles: []string{"viewers"}}})
	record := kibanaToken(n, "id 1")
	record.Account = "apps/worker"
	n.put(&fsm.CreateServiceToken{Token: record, UserManaged: true})
	n.role("runners", "manage_token")
	both := n.runningAs(owner)
	n.put(&fsm.PutRole{Role: fsm.Role{Name: "runners", Descriptor: []byte(`{"run_as":["*"],"cluster":["manage_token"]}`)}})
	n.put(&fsm.PutRole{Role: fsm.Role{Name: "viewers", Descriptor: []byte(`{"run_as":["*"],"cluster":["manage_token"]}`)}})

	for name, header := range map[string]string{
		"a service account of one's own":     bearer("apps/worker", "token1", "the first secret"),
		"an access token of who runs as one": accessOf(n.grant(both, clientCredentials())),
	} {
		who, err := n.Authenticate(t.Context(), header, asker)
		if err != nil || who.DeniedRunAs() != asker {
			t.Errorf("%s runs as [%s], %v", name, who.Username, err)
		}
	}
}

func TestARunAsTokenEndsWithTheRightToRunAs(t *testing.T) {
	for name, end := range map[string]fsm.Command{
		"who ran is deleted":           &fsm.DeleteUser{Name: "runner"},
		"who ran is disabled":          &fsm.SetUserEnabled{Name: "runner"},
		"who ran may not run any more": &fsm.DeleteRole{Name: "runners"},
	} {
		t.Run(name, func(t *testing.T) {
			n := tokenNode(t)
			access := accessOf(n.grant(n.runningAs(asker), clientCredentials()))
			n.expectAccepted(access)
			n.put(end)
			n.expectRefused(access, refusalAfter(name))
		})
	}
}

func TestATokenThatMayNotRunAsAnotherDoesNotEvenDeleteItself(t *testing.T) {
	n := oneNode(t)
	header := presented(n.create("token1"))
	who, err := n.Authenticate(t.Context(), header, "bob")
	if err != nil {
		t.Fatal(err)
	}
	expectDenied(t, second(n.DeleteServiceToken(t.Context(), who, "elastic", "fleet-server", "token1")), account.ActionDeleteServiceToken)
	n.expectAccepted(header)
}

func (n *node) fileUserIsGone(name string) {
	n.world.T.Helper()
	if _, err := files.DeleteUser(n.dir, name); err != nil {
		n.world.T.Fatal(err)
	}
	n.eventually(func() bool {
		_, ok := n.directory.FileUsers().Lookup(name)
		return !ok
	})
}
