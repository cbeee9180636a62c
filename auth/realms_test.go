package auth_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"jeton/auth"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/store/users"
)

func expectRealm(n *storetest.Node, name, password string, want auth.Realm) {
	n.World.T.Helper()
	if who := n.ExpectAccepted(storetest.Basic(name, password)); who.Realm != want || who.Username != name {
		n.World.T.Errorf("%s is of the realm %v, want %v", name, who.Realm, want)
	}
}

func TestTheFileHasPrecedenceOverTheState(t *testing.T) {
	n := storetest.OneNode(t)
	n.User("bob", "watcher")
	n.FileUser("bob", "the password in the file", "superuser")
	n.Log.Failure = auth.ErrNoLeader // nobody is needed for either
	expectRealm(n, "bob", "the password in the file", auth.RealmFile)
	expectRealm(n, "bob", "secret of bob", auth.RealmNative)
	n.Log.Failure = nil

	n.SetPassword(storetest.Elastic, "bob", "the password in the file")
	expectRealm(n, "bob", "the password in the file", auth.RealmFile)
	n.ExpectRefused(storetest.Basic("bob", "wrong"), storetest.BadUser("bob"))
}

func TestAReservedNameInAFileIsIgnored(t *testing.T) {
	n := storetest.OneNode(t)
	line := auth.ReservedUser + ":" + storetest.Hashed(n.World, "the password in the file").Text() + "\n"
	if err := os.WriteFile(filepath.Join(n.Dir, "users"), []byte(line), 0o600); err != nil {
		t.Fatal(err)
	}
	n.FileUser("carol", "the password of carol's")
	n.ExpectRefused(storetest.Basic(auth.ReservedUser, "the password in the file"), storetest.BadUser(auth.ReservedUser))
	expectRealm(n, auth.ReservedUser, storetest.Password, auth.RealmReserved)
	expectRealm(n, "carol", "the password of carol's", auth.RealmFile)
}

func TestARoleInTheFileHasPrecedence(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	bob := here.User("bob", "watcher", "superuser")
	if !bob.May(account.ActionHealth) {
		t.Fatal("bob may not")
	}
	there.CatchUpNow()
	there.WriteRoles("watcher", "watcher:\n  cluster: [ manage_token ]\nsuperuser:\n  cluster: [ none ]\n")
	who := there.ExpectAccepted(storetest.Basic("bob", "secret of bob"))
	if who.May(account.ActionHealth) != who.May(account.ActionRotateCA) || !who.May(account.ActionCreateToken) {
		t.Error("a reserved role has changed")
	}
	who.Roles = []string{"watcher"}
	if who = there.Directory.WithRoles(there.State.Current(), who); who.May(account.ActionHealth) || !who.May(account.ActionCreateToken) {
		t.Error("the role is not the file's")
	}
}

func TestAFileUserHasTheRolesOfTheState(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	there.FileUser("carol", "the password of carol's", "later")
	carol := there.ExpectAccepted(storetest.Basic("carol", "the password of carol's"))
	there.Log.ExpectTrips(0, 0)
	here.StoreRole("later", `{"cluster":["monitor"]}`)
	if err := there.Authorize(t.Context(), carol, account.ActionHealth); err != nil {
		t.Errorf("%v", err)
	}
	here.ExpectRefused(storetest.Basic("carol", "the password of carol's"), storetest.BadUser("carol"))
}

// The file authenticates the user, but the roles' privileges come from the state.
func TestWithoutALeaseAFileUserHasOnlyTheRolesOfTheFile(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	there.WriteRoles("local", "local:\n  cluster: [ manage_token ]\n")
	here.StoreRole("watcher", `{"cluster":["monitor"]}`)
	there.FileUser("carol", "the password of carol's", "local", "watcher")
	there.CatchUpNow()
	login := storetest.Basic("carol", "the password of carol's")
	if who := there.ExpectAccepted(login); !who.May(account.ActionHealth) || !who.May(account.ActionCreateToken) {
		t.Fatal("under a lease carol may not what her roles grant")
	}
	if found, err := here.DeleteRole(t.Context(), storetest.Elastic, "watcher"); !found || err != nil {
		t.Fatal(found, err)
	}
	there.Log.WithoutLease, there.Log.Failure = true, auth.ErrNoLeader
	ctx, report := auth.WithReport(t.Context())
	who, err := there.Authenticate(ctx, login, "")
	if err != nil || report.Read() != auth.ReadByFile {
		t.Fatalf("read by %q, %v", report.Read(), err)
	}
	if !who.May(account.ActionCreateToken) {
		t.Error("a role of the node's own file needs a leader")
	}
	if err := there.Authorize(t.Context(), who, account.ActionHealth); !errors.Is(err, auth.ErrNoLeader) {
		t.Errorf("a role that was deleted elsewhere: %v, want that this node cannot know", err)
	}
	there.Log.Failure = nil
	storetest.ExpectDenied(t, there.Authorize(t.Context(), who, account.ActionHealth), account.ActionHealth)
}

// as authenticates a caller that wants to run as another user.
func as(n *storetest.Node, other, name, password string) auth.Identity {
	n.World.T.Helper()
	who, err := n.Authenticate(n.World.T.Context(), storetest.Basic(name, password), other)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return who
}

func TestRunAsReturnsTheOtherUser(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.StoreRole("runner", `{"run_as":["bob","file-*","disabled"]}`)
	here.User("alice", "runner")
	here.User("bob", "watcher")
	there.FileUser("file-user", "the password in the file", "watcher")

	who := as(there, "bob", "alice", "secret of alice")
	if who.Username != "bob" || who.Realm != auth.RealmNative || *who.RunBy != (auth.Authenticated{"alice", auth.RealmNative}) || who.AuthenticationRealm() != auth.RealmNative {
		t.Errorf("%+v", who)
	}
	if err := there.Authorize(t.Context(), who, account.ActionHealth); err != nil {
		t.Errorf("bob may not what bob may: %v", err)
	}
	if who = as(there, "file-user", "alice", "secret of alice"); who.Realm != auth.RealmFile || who.AuthenticationRealm() != auth.RealmNative || !who.May(account.ActionHealth) {
		t.Errorf("%+v", who)
	}
	if who = as(there, "alice", "alice", "secret of alice"); who.RunBy != nil || who.DeniedRunAs() != "" {
		t.Errorf("%+v", who)
	}
	if who = as(there, "kibana", auth.ReservedUser, storetest.Password); who.DeniedRunAs() != "kibana" {
		t.Error("a reserved user without a record can be run as")
	}
	here.SetEnabled("kibana", false)
	here.SetEnabled("kibana", true)
	if who = as(there, "kibana", auth.ReservedUser, storetest.Password); who.DeniedRunAs() != "kibana" {
		t.Error("a reserved user without a password can be run as")
	}
	if who = as(there, "bob", auth.ReservedUser, storetest.Password); who.Username != "bob" || who.May(account.ActionRemoveNode) {
		t.Errorf("elastic keeps what bob may not: %+v", who)
	}
}

func TestADeniedRunAsMayDoNothing(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.StoreRole("runner", `{"cluster":["all"],"run_as":["bob","unknown","disabled"]}`)
	here.User("alice", "runner")
	here.User("carol", "watcher")
	here.User("disabled")
	here.SetEnabled("disabled", false)
	for _, other := range []string{"carol", "unknown", "disabled", auth.ReservedUser, "bo*"} {
		who := as(there, other, "alice", "secret of alice")
		_, err := there.WhoAmI(t.Context(), who)
		e, ok := errors.AsType[*auth.PermissionError](err)
		if !ok || e.RunAs != other || e.Caller.Username != "alice" || !slices.Equal(e.Caller.Roles, []string{"runner"}) {
			t.Errorf("[%s]: %v", other, err)
		}
		storetest.ExpectDenied(t, storetest.Second(there.Users(t.Context(), who, nil)), account.ActionGetUser)
	}
	if _, err := there.Authenticate(t.Context(), storetest.Basic("alice", "wrong"), "bob"); err == nil {
		t.Error("a wrong password runs as bob")
	}
}

func TestALaggingNodeFindsTheRightToRunAs(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.User("alice", "runner")
	there.CatchUpNow()
	here.User("bob")
	here.StoreRole("runner", `{"run_as":["bob"]}`)
	if who := as(there, "bob", "alice", "secret of alice"); who.Username != "bob" || who.DeniedRunAs() != "" {
		t.Errorf("%+v", who)
	}
	there.Log.Failure = auth.ErrNoLeader
	if _, err := there.Authenticate(t.Context(), storetest.Basic("alice", "secret of alice"), "unknown"); !errors.Is(err, auth.ErrNoLeader) {
		t.Errorf("%v", err)
	}
}

// Many at once change and use the same users and roles of two nodes; the race
// detector looks on. In the end all agree.
func TestUsersAndRolesAreUsedWhileTheyChange(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.User("bob", "watcher")
	there.CatchUpNow()
	var all sync.WaitGroup
	run := func(times int, story func(i int) error) {
		all.Go(func() {
			for i := range times {
				if err := story(i); err != nil {
					t.Errorf("round %d: %v", i, err)
				}
			}
		})
	}
	for _, n := range []*storetest.Node{here, there} {
		run(20, func(int) error {
			return storetest.Second(n.Authenticate(t.Context(), storetest.Basic("bob", "secret of bob"), ""))
		})
		run(20, func(i int) error {
			return storetest.Second(n.PutUser(t.Context(), storetest.Elastic, users.UserChange{Username: "bob", Roles: []string{"watcher", "changing"}[:1+i%2], Enabled: true}))
		})
		run(20, func(i int) error {
			return storetest.Second(n.PutRoles(t.Context(), storetest.Elastic, []users.Role{{Name: "changing", Descriptor: account.Descriptor{RunAs: []string{"bob", "alice"}[i%2:]}}, {Name: "other", Descriptor: account.Descriptor{}}}))
		})
		run(20, func(int) error {
			_, err := n.HasPrivileges(t.Context(), mustBe(n, "bob"), "", account.PrivilegesRequest{Cluster: []string{"manage"}})
			return err
		})
		run(20, func(int) error { return storetest.Second(n.Users(t.Context(), storetest.Elastic, nil)) })
		run(5, func(int) error {
			return storetest.Second(n.ClearCache(t.Context(), storetest.Elastic, auth.CacheRealms, nil))
		})
	}
	all.Wait()
	here.CatchUpNow()
	there.CatchUpNow()
	hereAt, one := here.State.Fingerprint()
	thereAt, other := there.State.Fingerprint()
	if hereAt != thereAt || one != other {
		t.Errorf("the nodes disagree: %s at %d, %s at %d", one, hereAt, other, thereAt)
	}
}

// mustBe is a native user as the node's state has it.
func mustBe(n *storetest.Node, name string) auth.Identity {
	who, _ := n.Directory.UserNamed(n.State.Current(), name)
	return who
}

func TestRolesThatAreTooExpensiveToCompareAreAnError(t *testing.T) {
	n := storetest.OneNode(t)
	entry := func(format string) []account.IndexPrivileges {
		e := account.IndexPrivileges{Privileges: []string{"read"}}
		for i := range 9000 {
			e.Names = append(e.Names, fmt.Sprintf(format, i))
		}
		return []account.IndexPrivileges{e}
	}
	who := auth.Identity{Username: "bob"}.WithPrivileges(account.Roles{{Indices: entry("logs-%d-*"), Cluster: []string{"manage_security"}}})
	_, err := n.HasPrivileges(t.Context(), who, "", account.PrivilegesRequest{Index: entry("logs-%d-a")})
	if refused, ok := errors.AsType[*account.DescriptorError](err); !ok || !strings.Contains(refused.Reason, "split it") {
		t.Error(err)
	}
}
