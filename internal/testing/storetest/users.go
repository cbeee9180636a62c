package storetest

import (
	"context"
	"errors"
	"runtime"
	"testing"

	"jeton/auth"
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

// ExpectDenied checks that an action was refused for want of a privilege.
func ExpectDenied(t testing.TB, err error, action string) {
	t.Helper()
	if e, ok := errors.AsType[*auth.PermissionError](err); !ok || e.Action != action {
		t.Errorf("%v, want a refusal of %s", err, action)
	}
}

// Occupy takes all slots, so that no hash can be computed until they are given back.
func (n *Node) Occupy() (release func()) {
	var leaves []func()
	for range max(1, runtime.GOMAXPROCS(0)/2) {
		leave, err := n.Verifier.EnterSlot(WithSource(context.Background(), "occupant"))
		if err != nil {
			n.World.T.Fatal(err)
		}
		leaves = append(leaves, leave)
	}
	return func() {
		for _, leave := range leaves {
			leave()
		}
	}
}

func (n *Node) WaitingForHashes() int {
	waiting, _ := n.Verifier.Load()
	return waiting
}

func (n *Node) WrongSecrets() int {
	_, wrong := n.Verifier.Load()
	return wrong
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

func (n *Node) StoreRole(name, text string) (created bool) {
	n.World.T.Helper()
	created, err := n.PutRole(n.World.T.Context(), Elastic, name, Descriptor(n.World.T, text))
	if err != nil {
		n.World.T.Fatal(err)
	}
	return created
}

func BadUser(name string) *auth.AuthenticationError {
	return &auth.AuthenticationError{Kind: auth.BadUser, Principal: name}
}

// WithoutHashing authenticates while no hash can be computed: if one is needed, the
// result is ErrOverloaded.
func (n *Node) WithoutHashing(authorization string) error {
	defer n.Occupy()()
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := n.Authenticate(ctx, authorization, "")
	return err
}

func (n *Node) ExpectHashNeeded(authorization string) {
	n.World.T.Helper()
	if err := n.WithoutHashing(authorization); !errors.Is(err, auth.ErrOverloaded) {
		n.World.T.Errorf("decided without a hash: %v", err)
	}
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

func InvalidWith(reasons ...string) *auth.ValidationError {
	return &auth.ValidationError{Reasons: reasons}
}
