package security

import (
	"encoding/base64"
	"reflect"
	"testing"
	"time"

	"jeton/auth/files"
	"jeton/fsm"
	"jeton/model/token"
)

// withAnotherSecret changes a token's text where its secret is.
func withAnotherSecret(t testing.TB, text string) string {
	t.Helper()
	raw, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	raw[len(raw)-1] ^= 1
	return base64.StdEncoding.EncodeToString(raw)
}

func TestOtherTextsAreRefusedAsAccessTokens(t *testing.T) {
	n := tokenNode(t)
	i := n.grant(n.native(asker), passwordGrant(owner))
	n.Log.ExpectTrips(1, 0)
	for _, c := range []struct {
		name, value string
		rounds      int
	}{
		{"garbage", "garbage", 0},
		{"a refresh token", i.RefreshToken, 0},
		{"a token that nobody made", token.NewPair(n.world.Now).Access.Reveal(), 1},
		{"a token with another secret", withAnotherSecret(t, i.AccessToken), 1},
	} {
		n.expectRefused("Bearer "+c.value, &AuthenticationError{Kind: BadBearer})
		n.Log.ExpectTrips(0, c.rounds)
	}
}

func TestAnUnknownAccessTokenCannotBeDecidedWithoutALeader(t *testing.T) {
	nodes := tokenNodes(t, 2)
	access := accessOf(nodes[0].grant(nodes[0].native(asker), passwordGrant(owner)))
	nodes[1].Log.Failure = ErrNoLeader
	nodes[1].expectUndecided(access, ErrNoLeader)
	nodes[0].Log.Failure = ErrNoLeader
	nodes[0].expectAccepted(access)
}

func TestAnAccessTokenExpiresAtItsTimeWhetherPurgedOrNot(t *testing.T) {
	n := tokenNode(t)
	client := n.native(asker)
	i := n.grant(client, clientCredentials())
	n.world.Later(accessLife - time.Millisecond)
	n.expectAccepted(accessOf(i))
	n.world.Later(time.Millisecond)
	n.Log.ExpectTrips(1, 0)
	n.expectRefused(accessOf(i), expired)
	n.Log.ExpectTrips(0, 0) // nothing can make it good again

	n.purge(i.AccessToken)
	n.expectRefused(accessOf(i), expired)
}

// purge drops the record of an expired token.
func (n *node) purge(text string) {
	n.world.T.Helper()
	id := idOf(n.world.T, text)
	n.propose(&fsm.PurgeExpired{Now: n.world.Now.UnixMilli(), OAuthTokens: []string{id}})
	if _, there := n.state.Current().OAuthToken(id); there {
		n.world.T.Fatal("it has not been purged")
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
	n := tokenNode(t)
	i := n.grant(n.native(asker), passwordGrant(owner))
	n.expectInvalidated(thatAccess(i.AccessToken), Invalidated{Now: 1})
	n.Log.ExpectTrips(2, 1)
	n.expectRefused(accessOf(i), expired)
	n.Log.ExpectTrips(0, 0)
}

// A token is valid as long as its owner exists and could still authenticate with the
// secret with which it was created.
func TestATokenEndsWithItsOwnerAndItsSecret(t *testing.T) {
	native := func(n *node) Identity { return n.native(asker) }
	indexToken := func(n *node) Identity {
		n.propose(&fsm.CreateServiceToken{Token: kibanaToken(n, "id 1")})
		return n.expectAccepted(bearer("elastic/kibana", "token1", "the first secret"))
	}
	fileToken := func(n *node) Identity {
		n.write(fileLine(n.world, "token1", "the secret of the file"))
		n.eventually(func() bool { return n.tokenFile.Current().Names(fleet) != nil })
		return n.expectAccepted(bearer(fleet, "token1", "the secret of the file"))
	}
	fileUser := func(n *node) Identity {
		n.fileUser("filer", "secret of filer", "tokens")
		return n.expectAccepted(basic("filer", "secret of filer"))
	}
	rotate := func(n *node, hash fsm.Sensitive, grace time.Duration) {
		n.propose(&fsm.RotateServiceToken{
			Account: "elastic/kibana", Name: "token1", ID: "id 1", Hash: hash, PreviousUntil: n.world.Now.Add(grace).UnixMilli(),
		})
	}
	ownAccount := func(n *node) Identity {
		n.put(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "apps/worker", Roles: []string{"tokens"}}})
		record := kibanaToken(n, "id 1")
		record.Account = "apps/worker"
		n.propose(&fsm.CreateServiceToken{Token: record, UserManaged: true})
		return n.expectAccepted(bearer("apps/worker", "token1", "the first secret"))
	}
	for _, c := range []struct {
		name   string
		owner  func(*node) Identity
		change func(*node)
		good   bool
	}{
		{"a user is deleted", native, func(n *node) { n.propose(&fsm.DeleteUser{Name: asker}) }, false},
		{"a user is disabled", native, func(n *node) { n.propose(&fsm.SetUserEnabled{Name: asker}) }, false},
		{"a user is disabled and enabled", native, func(n *node) {
			n.propose(&fsm.SetUserEnabled{Name: asker})
			n.propose(&fsm.SetUserEnabled{Name: asker, Enabled: true})
		}, true},
		{"a user is recreated", native, func(n *node) {
			n.propose(&fsm.DeleteUser{Name: asker})
			n.put(&fsm.PutUser{User: fsm.User{Name: asker, ID: "another", Password: "a hash", Roles: []string{"tokens"}}})
		}, false},
		{"a user is changed", native, func(n *node) {
			n.put(&fsm.PutUser{User: fsm.User{Name: asker, ID: "another", Roles: []string{"viewers"}}})
		}, true},
		{"a user's password is changed", native, func(n *node) {
			n.propose(&fsm.SetPassword{Name: asker, Password: fsm.Sensitive(hashed(n.world, "a new password").Text())})
		}, false},
		{"a user's password is put", native, func(n *node) {
			n.put(&fsm.PutUser{User: fsm.User{Name: asker, Password: "a hash", Roles: []string{"tokens"}}})
		}, false},

		{"a service token is deleted", indexToken, func(n *node) {
			n.propose(&fsm.DeleteServiceToken{Account: "elastic/kibana", Name: "token1"})
		}, false},
		{"a service token is recreated", indexToken, func(n *node) {
			n.propose(&fsm.DeleteServiceToken{Account: "elastic/kibana", Name: "token1"})
			n.propose(&fsm.CreateServiceToken{Token: kibanaToken(n, "id 2")})
		}, false},
		{"a service token is rotated", indexToken, func(n *node) {
			n.propose(&fsm.RotateServiceToken{Account: "elastic/kibana", Name: "token1", ID: "id 1", Hash: "another"})
		}, false},
		{"a service token is rotated with a grace period", indexToken, func(n *node) {
			rotate(n, "another", time.Minute)
			n.world.Later(time.Minute - time.Millisecond)
		}, true},
		{"the grace period is over", indexToken, func(n *node) {
			rotate(n, "another", time.Minute)
			n.world.Later(time.Minute)
		}, false},
		{"a service token is rotated twice", indexToken, func(n *node) {
			rotate(n, "another", time.Minute)
			rotate(n, "a third", time.Minute)
		}, false},
		{"a service token expires", indexToken, func(n *node) { n.world.Later(15 * time.Minute) }, false},
		{"a service token has not expired", indexToken, func(n *node) { n.world.Later(14 * time.Minute) }, true},

		{"a file token is removed", fileToken, func(n *node) {
			n.write()
			n.eventually(func() bool { return n.tokenFile.Current().Names(fleet) == nil })
		}, false},
		{"a file token gets another secret", fileToken, func(n *node) {
			before, _ := n.tokenFile.Current().Lookup(fleet, "token1")
			n.write(fileLine(n.world, "token1", "another secret of the file"))
			n.eventually(func() bool {
				now, _ := n.tokenFile.Current().Lookup(fleet, "token1")
				return now.Text() != before.Text()
			})
		}, false},
		{"nothing happens to a file token", fileToken, func(*node) {}, true},
		{"a file user is removed", fileUser, func(n *node) {
			if _, err := files.DeleteUser(n.dir, "filer"); err != nil {
				n.world.T.Fatal(err)
			}
			n.eventually(func() bool { _, there := n.directory.FileUsers().Lookup("filer"); return !there })
		}, false},
		{"nothing happens to a file user", fileUser, func(*node) {}, true},

		{"an own account is deleted", ownAccount, func(n *node) {
			n.propose(&fsm.DeleteServiceAccount{Name: "apps/worker", Force: true})
		}, false},
		{"an own account is disabled", ownAccount, func(n *node) {
			n.put(&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "apps/worker", Disabled: true}})
		}, false},
		{"nothing happens to an own account", ownAccount, func(*node) {}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := tokenNode(t)
			access := n.issueTo(c.owner(n))
			n.expectAccepted(access)
			c.change(n)
			if c.good {
				n.expectAccepted(access)
			} else {
				n.expectRefused(access, refusalAfter(c.name))
			}
		})
	}
}

// kibanaToken expires after 15 minutes.
func kibanaToken(n *node, id string) fsm.ServiceToken {
	return fsm.ServiceToken{
		Account: "elastic/kibana",
		Name:    "token1",
		ID:      id,
		Hash:    fsm.Sensitive(token.HashFast(n.world.Secret("the first secret")).Text()),
		Expires: n.world.Now.Add(15 * time.Minute).UnixMilli(),
	}
}

func TestATokensOwnerHasTheirCurrentRoles(t *testing.T) {
	nodes := tokenNodes(t, 2)
	n, other := nodes[0], nodes[1]
	access := accessOf(n.grant(n.native(asker), clientCredentials()))
	who := other.expectAccepted(access)

	n.put(&fsm.PutUser{User: fsm.User{Name: asker, ID: "another", Roles: []string{"superuser"}}})
	if got := n.expectAccepted(access); !reflect.DeepEqual(got.Roles, []string{"superuser"}) {
		t.Errorf("roles %v", got.Roles)
	}
	// The other node has not heard of it, and looks before it refuses.
	if err := other.Authorize(t.Context(), who, "cluster:admin/xpack/security/user/put"); err != nil {
		t.Error(err)
	}
	n.put(&fsm.PutUser{User: fsm.User{Name: asker, ID: "another", Roles: []string{"viewers"}}})
	expectNoMore(n, access)
}

func expectNoMore(n *node, access string) {
	n.world.T.Helper()
	if who := n.expectAccepted(access); who.May("cluster:admin/xpack/security/token/create") {
		n.world.T.Error("it still may")
	}
}

// Each node has its own file. A token of a file user is valid on nodes whose file has the
// same line, with the user's roles there.
func TestAFileUsersTokenIsValidWhereTheFileHasTheUser(t *testing.T) {
	nodes := tokenNodes(t, 3)
	nodes[0].fileUser("filer", "secret of filer", "tokens")
	here, _ := nodes[0].directory.FileUsers().Lookup("filer")
	if _, err := files.AddUser(nodes[1].dir, "filer", here.Hash, []string{"viewers"}); err != nil {
		t.Fatal(err)
	}
	nodes[1].eventually(func() bool { u, _ := nodes[1].directory.FileUsers().Lookup("filer"); return len(u.Roles) == 1 })
	nodes[2].fileUser("filer", "secret of filer", "tokens") // of another salt

	i := nodes[0].grant(nodes[0].native(asker), passwordGrant("filer"))
	for at, role := range []string{"tokens", "viewers"} {
		who := nodes[at].expectAccepted(accessOf(i))
		if who.Username != "filer" || who.Realm != realmFile || !reflect.DeepEqual(who.Roles, []string{role}) {
			t.Errorf("%+v", who)
		}
	}
	nodes[2].expectRefused(accessOf(i), parentInvalid)
	expectNoGrant(nodes[2], nodes[2].native(asker), refreshGrant(i.RefreshToken), refused("could not refresh the requested token"))
	next := nodes[1].grant(nodes[1].native(asker), refreshGrant(i.RefreshToken))
	nodes[0].expectAccepted(accessOf(next))
	nodes[2].expectInvalidated(Invalidation{Username: "filer", Realm: "default_file"}, Invalidated{Now: 3})
}

func TestTheReservedUserHasTokensToo(t *testing.T) {
	n := tokenNode(t)
	elastic := n.expectAccepted(basic(ReservedUser, password))
	who := n.expectAccepted(accessOf(n.grant(elastic, clientCredentials())))
	if who.Realm != realmReserved || !reflect.DeepEqual(who.Roles, elastic.Roles) || who.Type != TypeToken {
		t.Errorf("%+v", who)
	}
}

// runningAs returns the identity of a user that runs as another one.
func (n *node) runningAs(name string) Identity {
	n.world.T.Helper()
	n.propose(&fsm.PutRole{Role: fsm.Role{Name: "runners", Descriptor: []byte(`{"run_as":["` + name + `"]}`)}})
	n.user("runner", "runners")
	who, err := n.Authenticate(n.world.T.Context(), basic("runner", "secret of runner"), name)
	if err != nil || who.Username != name {
		n.world.T.Fatalf("runs as [%s], %v", who.Username, err)
	}
	return who
}

func TestATokenRecordsTheUserWhoRanAsItsOwner(t *testing.T) {
	n := tokenNode(t)
	runner := n.runningAs(asker)
	who := n.expectAccepted(accessOf(n.grant(runner, clientCredentials())))
	if who.Username != asker || !reflect.DeepEqual(who.RunBy, &Authenticated{"runner", realmNative}) {
		t.Errorf("%+v", who)
	}
}

// A token belongs both to its owner and to the user that created it.
func TestATokenIsInvalidatedWithTheUserWhoRanAsItsOwner(t *testing.T) {
	for name, i := range map[string]Invalidation{
		"who ran": {Username: "runner"}, "who ran, and the realm": {Username: "runner", Realm: "default_native"},
		"the owner": {Username: asker, Realm: "default_native"},
	} {
		t.Run(name, func(t *testing.T) {
			n := tokenNode(t)
			runner := n.runningAs(asker)
			access, others := n.grant(runner, clientCredentials()), n.grant(runner, passwordGrant(owner))
			n.expectInvalidated(i, Invalidated{Now: 1})
			n.expectRefused(accessOf(access), expired)
			n.expectAccepted(accessOf(others)) // made from the owner's password
		})
	}
}
