package users_test

import (
	"context"
	"errors"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
	"jeton/model/account"
	"jeton/model/token"
	"jeton/store/users"
)

func TestAChangedPasswordIsUsedOnEveryNode(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.User("bob", "watcher")
	there.ExpectAccepted(storetest.Basic("bob", "secret of bob"))
	here.SetPassword(storetest.Elastic, "bob", "another password")
	there.ExpectAccepted(storetest.Basic("bob", "another password"))
	there.ExpectRefused(storetest.Basic("bob", "secret of bob"), storetest.BadUser("bob"))

	here.SetPassword(storetest.Elastic, auth.ReservedUser, "another for elastic")
	there.ExpectAccepted(storetest.Basic(auth.ReservedUser, "another for elastic"))
	there.ExpectRefused(storetest.Basic(auth.ReservedUser, storetest.Password), storetest.BadUser(auth.ReservedUser))
}

func TestAPasswordChangedBackIsTheOldOneAgain(t *testing.T) {
	n := storetest.OneNode(t)
	bob := n.User("bob")
	n.SetPassword(bob, "", "another password")
	n.ExpectRefused(storetest.Basic("bob", "secret of bob"), storetest.BadUser("bob"))
	n.SetPassword(n.ExpectAccepted(storetest.Basic("bob", "another password")), "", "secret of bob")
	n.ExpectAccepted(storetest.Basic("bob", "secret of bob"))
	n.ExpectRefused(storetest.Basic("bob", "another password"), storetest.BadUser("bob"))
}

func TestUsersCanChangeOnlyTheirOwnPassword(t *testing.T) {
	n := storetest.OneNode(t)
	bob, _ := n.User("bob"), n.User("alice")
	n.SetPassword(bob, "", "the second password")
	n.SetPassword(n.ExpectAccepted(storetest.Basic("bob", "the second password")), "bob", "the third password")
	bob = n.ExpectAccepted(storetest.Basic("bob", "the third password"))
	n.SetPassword(n.ExpectAccepted(storetest.Basic(auth.ReservedUser, storetest.Password)), "", "another for elastic")

	n.Role("runner")
	other := bob
	other.RunBy = &auth.Authenticated{Username: "alice", Realm: auth.RealmNative}
	byToken := bob
	byToken.Type = auth.TypeToken
	denied := refusedToRunAs(n, storetest.Basic("bob", "the third password"), "alice")
	fleet := storetest.FleetServer(t)
	for name, c := range map[string]struct {
		who  auth.Identity
		name string
	}{
		"another's":                       {bob, "alice"},
		"elastic's":                       {bob, "elastic"},
		"one that nobody has":             {bob, "unknown"},
		"as somebody else":                {other, "bob"},
		"with a token":                    {byToken, "bob"},
		"of who may not run as the other": {denied, ""},
		"of a service account":            {fleet, ""},
		"of nobody":                       {auth.Identity{}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			storetest.ExpectDenied(t, n.ChangePassword(t.Context(), c.who, c.name, n.World.Clear("a password for others")), account.ActionChangePassword)
		})
	}
	n.ExpectAccepted(storetest.Basic("alice", "secret of alice"))
}

// Once a password was changed, a concurrent request with the old one must not change it
// again.
func TestAnOutdatedPasswordCannotChangeThePassword(t *testing.T) {
	refused := &auth.AuthenticationError{Kind: auth.BadUser, Principal: "bob", Action: account.ActionChangePassword}
	another := func(n *storetest.Node) fsm.Sensitive {
		return fsm.Sensitive(storetest.Hashed(n.World, "by somebody").Text())
	}
	for name, changed := range map[string]func(*storetest.Node) fsm.Command{
		"changed": func(n *storetest.Node) fsm.Command { return &fsm.SetPassword{Name: "bob", Password: another(n)} },
		"recreated": func(n *storetest.Node) fsm.Command {
			return &fsm.PutUser{User: fsm.User{Name: "bob", Password: another(n)}}
		},
		"taken away": func(*storetest.Node) fsm.Command { return &fsm.DeleteUser{Name: "bob"} },
	} {
		t.Run(name, func(t *testing.T) {
			n := storetest.OneNode(t)
			bob := n.User("bob")
			n.Meanwhile(changed(n))
			storetest.ExpectError(t, n.ChangePassword(t.Context(), bob, "", n.World.Clear("by bob")), refused)
			storetest.ExpectError(t, n.ChangePassword(t.Context(), bob, "", n.World.Clear("by bob")), refused) // not on its way yet
			n.ExpectRefused(storetest.Basic("bob", "by bob"), storetest.BadUser("bob"))
		})
	}
}

func TestARepeatedChangeOfADeletedUserIsUnknown(t *testing.T) {
	for name, change := range map[string]func(*storetest.Node, auth.Identity) error{
		"password": func(n *storetest.Node, _ auth.Identity) error {
			return n.ChangePassword(t.Context(), storetest.Elastic, "bob", n.World.Clear("another password"))
		},
		"own password": func(n *storetest.Node, bob auth.Identity) error {
			return n.ChangePassword(t.Context(), bob, "", n.World.Clear("another password"))
		},
		"enabled": func(n *storetest.Node, _ auth.Identity) error {
			return n.SetUserEnabled(t.Context(), storetest.Elastic, "bob", false)
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := storetest.OneNode(t)
			bob := n.User("bob")
			gone, err := fsm.Encode(fsm.Proposal{ID: "gone", Seen: 1 << 40, Command: &fsm.DeleteUser{Name: "bob"}})
			if err != nil {
				t.Fatal(err)
			}
			n.World.ForgetNext(func(entry []byte) [][]byte { return append(clustertest.AlreadyCommitted(entry), gone) })
			if err := change(n, bob); !errors.Is(err, auth.ErrOutcomeUnknown) {
				t.Errorf("%v", err)
			}
		})
	}
}

func TestAHashForOnesOwnPasswordMustNotBeMoreExpensive(t *testing.T) {
	testkit.Long(t)
	n := storetest.OneNode(t)
	n.Hashing = storetest.Algorithm(t, "pbkdf2_1000")
	n.User("bob")
	for name, own := range map[string]bool{
		"pbkdf2_1000": true, "pbkdf2_10000": true, "pbkdf2_stretch_10000": true, "bcrypt10": true,
		"pbkdf2_50000": false, "pbkdf2_stretch_50000": false, "bcrypt11": false,
	} {
		h, err := storetest.Algorithm(t, name).Hash(n.World.Secret("bob's password"))
		if err != nil {
			t.Fatal(err)
		}
		hash := users.NewPassword{Hash: new(token.SecretFrom(h.Text()))}
		if err := n.ChangePassword(t.Context(), storetest.Elastic, "bob", hash); err != nil {
			t.Errorf("%s by elastic: %v", name, err)
		}
		bob := n.ExpectAccepted(storetest.Basic("bob", "bob's password"))
		if err := n.ChangePassword(t.Context(), bob, "", hash); (err == nil) != own {
			t.Errorf("%s by bob: %v", name, err)
		}
	}
}

func TestSettingOnesOwnHashTakesAsLongAsAPassword(t *testing.T) {
	n := storetest.OneNode(t)
	n.User("bob")
	bob := n.ExpectAccepted(storetest.Basic("bob", "secret of bob"))
	hash := users.NewPassword{Hash: new(token.SecretFrom(storetest.Hashed(n.World, "secret of bob").Text()))}
	defer n.Occupy()()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := n.ChangePassword(ctx, bob, "", hash); !errors.Is(err, auth.ErrOverloaded) {
		t.Errorf("changed without a hash: %v", err)
	}
}

func TestAPasswordCannotBeSetForAnUnknownUser(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	there.CatchUpNow()
	here.User("bob")
	there.FileUser("carol", "the password in the file")
	there.SetPassword(storetest.Elastic, "bob", "another password") // this node had not heard of bob

	missing := storetest.InvalidWith("user must exist in order to change password")
	storetest.ExpectError(t, there.ChangePassword(t.Context(), storetest.Elastic, "unknown", there.World.Clear("another password")), missing)
	storetest.ExpectError(t, there.ChangePassword(t.Context(), storetest.Elastic, "", users.NewPassword{}), storetest.InvalidWith("password is missing"))
	storetest.ExpectError(t, there.ChangePassword(t.Context(), storetest.Elastic, "bob", there.World.Clear("short")), storetest.InvalidWith("passwords must be at least [6] characters long"))

	file := storetest.InvalidWith("user [carol] is a(n) file/default_file user and cannot be managed via this API: use `jeton users passwd` on each node that has it")
	carol := there.ExpectAccepted(storetest.Basic("carol", "the password in the file"))
	for _, who := range []auth.Identity{storetest.Elastic, carol} {
		storetest.ExpectError(t, there.ChangePassword(t.Context(), who, "carol", there.World.Clear("another password")), file)
	}
	storetest.ExpectError(t, there.ChangePassword(t.Context(), carol, "", there.World.Clear("another password")), file)
}

func TestAUserDeletedWhileThePasswordIsHashedIsNotRecreated(t *testing.T) {
	n := storetest.OneNode(t)
	n.User("bob")
	n.World.BeforeCommit = func([]byte) {
		n.World.BeforeCommit = nil
		if _, err := n.DeleteUser(t.Context(), storetest.Elastic, "bob"); err != nil {
			t.Error(err)
		}
	}
	err := n.ChangePassword(t.Context(), storetest.Elastic, "bob", n.World.Clear("another password"))
	storetest.ExpectError(t, err, storetest.InvalidWith("user must exist in order to change password"))
}

func TestAPasswordIsNotChangedIfHashingTimesOut(t *testing.T) {
	n := storetest.OneNode(t)
	n.User("bob")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	release := n.Occupy()
	if err := n.ChangePassword(ctx, storetest.Elastic, "bob", n.World.Clear("another password")); !errors.Is(err, auth.ErrOverloaded) {
		t.Errorf("%v", err)
	}
	if _, err := n.PutUser(ctx, storetest.Elastic, n.World.Bob("another password")); !errors.Is(err, auth.ErrOverloaded) {
		t.Errorf("%v", err)
	}
	release()
	n.ExpectAccepted(storetest.Basic("bob", "secret of bob"))
}

func TestADisabledUserIsRefusedAsIfThePasswordWereWrong(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	bob := here.User("bob", "watcher")
	here.SetEnabled("bob", false)
	here.ExpectRefused(storetest.Basic("bob", "secret of bob"), storetest.BadUser("bob"))
	there.ExpectRefused(storetest.Basic("bob", "secret of bob"), storetest.BadUser("bob"))
	storetest.ExpectDenied(t, there.Authorize(t.Context(), bob, account.ActionRemoveNode), account.ActionRemoveNode)

	// There the state still says disabled; the right password must find out.
	here.SetEnabled("bob", true)
	there.ExpectAccepted(storetest.Basic("bob", "secret of bob"))
}

func TestOnlyUsersThatExistAreEnabledOrDisabled(t *testing.T) {
	n := storetest.OneNode(t)
	n.User("bob")
	for _, name := range []string{"unknown", " bob", ""} {
		storetest.ExpectError(t, n.SetUserEnabled(t.Context(), storetest.Elastic, name, true), storetest.InvalidWith("only existing users can be enabled"))
		storetest.ExpectError(t, n.SetUserEnabled(t.Context(), storetest.Elastic, name, false), storetest.InvalidWith("only existing users can be disabled"))
	}
}

func TestUsersCannotDisableThemselves(t *testing.T) {
	n := storetest.OneNode(t)
	own := &auth.ArgumentError{Reason: "users may not update the enabled status of their own account"}
	n.Role("security", "manage_security")
	bob := n.User("bob", "security")
	for _, enabled := range []bool{true, false} {
		storetest.ExpectError(t, n.SetUserEnabled(t.Context(), storetest.Elastic, auth.ReservedUser, enabled), own)
		storetest.ExpectError(t, n.SetUserEnabled(t.Context(), bob, "bob", enabled), own)
	}
	if err := n.SetUserEnabled(t.Context(), bob, auth.ReservedUser, false); err != nil {
		t.Errorf("another user's account: %v", err)
	}
	n.ExpectRefused(storetest.Basic(auth.ReservedUser, storetest.Password), storetest.BadUser(auth.ReservedUser))
	// A file user with the name of a native user is another user.
	n.FileUser("bob", "the password in the file", "security")
	if err := n.SetUserEnabled(t.Context(), n.ExpectAccepted(storetest.Basic("bob", "the password in the file")), "bob", false); err != nil {
		t.Error(err)
	}
}

// Guessing does not slow down a verified password, not even from the same source.
func TestAVerifiedPasswordStaysFastDuringGuessing(t *testing.T) {
	n := storetest.OneNode(t)
	n.User("bob")
	defer n.Occupy()() // all hashes that can be under way are under way
	ctx, cancel := context.WithCancel(storetest.WithSource(t.Context(), "one proxy"))
	var guesses []chan error
	for _, guess := range []string{"guess 1", "guess 2", "guess 3"} {
		done := make(chan error, 1)
		go func() {
			_, err := n.Authenticate(ctx, storetest.Basic("bob", guess), "")
			done <- err
		}()
		guesses = append(guesses, done)
	}
	n.Eventually(func() bool { return n.WaitingForHashes() >= len(guesses) })
	for _, source := range []string{"one proxy", "another"} {
		if _, err := n.Authenticate(storetest.WithSource(t.Context(), source), storetest.Basic("bob", "secret of bob"), ""); err != nil {
			t.Errorf("from %s: %v", source, err)
		}
	}
	cancel()
	for _, done := range guesses {
		if err := <-done; !errors.Is(err, auth.ErrOverloaded) {
			t.Errorf("a guess: %v", err)
		}
	}
}

func TestAWrongPasswordIsHashedOnce(t *testing.T) {
	n := storetest.OneNode(t)
	n.User("bob")
	n.ExpectRefused(storetest.Basic("bob", "wrong"), storetest.BadUser("bob"))
	storetest.ExpectError(t, n.WithoutHashing(storetest.Basic("bob", "wrong")), storetest.BadUser("bob"))
	n.ExpectHashNeeded(storetest.Basic("bob", "wrong too"))
}

// Neither the text nor the number of hashes reveals the reason of a refusal.
func TestEveryRefusedUserCostsOneHash(t *testing.T) {
	n := storetest.OneNode(t)
	n.User("bob")
	n.User("disabled")
	n.SetEnabled("disabled", false)
	n.FileUser("carol", "the password in the file")
	for _, name := range []string{"bob", "disabled", "carol", "unknown", auth.ReservedUser, "kibana"} {
		n.ExpectHashNeeded(storetest.Basic(name, "wrong"))
		before := n.WrongSecrets()
		n.ExpectRefused(storetest.Basic(name, "wrong"), storetest.BadUser(name))
		if hashed := n.WrongSecrets() - before; hashed != 1 {
			t.Errorf("%s: %d hashes", name, hashed)
		}
	}
}

// refusedToRunAs returns a caller who has asked to run as somebody else, but may not.
func refusedToRunAs(n *storetest.Node, authorization, other string) auth.Identity {
	n.World.T.Helper()
	who, err := n.Authenticate(n.World.T.Context(), authorization, other)
	if err != nil || who.RunBy != nil {
		n.World.T.Fatalf("the caller runs as %s: %v", who.Username, err)
	}
	return who
}
