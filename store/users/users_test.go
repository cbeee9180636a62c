package users_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/model/token"
	"jeton/store/users"
)

func TestTheReservedUserMayDoEverything(t *testing.T) {
	n := storetest.OneNode(t)
	who := n.ExpectAccepted(storetest.Basic(auth.ReservedUser, storetest.Password))
	n.Log.ExpectTrips(0, 0)
	storetest.ExpectIdentity(t, who, auth.Identity{
		Username: "elastic",
		Roles:    []string{"superuser"},
		Metadata: json.RawMessage(`{"_reserved":true}`),
		Realm:    auth.Realm{Name: "reserved", Type: "reserved"},
		Type:     "realm",
	})
	if !who.May(account.ActionRemoveNode) || !who.May(account.ActionClearCache) {
		t.Error("a superuser may not do everything")
	}
}

func TestAWrongPasswordAndAnUnknownUserAreTheSameRefusal(t *testing.T) {
	t.Parallel()
	n := storetest.OneNode(t)
	for _, c := range []struct{ name, password string }{
		{auth.ReservedUser, "wrong"},
		{auth.ReservedUser, ""},
		{auth.ReservedUser, strings.ToUpper(storetest.Password)},
		{"Elastic", storetest.Password},
		{"bob", storetest.Password},
		{"", ""},
		{storetest.Fleet, storetest.Password},
	} {
		n.ExpectRefused(storetest.Basic(c.name, c.password), storetest.BadUser(c.name))
		n.Log.ExpectTrips(0, 1)
	}
}

func TestACorrectPasswordIsHashedOnce(t *testing.T) {
	n := storetest.OneNode(t)
	n.ExpectHashNeeded(storetest.Basic(auth.ReservedUser, storetest.Password))
	n.ExpectAccepted(storetest.Basic(auth.ReservedUser, storetest.Password))
	if err := n.WithoutHashing(storetest.Basic(auth.ReservedUser, storetest.Password)); err != nil {
		t.Errorf("refused: %v", err)
	}
}

func TestAWrongPasswordIsHashedOnceWhenTheStoredHashStays(t *testing.T) {
	n := storetest.OneNode(t)
	ctx, cancel := context.WithCancel(t.Context())
	n.Log.BeforeCatchUp = func(context.Context) {
		// Not even the verifier's memory is left to answer the second look.
		cancel()
		n.Verifier.ForgetAll()
		t.Cleanup(n.Occupy())
	}
	_, err := n.Authenticate(ctx, storetest.Basic(auth.ReservedUser, "wrong"), "")
	storetest.ExpectError(t, err, storetest.BadUser(auth.ReservedUser))
	n.Log.ExpectTrips(0, 1)
}

func TestAPasswordIsCheckedAgainIfTheStoredHashHasChanged(t *testing.T) {
	t.Parallel()
	w := storetest.NewWorld(t)
	here, there := w.AddNode(), w.AddNode()
	here.Bootstrap() // the other node has not heard of it
	there.ExpectAccepted(storetest.Basic(auth.ReservedUser, storetest.Password))
	there.Log.ExpectTrips(0, 1)
}

// The response for an unknown user must not be faster than for an existing one.
func TestAnUnknownUserTakesAsLongAsAWrongPassword(t *testing.T) {
	t.Parallel()
	n := storetest.OneNode(t)
	for _, name := range []string{auth.ReservedUser, "bob", "alice", ""} {
		// Try the same password for several names: a result for one must not be cached
		// for the others.
		n.ExpectHashNeeded(storetest.Basic(name, "wrong"))
		n.ExpectRefused(storetest.Basic(name, "wrong"), storetest.BadUser(name))
		storetest.ExpectError(t, n.WithoutHashing(storetest.Basic(name, "wrong")), storetest.BadUser(name))
	}
}

// The right password of a disabled user must not answer sooner than a wrong one.
func TestADisabledUserTakesAsLongAsAnUnknownOne(t *testing.T) {
	t.Parallel()
	n := storetest.OneNode(t)
	n.User("alice")
	right := storetest.Basic("alice", "secret of alice")
	n.ExpectAccepted(right)
	n.SetEnabled("alice", false)
	n.ExpectHashNeeded(right)
	n.ExpectRefused(right, storetest.BadUser("alice"))
	n.SetEnabled("alice", true)
	n.ExpectAccepted(right)
}

func TestARestoredStateUsesItsOwnPasswords(t *testing.T) {
	t.Parallel()
	n, other := storetest.OneNode(t), storetest.NewWorld(t).AddNode()
	other.BootstrapWith(other.World.Secret("the password in the backup"))
	n.ExpectAccepted(storetest.Basic(auth.ReservedUser, storetest.Password))

	var backup bytes.Buffer
	if _, err := other.State.Snapshot().WriteTo(&backup); err != nil {
		t.Fatal(err)
	}
	if err := n.State.Restore(&backup); err != nil {
		t.Fatal(err)
	}
	n.ExpectRefused(storetest.Basic(auth.ReservedUser, storetest.Password), storetest.BadUser(auth.ReservedUser))
	n.ExpectAccepted(storetest.Basic(auth.ReservedUser, "the password in the backup"))
}

func TestAUserPutOnOneNodeLogsInOnAnotherAtOnce(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	full, email := "Bob Dobbs", "bob@example.com"
	bob := here.World.Bob("the password of bob's", "watcher", "unknown")
	bob.FullName, bob.Email, bob.Metadata = &full, &email, json.RawMessage(`{ "n": 12345678901234567890 }`)
	if !here.StoreUser(bob) {
		t.Error("a new user is not reported as created")
	}

	who := there.ExpectAccepted(storetest.Basic("bob", "the password of bob's"))
	there.Log.ExpectTrips(0, 1)
	storetest.ExpectIdentity(t, who, auth.Identity{
		Username: "bob", Roles: []string{"watcher", "unknown"}, FullName: &full, Email: &email,
		Metadata: json.RawMessage(`{"n":12345678901234567890}`),
		Realm:    auth.Realm{Name: "default_native", Type: "native"}, Type: "realm",
	})
	if !who.May(account.ActionHealth) || who.May(account.ActionRemoveNode) {
		t.Error("bob may not what the roles grant, or more")
	}
	err := there.Authorize(t.Context(), who, account.ActionRemoveNode)
	e, ok := errors.AsType[*auth.PermissionError](err)
	if !ok || e.Caller.Username != "bob" || !slices.Equal(e.MissingRoles, []string{"unknown"}) {
		t.Errorf("%v", err)
	}
}

func TestPuttingAUserAgainReplacesAllButThePassword(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	email := "bob@example.com"
	bob := here.World.Bob("the password of bob's", "watcher")
	bob.Email = &email
	here.StoreUser(bob)
	there.CatchUpNow()
	first := there.ExpectAccepted(storetest.Basic("bob", "the password of bob's"))

	if there.StoreUser(users.UserChange{Username: "bob", Roles: []string{}, Enabled: true}) {
		t.Error("a user that was already existed is reported as created")
	}
	here.CatchUpNow()
	again := here.ExpectAccepted(storetest.Basic("bob", "the password of bob's"))
	if auth.JoinTokenOf(again).UserID != auth.JoinTokenOf(first).UserID || again.Email != nil || len(again.Roles) != 0 || again.May(account.ActionHealth) {
		t.Errorf("bob is %+v", again)
	}

	here.StoreUser(here.World.Bob("another password", "watcher"))
	there.ExpectAccepted(storetest.Basic("bob", "another password"))
	there.ExpectRefused(storetest.Basic("bob", "the password of bob's"), storetest.BadUser("bob"))
}

func TestARecreatedUserIsAnotherOne(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.StoreUser(here.World.Bob("the password of bob's", "watcher"))
	first := there.ExpectAccepted(storetest.Basic("bob", "the password of bob's"))
	for _, want := range []bool{true, false} {
		if found, err := here.DeleteUser(t.Context(), storetest.Elastic, "bob"); found != want || err != nil {
			t.Errorf("found %v, %v; want %v", found, err, want)
		}
	}
	here.ExpectRefused(storetest.Basic("bob", "the password of bob's"), storetest.BadUser("bob"))

	here.StoreUser(here.World.Bob("the password of bob's", "watcher"))
	there.CatchUpNow()
	if second := there.ExpectAccepted(storetest.Basic("bob", "the password of bob's")); auth.JoinTokenOf(second).UserID == auth.JoinTokenOf(first).UserID || auth.JoinTokenOf(second).UserID == "" {
		t.Error("the new bob is accepted as the previous one")
	}
	// The first user's record must not be found by the second user's name.
	err := there.Authorize(t.Context(), first, account.ActionRemoveNode)
	if _, ok := errors.AsType[*auth.PermissionError](err); !ok {
		t.Errorf("%v", err)
	}
}

func TestAUserIsCheckedCompletely(t *testing.T) {
	n := storetest.OneNode(t)
	w := n.World
	name := account.CheckName("user", " bob").Error()
	role := account.CheckName("role", "").Error()
	two := w.Clear("a password in clear")
	hash := storetest.Hashed(w, "a password as a hash")
	secretHash := token.SecretFrom(hash.Text())
	two.Hash = &secretHash
	for about, c := range map[string]struct {
		change func(*users.UserChange)
		want   *auth.ValidationError
	}{
		"a reserved name":       {func(u *users.UserChange) { u.Username = "kibana" }, storetest.InvalidWith("user [kibana] is reserved and only the password can be changed")},
		"a malformed name":      {func(u *users.UserChange) { u.Username = " bob" }, storetest.InvalidWith(name)},
		"no roles":              {func(u *users.UserChange) { u.Roles = nil }, storetest.InvalidWith("roles are missing")},
		"a malformed role":      {func(u *users.UserChange) { u.Roles = []string{"a", "", " "} }, storetest.InvalidWith(role)},
		"too many roles":        {func(u *users.UserChange) { u.Roles = make([]string, 1001) }, storetest.InvalidWith("a user may have at most [1000] roles")},
		"reserved metadata":     {func(u *users.UserChange) { u.Metadata = json.RawMessage(`{"a":1,"_b":2}`) }, storetest.InvalidWith("metadata keys may not start with [_]")},
		"metadata, a list":      {func(u *users.UserChange) { u.Metadata = json.RawMessage(`[]`) }, storetest.InvalidWith("metadata must be an object")},
		"metadata, null":        {func(u *users.UserChange) { u.Metadata = json.RawMessage(`null`) }, storetest.InvalidWith("metadata must be an object")},
		"metadata, no UTF-8":    {func(u *users.UserChange) { u.Metadata = json.RawMessage("{\"a\":\"\xff\"}") }, storetest.InvalidWith("metadata must be an object")},
		"metadata, no JSON":     {func(u *users.UserChange) { u.Metadata = json.RawMessage(`{`) }, storetest.InvalidWith("metadata must be an object")},
		"five characters":       {func(u *users.UserChange) { u.Password = w.Clear("ééééé") }, storetest.InvalidWith("passwords must be at least [6] characters long")},
		"two passwords":         {func(u *users.UserChange) { u.Password = two }, storetest.InvalidWith("password_hash and password cannot both be set")},
		"all errors are listed": {func(u *users.UserChange) { *u = users.UserChange{Username: "elastic"} }, storetest.InvalidWith("user [elastic] is reserved and only the password can be changed", "roles are missing")},
	} {
		t.Run(about, func(t *testing.T) {
			bob := w.Bob("the password of bob's")
			c.change(&bob)
			_, err := n.PutUser(t.Context(), storetest.Elastic, bob)
			storetest.ExpectError(t, err, c.want)
			n.Log.ExpectTrips(0, 0)
		})
	}
	_, err := n.PutUser(t.Context(), storetest.Elastic, users.UserChange{Username: "bob", Roles: []string{}})
	storetest.ExpectError(t, err, storetest.InvalidWith("password must be specified unless you are updating an existing user"))
}

func TestAUserTooLargeForTheLogIsRefused(t *testing.T) {
	n := storetest.OneNode(t)
	bob := n.World.Bob("the password of bob's")
	bob.Metadata = json.RawMessage(`{"a":"` + strings.Repeat("x", 1<<20) + `"}`)
	if _, err := n.PutUser(t.Context(), storetest.Elastic, bob); !errors.Is(err, auth.ErrTooLarge) {
		t.Errorf("%v", err)
	}
	n.Log.ExpectTrips(0, 0)
}

func TestBcryptRefusesPasswordsThatItWouldTruncate(t *testing.T) {
	n := storetest.OneNode(t)
	n.Hashing = storetest.Algorithm(t, "bcrypt4")
	long := strings.Repeat("x", 72)
	n.StoreUser(n.World.Bob(long))
	n.ExpectAccepted(storetest.Basic("bob", long))
	_, err := n.PutUser(t.Context(), storetest.Elastic, n.World.Bob(long+"x"))
	storetest.ExpectError(t, err, storetest.InvalidWith("passwords hashed with [bcrypt4] must be at most [72] bytes long"))

	n.Hashing = storetest.Cheapest(t)
	n.StoreUser(n.World.Bob(long + "x"))
	n.ExpectAccepted(storetest.Basic("bob", long+"x"))
	_, err = n.PutUser(t.Context(), storetest.Elastic, n.World.Bob(strings.Repeat("x", 4097)))
	storetest.ExpectError(t, err, storetest.InvalidWith("passwords hashed with [pbkdf2_1000] must be at most [4096] bytes long"))
}

func TestAPasswordCanBeGivenAsASlowHash(t *testing.T) {
	n := storetest.OneNode(t)
	given := func(text string) users.UserChange {
		hash := token.SecretFrom(text)
		return users.UserChange{Username: "bob", Password: users.NewPassword{Hash: &hash}, Roles: []string{}, Enabled: true}
	}
	for _, name := range []string{"bcrypt4", "pbkdf2_1000", "pbkdf2_stretch_1000"} {
		hash, err := storetest.Algorithm(t, name).Hash(n.World.Secret("the password by " + name))
		if err != nil {
			t.Fatal(err)
		}
		n.StoreUser(given(hash.Text()))
		n.ExpectAccepted(storetest.Basic("bob", "the password by "+name))
	}
	for _, text := range []string{"", "no hash", "{SSHA256}", token.HashFast(token.SecretFrom("a password")).Text(), "{MD5}Xr4ilOzQ4PCOq3aQ0qbuaQ=="} {
		_, err := n.PutUser(t.Context(), storetest.Elastic, given(text))
		if e, ok := errors.AsType[*auth.ArgumentError](err); !ok || text != "" && strings.Contains(e.Reason, text) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestARepeatedPutReportsWhetherItCreatedTheUser(t *testing.T) {
	for name, c := range map[string]struct {
		before  func([]byte) [][]byte
		there   bool
		created bool
	}{
		"not yet carried, new": {clustertest.NotYetCommitted, false, true},
		"carried already, new": {clustertest.AlreadyCommitted, false, true},
		"not yet carried, old": {clustertest.NotYetCommitted, true, false},
		"carried already, old": {clustertest.AlreadyCommitted, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			n := storetest.OneNode(t)
			if c.there {
				n.StoreUser(n.World.Bob("a previous password"))
			}
			n.World.ForgetNext(c.before)
			if created := n.StoreUser(n.World.Bob("the password of bob's")); created != c.created {
				t.Errorf("created: %v", created)
			}
			n.ExpectAccepted(storetest.Basic("bob", "the password of bob's"))
		})
	}
}

func TestARepeatedDeleteOfAUserIsNotReportedAsNotFound(t *testing.T) {
	n := storetest.OneNode(t)
	n.StoreUser(n.World.Bob("the password of bob's"))
	n.World.ForgetNext(clustertest.AlreadyCommitted)
	if found, err := n.DeleteUser(t.Context(), storetest.Elastic, "bob"); found || !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Errorf("found %v, %v", found, err)
	}
}

func TestAReservedUserIsNotDeleted(t *testing.T) {
	n := storetest.OneNode(t)
	_, err := n.DeleteUser(t.Context(), storetest.Elastic, "elastic")
	storetest.ExpectError(t, err, &auth.ArgumentError{Reason: "user [elastic] is reserved and cannot be deleted"})
	if found, err := n.DeleteUser(t.Context(), storetest.Elastic, " no name"); found || err != nil {
		t.Errorf("found %v, %v", found, err)
	}
	n.Log.ExpectTrips(0, 0)
}

func names(users []users.User) []string {
	var list []string
	for _, u := range users {
		list = append(list, u.Username)
	}
	return list
}

func TestUsersAreListedWithTheReservedOnes(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.StoreUser(here.World.Bob("the password of bob's", "watcher"))
	here.FileUser("a-file-user", "the password in the file")
	if err := here.SetUserEnabled(t.Context(), storetest.Elastic, "kibana", false); err != nil {
		t.Fatal(err)
	}

	all, err := there.Users(t.Context(), storetest.Elastic, nil)
	if want := []string{"apm_system", "beats_system", "bob", "elastic", "kibana", "kibana_system", "logstash_system", "remote_monitoring_user"}; !slices.Equal(names(all), want) || err != nil {
		t.Errorf("%v, %v; want %v", names(all), err, want)
	}
	some, err := there.Users(t.Context(), storetest.Elastic, []string{"kibana", "bob", "unknown", "a-file-user", "bob", "elastic"})
	want := []users.User{
		{
			Username: "kibana", Roles: []string{"kibana_system"}, Enabled: false,
			Metadata: json.RawMessage(`{"_deprecated":true,"_deprecated_reason":"Please use the [kibana_system] user instead.","_reserved":true}`),
		},
		{Username: "bob", Roles: []string{"watcher"}, Enabled: true, Metadata: json.RawMessage("{}")},
		{Username: "elastic", Roles: []string{"superuser"}, Enabled: true, Metadata: json.RawMessage(`{"_reserved":true}`)},
	}
	if !reflect.DeepEqual(some, want) || err != nil {
		t.Errorf("%+v, %v; want %+v", some, err, want)
	}
	if none, err := there.Users(t.Context(), storetest.Elastic, []string{}); none == nil || len(none) != 0 || err != nil {
		t.Errorf("%v, %v", none, err)
	}
	there.Log.Failure = auth.ErrNoLeader
	if _, err := there.Users(t.Context(), storetest.Elastic, nil); !errors.Is(err, auth.ErrNoLeader) {
		t.Errorf("an outdated list is returned: %v", err)
	}
}

func TestASearchFindsNativeUsersOnly(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	full := "Bob Dobbs"
	for _, name := range []string{"bob", "bert", "alice"} {
		here.StoreUser(users.UserChange{Username: name, Password: here.World.Clear("the password of " + name), Roles: []string{"watcher"}, FullName: &full, Enabled: name != "bert"})
	}
	for body, want := range map[string][]string{
		``: {"alice", "bert", "bob"},
		`{"query":{"prefix":{"username":"b"}},"sort":[{"username":"desc"}]}`: {"bob", "bert"},
		`{"query":{"term":{"enabled":false}}}`:                               {"bert"},
		`{"query":{"match":{"full_name":"dobbs"}},"size":1}`:                 {"alice"},
		`{"query":{"term":{"roles":"watcher"}},"from":2}`:                    {"bob"},
		`{"query":{"exists":{"field":"email"}}}`:                             nil,
		`{"query":{"ids":{"values":["user-bob"]}}}`:                          {"bob"},
		`{"query":{"term":{"username":"elastic"}}}`:                          nil,
	} {
		page, err := there.QueryUsers(t.Context(), storetest.Elastic, []byte(body))
		if err != nil {
			t.Fatalf("%s: %v", body, err)
		}
		var got []string
		for _, h := range page.Hits {
			got = append(got, h.Value.Username)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s finds %v, want %v", body, got, want)
		}
	}
	if _, err := there.QueryUsers(t.Context(), storetest.Elastic, []byte(`{"query":{"term":{"password":"x"}}}`)); err == nil {
		t.Error("passwords can be searched")
	}
}

func TestAReservedUserWithoutAPasswordLogsInWithNone(t *testing.T) {
	n := storetest.OneNode(t)
	if err := n.SetUserEnabled(t.Context(), storetest.Elastic, "kibana", true); err != nil {
		t.Fatal(err)
	}
	if u, ok := n.State.Current().User("kibana"); !ok || u.Password != "" || u.ID == "" {
		t.Fatalf("the record is %+v", u)
	}
	n.ExpectRefused(storetest.Basic("kibana", ""), storetest.BadUser("kibana"))
	n.ExpectRefused(storetest.Basic("kibana", "a password"), storetest.BadUser("kibana"))
	if err := n.ChangePassword(t.Context(), storetest.Elastic, "kibana", n.World.Clear("the password of kibana's")); err != nil {
		t.Fatal(err)
	}
	if who := n.ExpectAccepted(storetest.Basic("kibana", "the password of kibana's")); who.Realm != auth.RealmReserved || !slices.Equal(who.Roles, []string{"kibana_system"}) {
		t.Errorf("kibana is %+v", who)
	}
}
