package auth_test

import (
	"testing"

	"jeton/auth"
	"jeton/auth/files"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
)

// Credential and roles must come from one state: a revoked credential must not get roles
// that were added later.

// lapses are credentials of users without privileges, each with a way to revoke it.
var lapses = []struct {
	name         string
	authenticate func(*storetest.Node) auth.Identity
	end          fsm.Command
}{
	{
		"a password that is changed",
		func(n *storetest.Node) auth.Identity { return n.Native(storetest.Owner) },
		&fsm.SetPassword{Name: storetest.Owner, Password: "another"},
	},
	{
		"an access token that is invalidated",
		func(n *storetest.Node) auth.Identity {
			return n.ExpectAccepted(storetest.AccessOf(n.Grant(n.Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner))))
		},
		&fsm.InvalidateOAuthTokens{Username: storetest.Owner, By: "somebody"},
	},
	{
		"a service token that is deleted",
		func(n *storetest.Node) auth.Identity {
			n.PutCommand(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "apps/worker", Roles: []string{"viewers"}}})
			record := storetest.KibanaToken(n, "id 1")
			record.Account = "apps/worker"
			n.PutCommand(&fsm.CreateServiceToken{Token: record, UserManaged: true})
			return n.ExpectAccepted(storetest.Bearer("apps/worker", "token1", "the first secret"))
		},
		&fsm.DeleteServiceToken{Account: "apps/worker", Name: "token1"},
	},
	{
		"the right of who runs as the user",
		func(n *storetest.Node) auth.Identity { return n.RunningAs(storetest.Owner) },
		&fsm.PutRole{Role: fsm.Role{Name: "runners", Descriptor: []byte(`{}`)}},
	},
}

func TestARevokedCredentialDoesNotGetLaterRoles(t *testing.T) {
	all := []byte(`{"cluster":["all"],"run_as":["*"]}`)
	for _, c := range lapses {
		t.Run(c.name, func(t *testing.T) {
			n := storetest.TokenNode(t)
			who := c.authenticate(n)
			n.PutCommand(c.end)
			n.PutCommand(&fsm.PutRole{Role: fsm.Role{Name: "viewers", Descriptor: all}})

			storetest.ExpectDenied(t, storetest.Second(n.Users(t.Context(), who, nil)), account.ActionGetUser)
			answer, err := n.HasPrivileges(t.Context(), who, "", account.PrivilegesRequest{Cluster: []string{"monitor"}})
			if err != nil || answer.HasAll {
				t.Errorf("has privileges: %+v, %v", answer, err)
			}
			if other, err := n.RunAs(t.Context(), who, storetest.Asker); err != nil || other.DeniedRunAs() != storetest.Asker {
				t.Errorf("runs as [%s], %v", other.Username, err)
			}
		})
	}
}

func TestAValidCredentialGetsLaterRoles(t *testing.T) {
	for _, c := range lapses {
		t.Run(c.name, func(t *testing.T) {
			n := storetest.TokenNode(t)
			who := c.authenticate(n)
			n.PutCommand(&fsm.PutRole{Role: fsm.Role{Name: "viewers", Descriptor: []byte(`{"cluster":["read_security"]}`)}})
			if _, err := n.Users(t.Context(), who, nil); err != nil {
				t.Error(err)
			}
		})
	}
}

// A file has no state of the cluster, but an end too.
func TestARemovedFileUserDoesNotGetLaterRoles(t *testing.T) {
	n := storetest.OneNode(t)
	n.FileUser("carol", "the password of carol's", "later")
	carol := n.ExpectAccepted(storetest.Basic("carol", "the password of carol's"))
	fileUserIsGone(n, "carol")
	n.StoreRole("later", `{"cluster":["all"]}`)
	storetest.ExpectDenied(t, storetest.Second(n.Users(t.Context(), carol, nil)), account.ActionGetUser)
}

func TestRunAsCannotBeChained(t *testing.T) {
	n := storetest.TokenNode(t)
	n.PutCommand(&fsm.PutRole{Role: fsm.Role{Name: "viewers", Descriptor: []byte(`{"run_as":["*"]}`)}})
	n.PutCommand(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "apps/worker", Roles: []string{"viewers"}}})
	record := storetest.KibanaToken(n, "id 1")
	record.Account = "apps/worker"
	n.PutCommand(&fsm.CreateServiceToken{Token: record, UserManaged: true})
	n.Role("runners", "manage_token")
	both := n.RunningAs(storetest.Owner)
	n.PutCommand(&fsm.PutRole{Role: fsm.Role{Name: "runners", Descriptor: []byte(`{"run_as":["*"],"cluster":["manage_token"]}`)}})
	n.PutCommand(&fsm.PutRole{Role: fsm.Role{Name: "viewers", Descriptor: []byte(`{"run_as":["*"],"cluster":["manage_token"]}`)}})

	for name, header := range map[string]string{
		"a service account of one's own":     storetest.Bearer("apps/worker", "token1", "the first secret"),
		"an access token of who runs as one": storetest.AccessOf(n.Grant(both, storetest.ClientCredentials())),
	} {
		who, err := n.Authenticate(t.Context(), header, storetest.Asker)
		if err != nil || who.DeniedRunAs() != storetest.Asker {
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
			n := storetest.TokenNode(t)
			access := storetest.AccessOf(n.Grant(n.RunningAs(storetest.Asker), storetest.ClientCredentials()))
			n.ExpectAccepted(access)
			n.PutCommand(end)
			n.ExpectRefused(access, storetest.RefusalAfter(name))
		})
	}
}

func TestATokenThatMayNotRunAsAnotherDoesNotEvenDeleteItself(t *testing.T) {
	n := storetest.OneNode(t)
	header := storetest.Presented(n.CreateToken("token1"))
	who, err := n.Authenticate(t.Context(), header, "bob")
	if err != nil {
		t.Fatal(err)
	}
	storetest.ExpectDenied(t, storetest.Second(n.DeleteServiceToken(t.Context(), who, "elastic", "fleet-server", "token1")), account.ActionDeleteServiceToken)
	n.ExpectAccepted(header)
}

func fileUserIsGone(n *storetest.Node, name string) {
	n.World.T.Helper()
	if _, err := files.DeleteUser(n.Dir, name); err != nil {
		n.World.T.Fatal(err)
	}
	n.Eventually(func() bool {
		_, ok := n.Directory.FileUsers().Lookup(name)
		return !ok
	})
}
