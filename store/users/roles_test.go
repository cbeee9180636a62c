package users_test

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/store/users"
)

func expectRoles(n *storetest.Node, names []string, want map[string]string) {
	n.World.T.Helper()
	roles, err := n.Roles(n.World.T.Context(), storetest.Elastic, names)
	if err != nil {
		n.World.T.Fatal(err)
	}
	got := map[string]string{}
	for _, r := range roles {
		got[r.Name] = strings.Join(r.Descriptor.Cluster, ",")
	}
	if !reflect.DeepEqual(got, want) {
		n.World.T.Errorf("roles %v, want %v", got, want)
	}
}

// A release with another matcher took patterns that this one does not support.
func TestAStoredRoleKeepsAllButThePatternThatIsNotSupported(t *testing.T) {
	n := storetest.OneNode(t)
	const descriptor = `{"cluster":["monitor"],"indices":[{"names":["/a<1-2>/"],"privileges":["read"]}]}`
	n.Propose(&fsm.PutRole{Role: fsm.Role{Name: "old", Descriptor: []byte(descriptor)}})
	n.StoreUser(n.World.Bob("the password of bob's", "old"))
	bob := n.ExpectAccepted(storetest.Basic("bob", "the password of bob's"))
	if err := n.Authorize(t.Context(), bob, account.ActionHealth); err != nil {
		t.Errorf("%v", err)
	}
	expectRoles(n, []string{"old"}, map[string]string{"old": "monitor"})
	roles, err := n.Roles(t.Context(), storetest.Elastic, []string{"old"})
	if err != nil {
		t.Fatal(err)
	}
	_, err = n.PutRole(t.Context(), storetest.Elastic, "new", roles[0].Descriptor)
	if refused, ok := errors.AsType[*account.DescriptorError](err); !ok || !strings.Contains(refused.Reason, "[<] is not supported") {
		t.Errorf("a new role of this kind: %v", err)
	}
}

func TestALaggingNodeUsesANewRole(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.StoreUser(here.World.Bob("the password of bob's", "later"))
	bob := there.ExpectAccepted(storetest.Basic("bob", "the password of bob's"))
	there.Log.ExpectTrips(0, 1)
	storetest.ExpectDenied(t, there.Authorize(t.Context(), bob, account.ActionHealth), account.ActionHealth)
	there.Log.ExpectTrips(0, 1)

	here.StoreRole("later", `{"cluster":["monitor"]}`)
	if err := there.Authorize(t.Context(), bob, account.ActionHealth); err != nil {
		t.Errorf("%v", err)
	}
	there.Log.ExpectTrips(0, 1)
	// To the next request it is known.
	if err := there.Authorize(t.Context(), there.ExpectAccepted(storetest.Basic("bob", "the password of bob's")), account.ActionHealth); err != nil {
		t.Errorf("%v", err)
	}
	there.Log.ExpectTrips(0, 0)
}

func TestALaggingNodeUsesANewAssignment(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.StoreUser(here.World.Bob("the password of bob's"))
	bob := there.ExpectAccepted(storetest.Basic("bob", "the password of bob's"))
	here.StoreUser(users.UserChange{Username: "bob", Roles: []string{"watcher"}, Enabled: true})
	if err := there.Authorize(t.Context(), bob, account.ActionHealth); err != nil {
		t.Errorf("%v", err)
	}
}

func TestAChangedRoleIsUsedAtOnce(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.StoreUser(here.World.Bob("the password of bob's", "changing"))
	here.StoreRole("changing", `{"cluster":["monitor"]}`)
	there.CatchUpNow()
	if who := there.ExpectAccepted(storetest.Basic("bob", "the password of bob's")); !who.May(account.ActionHealth) {
		t.Error("bob may not what the role grants")
	}
	here.StoreRole("changing", `{"cluster":["manage_security"]}`)
	there.CatchUpNow()
	if who := there.ExpectAccepted(storetest.Basic("bob", "the password of bob's")); who.May(account.ActionHealth) || !who.May(account.ActionPutUser) {
		t.Error("bob may what the role has granted before")
	}
	if found, err := here.DeleteRole(t.Context(), storetest.Elastic, "changing"); !found || err != nil {
		t.Error(found, err)
	}
	there.CatchUpNow()
	if who := there.ExpectAccepted(storetest.Basic("bob", "the password of bob's")); who.May(account.ActionPutUser) || !slices.Equal(who.MissingRoles(), []string{"changing"}) {
		t.Error("bob may what a deleted role has granted")
	}
}

func TestWithoutALeaderAnUncertainActionIsNotDenied(t *testing.T) {
	n := storetest.OneNode(t)
	bob := n.User("bob", "watcher")
	n.Log.Failure = auth.ErrNoLeader
	if _, err := n.Users(t.Context(), bob, nil); !errors.Is(err, auth.ErrNoLeader) {
		t.Errorf("%v", err)
	}
}

func TestPuttingARoleReportsWhetherItIsNew(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	for i, want := range []bool{true, false, false} {
		if got := there.StoreRole("new", `{"cluster":["monitor"],"metadata":{"a":1}}`); got != want {
			t.Errorf("put %d: created %v", i, got)
		}
	}
	record, _ := there.State.Current().Role("new")
	const kept = `{"cluster":["monitor"],"indices":[],"applications":[],"run_as":[],"metadata":{"a":1},"transient_metadata":{"enabled":true}}`
	if string(record.Descriptor) != kept {
		t.Errorf("the record has %s, want %s", record.Descriptor, kept)
	}
	for _, want := range []bool{true, false} {
		if found, err := here.DeleteRole(t.Context(), storetest.Elastic, "new"); found != want || err != nil {
			t.Errorf("found %v, %v; want %v", found, err, want)
		}
	}
	if found, err := here.DeleteRole(t.Context(), storetest.Elastic, " no name"); found || err != nil {
		t.Errorf("found %v, %v", found, err)
	}
}

func TestAReservedRoleCannotBeReplaced(t *testing.T) {
	n := storetest.OneNode(t)
	_, err := n.PutRole(t.Context(), storetest.Elastic, "superuser", account.Descriptor{})
	storetest.ExpectError(t, err, &auth.ArgumentError{Reason: "role [superuser] is reserved and cannot be modified."})
	_, err = n.DeleteRole(t.Context(), storetest.Elastic, "viewer")
	storetest.ExpectError(t, err, &auth.ArgumentError{Reason: "role [viewer] is reserved and cannot be deleted"})
	n.Log.ExpectTrips(0, 0)
}

func TestARoleThatCannotBeParsedAgainIsNotStored(t *testing.T) {
	n := storetest.OneNode(t)
	_, err := n.PutRole(t.Context(), storetest.Elastic, "new", account.Descriptor{Cluster: []string{"no such privilege"}})
	if _, ok := errors.AsType[*account.DescriptorError](err); !ok {
		t.Errorf("%v", err)
	}
	_, err = n.PutRole(t.Context(), storetest.Elastic, "new ", account.Descriptor{})
	storetest.ExpectError(t, err, storetest.InvalidWith(account.CheckName("role", "new ").Error()))
	n.Log.ExpectTrips(0, 0)
}

func TestARepeatedPutOfARoleIsUnknownOrCorrect(t *testing.T) {
	n := storetest.OneNode(t)
	n.World.ForgetNext(clustertest.NotYetCommitted)
	if !n.StoreRole("first", `{}`) {
		t.Error("the role is not reported as created")
	}
	n.World.ForgetNext(clustertest.AlreadyCommitted)
	_, err := n.PutRole(t.Context(), storetest.Elastic, "second", account.Descriptor{})
	if !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Errorf("%v", err)
	}
}

func TestRolesAreListedWithTheReservedOnes(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	there.WriteRoles("of-the-file", "of-the-file:\n  cluster: [ all ]\nwatcher:\n  cluster: [ all ]\n")
	expectRoles(there, []string{"watcher", "superuser", "unknown", "of-the-file", "watcher"}, map[string]string{"watcher": "monitor", "superuser": "all"})

	all, err := there.Roles(t.Context(), storetest.Elastic, nil)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range all {
		got = append(got, r.Name)
	}
	want := append(account.ReservedRoles(), "watcher")
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	here.Log.Failure = auth.ErrNoLeader
	if _, err := here.Roles(t.Context(), storetest.Elastic, nil); !errors.Is(err, auth.ErrNoLeader) {
		t.Errorf("an outdated list is returned: %v", err)
	}
}

func TestRolesOfABulkRequestAreIndependent(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.StoreRole("same", `{"cluster":["monitor"]}`)
	here.StoreRole("other", `{"cluster":["monitor"]}`)
	monitor, manage := storetest.Descriptor(t, `{"cluster":["monitor"]}`), storetest.Descriptor(t, `{"cluster":["manage"]}`)

	got, err := there.PutRoles(t.Context(), storetest.Elastic, []users.Role{
		{"new-2", monitor}, {"superuser", monitor}, {"other", manage}, {"same", monitor}, {" ", monitor}, {"new-1", monitor},
	})
	want := users.BulkResult{
		Created: []string{"new-2", "new-1"}, Updated: []string{"other"}, Noop: []string{"same"},
		Failed: []users.BulkFailure{
			{"superuser", codes.ReservedRole.Wrap(&auth.ArgumentError{Reason: "role [superuser] is reserved and cannot be modified."})},
			{" ", storetest.InvalidWith(account.CheckName("role", " ").Error())},
		},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v; want %+v", got, err, want)
	}

	got, err = here.DeleteRoles(t.Context(), storetest.Elastic, []string{"unknown", "new-2", "viewer", "new-1", "new-2"})
	want = users.BulkResult{
		Deleted: []string{"new-2", "new-1"}, NotFound: []string{"unknown"},
		Failed: []users.BulkFailure{{"viewer", codes.ReservedRole.Wrap(&auth.ArgumentError{Reason: "role [viewer] is reserved and cannot be deleted"})}},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v; want %+v", got, err, want)
	}
	if got, err = here.DeleteRoles(t.Context(), storetest.Elastic, nil); err != nil || !reflect.DeepEqual(got, users.BulkResult{}) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestABulkRequestIsLimited(t *testing.T) {
	n := storetest.OneNode(t)
	names := make([]string, 1001)
	for i := range names {
		names[i] = fmt.Sprint("role-", i)
	}
	tooMany := storetest.InvalidWith("one request may name at most [1000], found [1001]: split the request")
	_, err := n.DeleteRoles(t.Context(), storetest.Elastic, names)
	storetest.ExpectError(t, err, tooMany)
	_, err = n.PutRoles(t.Context(), storetest.Elastic, make([]users.Role, 1001))
	storetest.ExpectError(t, err, tooMany)
	_, err = n.PutRoles(t.Context(), storetest.Elastic, []users.Role{{Name: "twice"}, {Name: "once"}, {Name: "twice"}})
	storetest.ExpectError(t, err, storetest.InvalidWith("one request may name each role only once"))
	n.Log.ExpectTrips(0, 0)

	got, err := n.DeleteRoles(t.Context(), storetest.Elastic, names[:1000])
	if err != nil || !slices.Equal(got.NotFound, names[:1000]) {
		t.Errorf("%d names, %v", len(got.NotFound), err)
	}
}

func TestABulkRequestWithoutALeaderFailsForEachName(t *testing.T) {
	n := storetest.OneNode(t)
	n.Log.Failure = auth.ErrNoLeader
	got, err := n.DeleteRoles(t.Context(), storetest.Elastic, []string{"a", "b"})
	if err != nil || !reflect.DeepEqual(got, users.BulkResult{Failed: []users.BulkFailure{{"a", auth.ErrNoLeader}, {"b", auth.ErrNoLeader}}}) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestASearchFindsNativeRoles(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.StoreRole("reader", `{"description":"Reads a lot","applications":[{"application":"kibana","privileges":["read"],"resources":["space:1"]}]}`)
	here.StoreRole("writer", `{"metadata":{"team":"search"}}`)
	for body, want := range map[string][]string{
		``: {"reader", "watcher", "writer"},
		`{"query":{"prefix":{"name":"w"}},"sort":[{"name":"desc"}]}`:         {"writer", "watcher"},
		`{"query":{"match":{"description":"lot"}}}`:                          {"reader"},
		`{"query":{"term":{"applications.application":"kibana"}}}`:           {"reader"},
		`{"query":{"term":{"applications.privileges":"read"}}}`:              {"reader"},
		`{"query":{"wildcard":{"applications.resources":"space:*"}}}`:        {"reader"},
		`{"query":{"term":{"metadata.team":"search"}}}`:                      {"writer"},
		`{"query":{"term":{"name":"superuser"}}}`:                            nil,
		`{"query":{"bool":{"must_not":{"ids":{"values":["role-reader"]}}}}}`: {"watcher", "writer"},
	} {
		page, err := there.QueryRoles(t.Context(), storetest.Elastic, []byte(body))
		if err != nil {
			t.Fatalf("%s: %v", body, err)
		}
		var got []string
		for _, h := range page.Hits {
			got = append(got, h.Value.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s finds %v, want %v", body, got, want)
		}
	}
	if _, err := there.QueryRoles(t.Context(), storetest.Elastic, []byte(`{"query":{"term":{"cluster":"all"}}}`)); err == nil {
		t.Error("cluster privileges can be searched")
	}
}

// A role's record that a later release has written grants nothing here, and is
// in no list.
func TestARoleThatThisReleaseCannotReadGrantsNothing(t *testing.T) {
	n := storetest.OneNode(t)
	n.Role("later", "no such privilege")
	expectRoles(n, []string{"later"}, map[string]string{})
	if who := n.User("bob", "later"); !slices.Equal(who.MissingRoles(), []string{"later"}) {
		t.Errorf("missing are %v", who.MissingRoles())
	}
	if page, err := n.QueryRoles(t.Context(), storetest.Elastic, nil); page.Total != 0 || err != nil {
		t.Errorf("%d roles, %v", page.Total, err)
	}
}
