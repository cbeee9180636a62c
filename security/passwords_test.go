package security

import (
	"context"
	"errors"
	"runtime"
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/servicetest"
	"jeton/internal/testing/testkit"
	"jeton/model/account"
	"jeton/model/token"
)

func (n *node) changePassword(who Identity, name, password string) {
	n.world.T.Helper()
	if err := n.ChangePassword(n.world.T.Context(), who, name, n.world.clear(password)); err != nil {
		n.world.T.Fatal(err)
	}
}

func (n *node) setEnabled(name string, enabled bool) {
	n.world.T.Helper()
	if err := n.SetUserEnabled(n.world.T.Context(), elastic, name, enabled); err != nil {
		n.world.T.Fatal(err)
	}
}

// expectDenied checks that an action was refused for want of a privilege.
func expectDenied(t testing.TB, err error, action string) {
	t.Helper()
	if e, ok := errors.AsType[*PermissionError](err); !ok || e.Action != action {
		t.Errorf("%v, want a refusal of %s", err, action)
	}
}

func TestAChangedPasswordIsUsedOnEveryNode(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.user("bob", "watcher")
	there.expectAccepted(basic("bob", "secret of bob"))
	here.changePassword(elastic, "bob", "another password")
	there.expectAccepted(basic("bob", "another password"))
	there.expectRefused(basic("bob", "secret of bob"), badUser("bob"))

	here.changePassword(elastic, ReservedUser, "another for elastic")
	there.expectAccepted(basic(ReservedUser, "another for elastic"))
	there.expectRefused(basic(ReservedUser, password), badUser(ReservedUser))
}

func TestAPasswordChangedBackIsTheOldOneAgain(t *testing.T) {
	n := oneNode(t)
	bob := n.user("bob")
	n.changePassword(bob, "", "another password")
	n.expectRefused(basic("bob", "secret of bob"), badUser("bob"))
	n.changePassword(n.expectAccepted(basic("bob", "another password")), "", "secret of bob")
	n.expectAccepted(basic("bob", "secret of bob"))
	n.expectRefused(basic("bob", "another password"), badUser("bob"))
}

func TestUsersCanChangeOnlyTheirOwnPassword(t *testing.T) {
	n := oneNode(t)
	bob, _ := n.user("bob"), n.user("alice")
	n.changePassword(bob, "", "the second password")
	n.changePassword(n.expectAccepted(basic("bob", "the second password")), "bob", "the third password")
	bob = n.expectAccepted(basic("bob", "the third password"))
	n.changePassword(n.expectAccepted(basic(ReservedUser, password)), "", "another for elastic")

	n.role("runner")
	other := bob
	other.RunBy = &Authenticated{Username: "alice", Realm: realmNative}
	byToken := bob
	byToken.Type = TypeToken
	denied := n.refusedToRunAs("bob", "alice")
	fleet := fleetServer(t)
	for name, c := range map[string]struct {
		who  Identity
		name string
	}{
		"another's":                       {bob, "alice"},
		"elastic's":                       {bob, "elastic"},
		"one that nobody has":             {bob, "unknown"},
		"as somebody else":                {other, "bob"},
		"with a token":                    {byToken, "bob"},
		"of who may not run as the other": {denied, ""},
		"of a service account":            {fleet, ""},
		"of nobody":                       {Identity{}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			expectDenied(t, n.ChangePassword(t.Context(), c.who, c.name, n.world.clear("a password for others")), account.ActionChangePassword)
		})
	}
	n.expectAccepted(basic("alice", "secret of alice"))
}

// Once a password was changed, a concurrent request with the old one must not change it
// again.
func TestAnOutdatedPasswordCannotChangeThePassword(t *testing.T) {
	refused := &AuthenticationError{Kind: BadUser, Principal: "bob", Action: account.ActionChangePassword}
	another := func(n *node) fsm.Sensitive { return fsm.Sensitive(hashed(n.world, "by somebody").Text()) }
	for name, changed := range map[string]func(*node) fsm.Command{
		"changed":    func(n *node) fsm.Command { return &fsm.SetPassword{Name: "bob", Password: another(n)} },
		"recreated":  func(n *node) fsm.Command { return &fsm.PutUser{User: fsm.User{Name: "bob", Password: another(n)}} },
		"taken away": func(*node) fsm.Command { return &fsm.DeleteUser{Name: "bob"} },
	} {
		t.Run(name, func(t *testing.T) {
			n := oneNode(t)
			bob := n.user("bob")
			n.meanwhile(changed(n))
			expectError(t, n.ChangePassword(t.Context(), bob, "", n.world.clear("by bob")), refused)
			expectError(t, n.ChangePassword(t.Context(), bob, "", n.world.clear("by bob")), refused) // not on its way yet
			n.expectRefused(basic("bob", "by bob"), badUser("bob"))
		})
	}
}

func TestARepeatedChangeOfADeletedUserIsUnknown(t *testing.T) {
	for name, change := range map[string]func(*node, Identity) error{
		"password": func(n *node, _ Identity) error {
			return n.ChangePassword(t.Context(), elastic, "bob", n.world.clear("another password"))
		},
		"own password": func(n *node, bob Identity) error {
			return n.ChangePassword(t.Context(), bob, "", n.world.clear("another password"))
		},
		"enabled": func(n *node, _ Identity) error { return n.SetUserEnabled(t.Context(), elastic, "bob", false) },
	} {
		t.Run(name, func(t *testing.T) {
			n := oneNode(t)
			bob := n.user("bob")
			gone, err := fsm.Encode(fsm.Proposal{ID: "gone", Seen: 1 << 40, Command: &fsm.DeleteUser{Name: "bob"}})
			if err != nil {
				t.Fatal(err)
			}
			n.world.ForgetNext(func(entry []byte) [][]byte { return append(servicetest.AlreadyCommitted(entry), gone) })
			if err := change(n, bob); !errors.Is(err, ErrOutcomeUnknown) {
				t.Errorf("%v", err)
			}
		})
	}
}

func TestAHashForOnesOwnPasswordMustNotBeMoreExpensive(t *testing.T) {
	testkit.Long(t)
	n := oneNode(t)
	n.hashing = algorithm(t, "pbkdf2_1000")
	n.user("bob")
	for name, own := range map[string]bool{
		"pbkdf2_1000": true, "pbkdf2_10000": true, "pbkdf2_stretch_10000": true, "bcrypt10": true,
		"pbkdf2_50000": false, "pbkdf2_stretch_50000": false, "bcrypt11": false,
	} {
		h, err := algorithm(t, name).Hash(n.world.Secret("bob's password"))
		if err != nil {
			t.Fatal(err)
		}
		hash := NewPassword{Hash: new(token.SecretFrom(h.Text()))}
		if err := n.ChangePassword(t.Context(), elastic, "bob", hash); err != nil {
			t.Errorf("%s by elastic: %v", name, err)
		}
		bob := n.expectAccepted(basic("bob", "bob's password"))
		if err := n.ChangePassword(t.Context(), bob, "", hash); (err == nil) != own {
			t.Errorf("%s by bob: %v", name, err)
		}
	}
}

func TestSettingOnesOwnHashTakesAsLongAsAPassword(t *testing.T) {
	n := oneNode(t)
	n.user("bob")
	bob := n.expectAccepted(basic("bob", "secret of bob"))
	hash := NewPassword{Hash: new(token.SecretFrom(hashed(n.world, "secret of bob").Text()))}
	defer n.occupy()()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := n.ChangePassword(ctx, bob, "", hash); !errors.Is(err, ErrOverloaded) {
		t.Errorf("changed without a hash: %v", err)
	}
}

func TestAPasswordCannotBeSetForAnUnknownUser(t *testing.T) {
	here, there, _ := threeNodes(t)
	there.catchUpNow()
	here.user("bob")
	there.fileUser("carol", "the password in the file")
	there.changePassword(elastic, "bob", "another password") // this node had not heard of bob

	missing := invalidWith("user must exist in order to change password")
	expectError(t, there.ChangePassword(t.Context(), elastic, "unknown", there.world.clear("another password")), missing)
	expectError(t, there.ChangePassword(t.Context(), elastic, "", NewPassword{}), invalidWith("password is missing"))
	expectError(t, there.ChangePassword(t.Context(), elastic, "bob", there.world.clear("short")), invalidWith("passwords must be at least [6] characters long"))

	file := invalidWith("user [carol] is a(n) file/default_file user and cannot be managed via this API: use `jeton users passwd` on each node that has it")
	carol := there.expectAccepted(basic("carol", "the password in the file"))
	for _, who := range []Identity{elastic, carol} {
		expectError(t, there.ChangePassword(t.Context(), who, "carol", there.world.clear("another password")), file)
	}
	expectError(t, there.ChangePassword(t.Context(), carol, "", there.world.clear("another password")), file)
}

func TestAUserDeletedWhileThePasswordIsHashedIsNotRecreated(t *testing.T) {
	n := oneNode(t)
	n.user("bob")
	n.world.BeforeCommit = func([]byte) {
		n.world.BeforeCommit = nil
		if _, err := n.DeleteUser(t.Context(), elastic, "bob"); err != nil {
			t.Error(err)
		}
	}
	err := n.ChangePassword(t.Context(), elastic, "bob", n.world.clear("another password"))
	expectError(t, err, invalidWith("user must exist in order to change password"))
}

func TestAPasswordIsNotChangedIfHashingTimesOut(t *testing.T) {
	n := oneNode(t)
	n.user("bob")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	release := n.occupy()
	if err := n.ChangePassword(ctx, elastic, "bob", n.world.clear("another password")); !errors.Is(err, ErrOverloaded) {
		t.Errorf("%v", err)
	}
	if _, err := n.PutUser(ctx, elastic, n.world.bob("another password")); !errors.Is(err, ErrOverloaded) {
		t.Errorf("%v", err)
	}
	release()
	n.expectAccepted(basic("bob", "secret of bob"))
}

func TestADisabledUserIsRefusedAsIfThePasswordWereWrong(t *testing.T) {
	here, there, _ := threeNodes(t)
	bob := here.user("bob", "watcher")
	here.setEnabled("bob", false)
	here.expectRefused(basic("bob", "secret of bob"), badUser("bob"))
	there.expectRefused(basic("bob", "secret of bob"), badUser("bob"))
	expectDenied(t, there.Authorize(t.Context(), bob, account.ActionRemoveNode), account.ActionRemoveNode)

	// There the state still says disabled; the right password must find out.
	here.setEnabled("bob", true)
	there.expectAccepted(basic("bob", "secret of bob"))
}

func TestOnlyUsersThatExistAreEnabledOrDisabled(t *testing.T) {
	n := oneNode(t)
	n.user("bob")
	for _, name := range []string{"unknown", " bob", ""} {
		expectError(t, n.SetUserEnabled(t.Context(), elastic, name, true), invalidWith("only existing users can be enabled"))
		expectError(t, n.SetUserEnabled(t.Context(), elastic, name, false), invalidWith("only existing users can be disabled"))
	}
}

func TestUsersCannotDisableThemselves(t *testing.T) {
	n := oneNode(t)
	own := &ArgumentError{"users may not update the enabled status of their own account"}
	n.role("security", "manage_security")
	bob := n.user("bob", "security")
	for _, enabled := range []bool{true, false} {
		expectError(t, n.SetUserEnabled(t.Context(), elastic, ReservedUser, enabled), own)
		expectError(t, n.SetUserEnabled(t.Context(), bob, "bob", enabled), own)
	}
	if err := n.SetUserEnabled(t.Context(), bob, ReservedUser, false); err != nil {
		t.Errorf("another user's account: %v", err)
	}
	n.expectRefused(basic(ReservedUser, password), badUser(ReservedUser))
	// A file user with the name of a native user is another user.
	n.fileUser("bob", "the password in the file", "security")
	if err := n.SetUserEnabled(t.Context(), n.expectAccepted(basic("bob", "the password in the file")), "bob", false); err != nil {
		t.Error(err)
	}
}

// Guessing does not slow down a verified password, not even from the same source.
func TestAVerifiedPasswordStaysFastDuringGuessing(t *testing.T) {
	n := oneNode(t)
	n.user("bob")
	defer n.occupy()() // all hashes that can be under way are under way
	ctx, cancel := context.WithCancel(withSource(t.Context(), "one proxy"))
	var guesses []chan error
	for _, guess := range []string{"guess 1", "guess 2", "guess 3"} {
		done := make(chan error, 1)
		go func() {
			_, err := n.Authenticate(ctx, basic("bob", guess), "")
			done <- err
		}()
		guesses = append(guesses, done)
	}
	n.eventually(func() bool { return n.waitingForHashes() >= len(guesses) })
	for _, source := range []string{"one proxy", "another"} {
		if _, err := n.Authenticate(withSource(t.Context(), source), basic("bob", "secret of bob"), ""); err != nil {
			t.Errorf("from %s: %v", source, err)
		}
	}
	cancel()
	for _, done := range guesses {
		if err := <-done; !errors.Is(err, ErrOverloaded) {
			t.Errorf("a guess: %v", err)
		}
	}
}

// occupy takes all slots, so that no hash can be computed until they are given back.
func (n *node) occupy() (release func()) {
	var leaves []func()
	for range max(1, runtime.GOMAXPROCS(0)/2) {
		leave, err := n.verifier.EnterSlot(withSource(context.Background(), "occupant"))
		if err != nil {
			n.world.T.Fatal(err)
		}
		leaves = append(leaves, leave)
	}
	return func() {
		for _, leave := range leaves {
			leave()
		}
	}
}

func (n *node) waitingForHashes() int {
	waiting, _ := n.verifier.Load()
	return waiting
}

func (n *node) wrongSecrets() int {
	_, wrong := n.verifier.Load()
	return wrong
}

func TestAWrongPasswordIsHashedOnce(t *testing.T) {
	n := oneNode(t)
	n.user("bob")
	n.expectRefused(basic("bob", "wrong"), badUser("bob"))
	expectError(t, n.withoutHashing(basic("bob", "wrong")), badUser("bob"))
	n.expectHashNeeded(basic("bob", "wrong too"))
}

// Neither the text nor the number of hashes reveals the reason of a refusal.
func TestEveryRefusedUserCostsOneHash(t *testing.T) {
	n := oneNode(t)
	n.user("bob")
	n.user("disabled")
	n.setEnabled("disabled", false)
	n.fileUser("carol", "the password in the file")
	for _, name := range []string{"bob", "disabled", "carol", "unknown", ReservedUser, "kibana"} {
		n.expectHashNeeded(basic(name, "wrong"))
		before := n.wrongSecrets()
		n.expectRefused(basic(name, "wrong"), badUser(name))
		if hashed := n.wrongSecrets() - before; hashed != 1 {
			t.Errorf("%s: %d hashes", name, hashed)
		}
	}
}

// refusedToRunAs returns a user from node.user who has asked to run as somebody else, but may not.
func (n *node) refusedToRunAs(name, other string) Identity {
	n.world.T.Helper()
	who, err := n.Authenticate(n.world.T.Context(), basic(name, "secret of "+name), other)
	if err != nil || who.Username != name {
		n.world.T.Fatalf("%s runs as %s: %v", name, who.Username, err)
	}
	return who
}
