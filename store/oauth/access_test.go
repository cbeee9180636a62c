package oauth_test

import (
	"reflect"
	"testing"
	"time"

	"jeton/auth"
	"jeton/auth/files"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/token"
	"jeton/store/oauth"
	"jeton/store/tokens"
)

func TestOtherTextsAreRefusedAsAccessTokens(t *testing.T) {
	n := storetest.TokenNode(t)
	i := n.Grant(n.Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner))
	n.Log.ExpectTrips(1, 0)
	for _, c := range []struct {
		name, value string
		rounds      int
	}{
		{"garbage", "garbage", 0},
		{"a refresh token", i.RefreshToken, 0},
		{"a token that nobody made", token.NewPair(n.World.Now).Access.Reveal(), 1},
		{"a token with another secret", storetest.WithAnotherSecret(t, i.AccessToken), 1},
	} {
		n.ExpectRefused("Bearer "+c.value, &auth.AuthenticationError{Kind: auth.BadBearer})
		n.Log.ExpectTrips(0, c.rounds)
	}
}

func TestAnUnknownAccessTokenCannotBeDecidedWithoutALeader(t *testing.T) {
	nodes := storetest.TokenNodes(t, 2)
	access := storetest.AccessOf(nodes[0].Grant(nodes[0].Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner)))
	nodes[1].Log.Failure = auth.ErrNoLeader
	nodes[1].ExpectUndecided(access, auth.ErrNoLeader)
	nodes[0].Log.Failure = auth.ErrNoLeader
	nodes[0].ExpectAccepted(access)
}

func TestAnAccessTokenExpiresAtItsTimeWhetherPurgedOrNot(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	i := n.Grant(client, storetest.ClientCredentials())
	n.World.Later(storetest.AccessLife - time.Millisecond)
	n.ExpectAccepted(storetest.AccessOf(i))
	n.World.Later(time.Millisecond)
	n.Log.ExpectTrips(1, 0)
	n.ExpectRefused(storetest.AccessOf(i), storetest.Expired)
	n.Log.ExpectTrips(0, 0) // nothing can make it good again

	purge(n, i.AccessToken)
	n.ExpectRefused(storetest.AccessOf(i), storetest.Expired)
}

// purge drops the record of an expired token.
func purge(n *storetest.Node, text string) {
	n.World.T.Helper()
	id := idOf(n.World.T, text)
	n.Propose(&fsm.PurgeExpired{Now: n.World.Now.UnixMilli(), OAuthTokens: []string{id}})
	if _, there := n.State.Current().OAuthToken(id); there {
		n.World.T.Fatal("it has not been purged")
	}
}

func idOf(t testing.TB, text string) string {
	t.Helper()
	parsed, ok := token.ParseOAuth(token.SecretFrom(text))
	if !ok {
		t.Fatal("no OAuth token")
	}
	return parsed.ID
}

func TestAnInvalidatedTokenIsRefusedAtOnce(t *testing.T) {
	n := storetest.TokenNode(t)
	i := n.Grant(n.Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner))
	expectInvalidated(n, thatAccess(i.AccessToken), oauth.Invalidated{Now: 1})
	n.Log.ExpectTrips(2, 1)
	n.ExpectRefused(storetest.AccessOf(i), storetest.Expired)
	n.Log.ExpectTrips(0, 0)
}

// A token is valid as long as its owner exists and could still authenticate with the
// secret with which it was created.
func TestATokenEndsWithItsOwnerAndItsSecret(t *testing.T) {
	native := func(n *storetest.Node) auth.Identity { return n.Native(storetest.Asker) }
	indexToken := func(n *storetest.Node) auth.Identity {
		n.Propose(&fsm.CreateServiceToken{Token: storetest.KibanaToken(n, "id 1")})
		return n.ExpectAccepted(storetest.Bearer("elastic/kibana", "token1", "the first secret"))
	}
	fileToken := func(n *storetest.Node) auth.Identity {
		n.WriteTokenFile(storetest.FileLine(n.World, "token1", "the secret of the file"))
		n.Eventually(func() bool { return n.TokenFile.Current().Names(storetest.Fleet) != nil })
		return n.ExpectAccepted(storetest.Bearer(storetest.Fleet, "token1", "the secret of the file"))
	}
	fileUser := func(n *storetest.Node) auth.Identity {
		n.FileUser("filer", "secret of filer", "tokens")
		return n.ExpectAccepted(storetest.Basic("filer", "secret of filer"))
	}
	rotate := func(n *storetest.Node, hash fsm.Sensitive, grace time.Duration) {
		n.Propose(&fsm.RotateServiceToken{
			Account: "elastic/kibana", Name: "token1", ID: "id 1", Hash: hash, PreviousUntil: n.World.Now.Add(grace).UnixMilli(),
		})
	}
	ownAccount := func(n *storetest.Node) auth.Identity {
		n.PutCommand(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "apps/worker", Roles: []string{"tokens"}}})
		record := storetest.KibanaToken(n, "id 1")
		record.Account = "apps/worker"
		n.Propose(&fsm.CreateServiceToken{Token: record, UserManaged: true})
		return n.ExpectAccepted(storetest.Bearer("apps/worker", "token1", "the first secret"))
	}
	for _, c := range []struct {
		name   string
		owner  func(*storetest.Node) auth.Identity
		change func(*storetest.Node)
		good   bool
	}{
		{"a user is deleted", native, func(n *storetest.Node) { n.Propose(&fsm.DeleteUser{Name: storetest.Asker}) }, false},
		{"a user is disabled", native, func(n *storetest.Node) { n.Propose(&fsm.SetUserEnabled{Name: storetest.Asker}) }, false},
		{"a user is disabled and enabled", native, func(n *storetest.Node) {
			n.Propose(&fsm.SetUserEnabled{Name: storetest.Asker})
			n.Propose(&fsm.SetUserEnabled{Name: storetest.Asker, Enabled: true})
		}, true},
		{"a user is recreated", native, func(n *storetest.Node) {
			n.Propose(&fsm.DeleteUser{Name: storetest.Asker})
			n.PutCommand(&fsm.PutUser{User: fsm.User{Name: storetest.Asker, ID: "another", Password: "a hash", Roles: []string{"tokens"}}})
		}, false},
		{"a user is changed", native, func(n *storetest.Node) {
			n.PutCommand(&fsm.PutUser{User: fsm.User{Name: storetest.Asker, ID: "another", Roles: []string{"viewers"}}})
		}, true},
		{"a user's password is changed", native, func(n *storetest.Node) {
			n.Propose(&fsm.SetPassword{Name: storetest.Asker, Password: fsm.Sensitive(storetest.Hashed(n.World, "a new password").Text())})
		}, false},
		{"a user's password is put", native, func(n *storetest.Node) {
			n.PutCommand(&fsm.PutUser{User: fsm.User{Name: storetest.Asker, Password: "a hash", Roles: []string{"tokens"}}})
		}, false},

		{"a service token is deleted", indexToken, func(n *storetest.Node) {
			n.Propose(&fsm.DeleteServiceToken{Account: "elastic/kibana", Name: "token1"})
		}, false},
		{"a service token is recreated", indexToken, func(n *storetest.Node) {
			n.Propose(&fsm.DeleteServiceToken{Account: "elastic/kibana", Name: "token1"})
			n.Propose(&fsm.CreateServiceToken{Token: storetest.KibanaToken(n, "id 2")})
		}, false},
		{"a service token is rotated", indexToken, func(n *storetest.Node) {
			n.Propose(&fsm.RotateServiceToken{Account: "elastic/kibana", Name: "token1", ID: "id 1", Hash: "another"})
		}, false},
		{"a service token is rotated with a grace period", indexToken, func(n *storetest.Node) {
			rotate(n, "another", time.Minute)
			n.World.Later(time.Minute - time.Millisecond)
		}, true},
		{"the grace period is over", indexToken, func(n *storetest.Node) {
			rotate(n, "another", time.Minute)
			n.World.Later(time.Minute)
		}, false},
		{"a service token is rotated twice", indexToken, func(n *storetest.Node) {
			rotate(n, "another", time.Minute)
			rotate(n, "a third", time.Minute)
		}, false},
		{"a service token expires", indexToken, func(n *storetest.Node) { n.World.Later(15 * time.Minute) }, false},
		{"a service token has not expired", indexToken, func(n *storetest.Node) { n.World.Later(14 * time.Minute) }, true},

		{"a file token is removed", fileToken, func(n *storetest.Node) {
			n.WriteTokenFile()
			n.Eventually(func() bool { return n.TokenFile.Current().Names(storetest.Fleet) == nil })
		}, false},
		{"a file token gets another secret", fileToken, func(n *storetest.Node) {
			before, _ := n.TokenFile.Current().Lookup(storetest.Fleet, "token1")
			n.WriteTokenFile(storetest.FileLine(n.World, "token1", "another secret of the file"))
			n.Eventually(func() bool {
				now, _ := n.TokenFile.Current().Lookup(storetest.Fleet, "token1")
				return now.Text() != before.Text()
			})
		}, false},
		{"nothing happens to a file token", fileToken, func(*storetest.Node) {}, true},
		{"a file user is removed", fileUser, func(n *storetest.Node) {
			if _, err := files.DeleteUser(n.Dir, "filer"); err != nil {
				n.World.T.Fatal(err)
			}
			n.Eventually(func() bool { _, there := n.Directory.FileUsers().Lookup("filer"); return !there })
		}, false},
		{"nothing happens to a file user", fileUser, func(*storetest.Node) {}, true},

		{"an own account is deleted", ownAccount, func(n *storetest.Node) {
			n.Propose(&fsm.DeleteServiceAccount{Name: "apps/worker", Force: true})
		}, false},
		{"an own account is disabled", ownAccount, func(n *storetest.Node) {
			n.PutCommand(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "apps/worker", Disabled: true}})
		}, false},
		{"nothing happens to an own account", ownAccount, func(*storetest.Node) {}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := storetest.TokenNode(t)
			access := issueTo(n, c.owner(n))
			n.ExpectAccepted(access)
			c.change(n)
			if c.good {
				n.ExpectAccepted(access)
			} else {
				n.ExpectRefused(access, storetest.RefusalAfter(c.name))
			}
		})
	}
}

func TestATokensOwnerHasTheirCurrentRoles(t *testing.T) {
	nodes := storetest.TokenNodes(t, 2)
	n, other := nodes[0], nodes[1]
	access := storetest.AccessOf(n.Grant(n.Native(storetest.Asker), storetest.ClientCredentials()))
	who := other.ExpectAccepted(access)

	n.PutCommand(&fsm.PutUser{User: fsm.User{Name: storetest.Asker, ID: "another", Roles: []string{"superuser"}}})
	if got := n.ExpectAccepted(access); !reflect.DeepEqual(got.Roles, []string{"superuser"}) {
		t.Errorf("roles %v", got.Roles)
	}
	// The other node has not heard of it, and looks before it refuses.
	if err := other.Authorize(t.Context(), who, "cluster:admin/xpack/security/user/put"); err != nil {
		t.Error(err)
	}
	n.PutCommand(&fsm.PutUser{User: fsm.User{Name: storetest.Asker, ID: "another", Roles: []string{"viewers"}}})
	expectNoMore(n, access)
}

func expectNoMore(n *storetest.Node, access string) {
	n.World.T.Helper()
	if who := n.ExpectAccepted(access); who.May("cluster:admin/xpack/security/token/create") {
		n.World.T.Error("it still may")
	}
}

// Each node has its own file. A token of a file user is valid on nodes whose file has the
// same line, with the user's roles there.
func TestAFileUsersTokenIsValidWhereTheFileHasTheUser(t *testing.T) {
	nodes := storetest.TokenNodes(t, 3)
	nodes[0].FileUser("filer", "secret of filer", "tokens")
	here, _ := nodes[0].Directory.FileUsers().Lookup("filer")
	if _, err := files.AddUser(nodes[1].Dir, "filer", here.Hash, []string{"viewers"}); err != nil {
		t.Fatal(err)
	}
	nodes[1].Eventually(func() bool { u, _ := nodes[1].Directory.FileUsers().Lookup("filer"); return len(u.Roles) == 1 })
	nodes[2].FileUser("filer", "secret of filer", "tokens") // of another salt

	i := nodes[0].Grant(nodes[0].Native(storetest.Asker), storetest.PasswordGrant("filer"))
	for at, role := range []string{"tokens", "viewers"} {
		who := nodes[at].ExpectAccepted(storetest.AccessOf(i))
		if who.Username != "filer" || who.Realm != auth.RealmFile || !reflect.DeepEqual(who.Roles, []string{role}) {
			t.Errorf("%+v", who)
		}
	}
	nodes[2].ExpectRefused(storetest.AccessOf(i), storetest.ParentInvalid)
	expectNoGrant(nodes[2], nodes[2].Native(storetest.Asker), storetest.RefreshGrant(i.RefreshToken), refused("could not refresh the requested token"))
	next := nodes[1].Grant(nodes[1].Native(storetest.Asker), storetest.RefreshGrant(i.RefreshToken))
	nodes[0].ExpectAccepted(storetest.AccessOf(next))
	expectInvalidated(nodes[2], oauth.Invalidation{Username: "filer", Realm: "default_file"}, oauth.Invalidated{Now: 3})
}

func TestTheReservedUserHasTokensToo(t *testing.T) {
	n := storetest.TokenNode(t)
	elastic := n.ExpectAccepted(storetest.Basic(auth.ReservedUser, storetest.Password))
	who := n.ExpectAccepted(storetest.AccessOf(n.Grant(elastic, storetest.ClientCredentials())))
	if who.Realm != auth.RealmReserved || !reflect.DeepEqual(who.Roles, elastic.Roles) || who.Type != auth.TypeToken {
		t.Errorf("%+v", who)
	}
}

func TestATokenRecordsTheUserWhoRanAsItsOwner(t *testing.T) {
	n := storetest.TokenNode(t)
	runner := n.RunningAs(storetest.Asker)
	who := n.ExpectAccepted(storetest.AccessOf(n.Grant(runner, storetest.ClientCredentials())))
	if who.Username != storetest.Asker || !reflect.DeepEqual(who.RunBy, &auth.Authenticated{Username: "runner", Realm: auth.RealmNative}) {
		t.Errorf("%+v", who)
	}
}

// A token belongs both to its owner and to the user that created it.
func TestATokenIsInvalidatedWithTheUserWhoRanAsItsOwner(t *testing.T) {
	for name, i := range map[string]oauth.Invalidation{
		"who ran": {Username: "runner"}, "who ran, and the realm": {Username: "runner", Realm: "default_native"},
		"the owner": {Username: storetest.Asker, Realm: "default_native"},
	} {
		t.Run(name, func(t *testing.T) {
			n := storetest.TokenNode(t)
			runner := n.RunningAs(storetest.Asker)
			access, others := n.Grant(runner, storetest.ClientCredentials()), n.Grant(runner, storetest.PasswordGrant(storetest.Owner))
			expectInvalidated(n, i, oauth.Invalidated{Now: 1})
			n.ExpectRefused(storetest.AccessOf(access), storetest.Expired)
			n.ExpectAccepted(storetest.AccessOf(others)) // made from the owner's password
		})
	}
}

func TestAnAccessTokenDoesNotDeleteTheServiceTokenThatItWasMadeWith(t *testing.T) {
	n := storetest.OneNode(t)
	n.TokenService = auth.TokenService{Enabled: true, Timeout: time.Hour}
	n.Role("tokens", "manage_token")
	n.PutWorker(true, "tokens")
	b := n.CreateOwn("token1", tokens.TokenOptions{})
	who := n.ExpectAccepted(issueTo(n, n.ExpectAccepted(storetest.Presented(b))))
	if _, err := n.DeleteServiceToken(t.Context(), who, "apps", "worker", "token1"); !isDenied(err) {
		t.Errorf("as %s: %v", who.Username, err)
	}
	n.ExpectAccepted(storetest.Presented(b))
}
