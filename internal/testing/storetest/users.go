package storetest

import (
	"fmt"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/store/users"
)

func (n *Node) SetPassword(who auth.Identity, name, password string) {
	n.World.T.Helper()
	if err := n.ChangePassword(n.World.T.Context(), who, name, n.World.Clear(password)); err != nil {
		n.World.T.Fatal(err)
	}
}

func (n *Node) SetEnabled(name string, enabled bool) {
	n.World.T.Helper()
	if err := n.SetUserEnabled(n.World.T.Context(), Elastic, name, enabled); err != nil {
		n.World.T.Fatal(err)
	}
}

func (n *Node) HasPrivilege(who auth.Identity, r account.PrivilegesRequest) account.PrivilegesAnswer {
	n.World.T.Helper()
	a, err := n.HasPrivileges(n.World.T.Context(), who, "", r)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return a
}

// Descriptor reads a role as a request has it.
func Descriptor(t testing.TB, text string) account.Descriptor {
	t.Helper()
	d, err := account.ParseDescriptor(account.NewWork(t.Context()), []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// StoreRole puts a role from its JSON as the superuser.
func (n *Node) StoreRole(name, text string) (created bool) {
	n.World.T.Helper()
	created, err := n.PutRole(n.World.T.Context(), Elastic, name, Descriptor(n.World.T, text))
	if err != nil {
		n.World.T.Fatal(err)
	}
	return created
}

// BadUser returns the refusal of a password.
func BadUser(name string) *auth.AuthenticationError {
	return &auth.AuthenticationError{Kind: auth.BadUser, Principal: name}
}

// Clear is a new password, which is looked for at the end of the story.
func (w *World) Clear(text string) users.NewPassword {
	secret := w.Secret(text)
	return users.NewPassword{Clear: &secret}
}

// StoreUser puts a native user.
func (n *Node) StoreUser(u users.UserChange) (created bool) {
	n.World.T.Helper()
	created, err := n.PutUser(n.World.T.Context(), Elastic, u)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return created
}

// Bob is a native user to put.
func (w *World) Bob(password string, roles ...string) users.UserChange {
	return users.UserChange{Username: "bob", Password: w.Clear(password), Roles: append([]string{}, roles...), Enabled: true}
}

// Role puts a native role with cluster privileges.
func (n *Node) Role(name string, cluster ...string) {
	n.World.T.Helper()
	text := fmt.Sprintf(`{"cluster":["%s"]}`, strings.Join(cluster, `","`))
	if _, _, err := n.AsNode().Propose(n.World.T.Context(), &fsm.PutRole{Role: fsm.Role{Name: name, Descriptor: []byte(text)}}); err != nil {
		n.World.T.Fatal(err)
	}
}

// User creates a native user and returns its identity.
func (n *Node) User(name string, roles ...string) auth.Identity {
	n.World.T.Helper()
	n.Propose(&fsm.PutUser{User: fsm.User{Name: name, ID: "id of " + name, Password: fsm.Sensitive(Hashed(n.World, "secret of "+name).Text()), Roles: roles}})
	return n.ExpectAccepted(Basic(name, "secret of "+name))
}
