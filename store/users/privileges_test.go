package users_test

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"jeton/auth"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
)

// asked is a request about cluster privileges, and one application's.
func asked(cluster []string, application ...string) account.PrivilegesRequest {
	r := account.PrivilegesRequest{Cluster: cluster}
	if application != nil {
		r.Application = []account.ApplicationPrivileges{{Application: "kibana", Privileges: application, Resources: []string{"space:1"}}}
	}
	return r
}

// define defines a privilege of the application kibana.
func define(n *storetest.Node, name string, actions ...string) (created bool) {
	n.World.T.Helper()
	list, err := n.PutPrivileges(n.World.T.Context(), storetest.Elastic, []account.ApplicationPrivilege{{Application: "kibana", Name: name, Actions: actions}})
	if err != nil {
		n.World.T.Fatal(err)
	}
	return list[0]
}

func TestCallersCanCheckOnlyTheirOwnPrivileges(t *testing.T) {
	n := storetest.OneNode(t)
	bob := n.User("bob")
	if a := n.HasPrivilege(bob, asked([]string{"monitor"})); a.HasAll || a.Cluster["monitor"] {
		t.Errorf("%+v", a)
	}
	if _, err := n.HasPrivileges(t.Context(), bob, "bob", asked(nil)); err != nil {
		t.Error(err)
	}
	if _, err := n.UserPrivileges(t.Context(), bob); err != nil {
		t.Error(err)
	}
	_, err := n.HasPrivileges(t.Context(), bob, "alice", asked(nil))
	storetest.ExpectDenied(t, err, account.ActionHasPrivileges)
	_, err = n.HasPrivileges(t.Context(), storetest.Elastic, "bob", asked(nil))
	storetest.ExpectError(t, err, &auth.ArgumentError{Reason: "users may only check the privileges of their own account"})

	bob = refusedToRunAs(n, storetest.Basic("bob", "secret of bob"), "alice")
	for _, who := range []auth.Identity{bob, {}} {
		_, err = n.HasPrivileges(t.Context(), who, "", asked(nil))
		storetest.ExpectDenied(t, err, account.ActionHasPrivileges)
		_, err = n.UserPrivileges(t.Context(), who)
		storetest.ExpectDenied(t, err, account.ActionUserPrivileges)
	}
}

func TestAPrivilegeGrantedOnAnotherNodeIsFound(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.StoreUser(here.World.Bob("the password of bob's", "later"))
	bob := there.ExpectAccepted(storetest.Basic("bob", "the password of bob's"))
	there.Log.ExpectTrips(0, 1)
	here.StoreRole("later", `{"cluster":["monitor"],"applications":[{"application":"kibana","privileges":["read"],"resources":["space:*"]}]}`)

	want := account.PrivilegesAnswer{
		HasAll: true, Cluster: map[string]bool{"monitor": true}, Index: map[string]map[string]bool{},
		Application: map[string]map[string]map[string]bool{"kibana": {"space:1": {"read": true}}},
	}
	if got := there.HasPrivilege(bob, asked([]string{"monitor"}, "read")); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
	there.Log.ExpectTrips(0, 1)

	// Only a no needs a round with the leader.
	bob = there.ExpectAccepted(storetest.Basic("bob", "the password of bob's"))
	there.Log.Failure = auth.ErrNoLeader
	if got := there.HasPrivilege(bob, asked([]string{"monitor"}, "read")); !got.HasAll {
		t.Errorf("%+v", got)
	}
	if _, err := there.HasPrivileges(t.Context(), bob, "", asked([]string{"manage"})); !errors.Is(err, auth.ErrNoLeader) {
		t.Errorf("%v", err)
	}
	if _, err := there.UserPrivileges(t.Context(), bob); !errors.Is(err, auth.ErrNoLeader) {
		t.Errorf("%v", err)
	}
}

func TestAnApplicationPrivilegeGrantsItsActions(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.StoreRole("all-of-it", `{"applications":[{"application":"kibana","privileges":["all"],"resources":["*"]}]}`)
	here.StoreUser(here.World.Bob("the password of bob's", "all-of-it"))
	bob := there.ExpectAccepted(storetest.Basic("bob", "the password of bob's"))
	if there.HasPrivilege(bob, asked(nil, "read")).HasAll {
		t.Error("a privilege includes another one without being defined")
	}
	define(here, "all", "data:*")
	define(here, "read", "data:read/*")
	if !there.HasPrivilege(bob, asked(nil, "read")).HasAll {
		t.Error("all does not include read")
	}
}

func TestCallersSeeTheirCurrentPrivileges(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.StoreUser(here.World.Bob("the password of bob's", "later", "watcher", "unknown"))
	bob := there.ExpectAccepted(storetest.Basic("bob", "the password of bob's"))
	here.StoreRole("later", `{"cluster":["manage_token"],"run_as":["alice"]}`)
	got, err := there.UserPrivileges(t.Context(), bob)
	if err != nil || !slices.Equal(got.Cluster, []string{"manage_token", "monitor"}) || !slices.Equal(got.RunAs, []string{"alice"}) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestThePrivilegesThatRolesCanNameAreListed(t *testing.T) {
	n := storetest.OneNode(t)
	got, err := n.BuiltinPrivileges(t.Context(), storetest.Elastic)
	if err != nil || !slices.Contains(got.Cluster, "manage_service_account") || !slices.Contains(got.Index, "read") || len(got.RemoteCluster) == 0 {
		t.Errorf("%+v, %v", got, err)
	}
	for _, list := range [][]string{got.Cluster, got.Index, got.RemoteCluster} {
		if !slices.IsSorted(list) {
			t.Errorf("%v is not sorted", list)
		}
	}
}

func TestApplicationPrivilegesAreStored(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	if !define(here, "read", "data:read/*") || define(there, "read", "data:read/*", "data:list/*") {
		t.Error("it is not reported what is new")
	}
	list := []account.ApplicationPrivilege{
		{Application: "kibana", Name: "write", Actions: []string{"data:write/*"}, Metadata: map[string]any{"team": "search"}},
		{Application: "kibana", Name: "read", Actions: []string{"data:read/*"}},
		{Application: "myapp", Name: "read", Actions: []string{"data:read/*"}},
	}
	created, err := there.PutPrivileges(t.Context(), storetest.Elastic, list)
	if !slices.Equal(created, []bool{true, false, true}) || err != nil {
		t.Errorf("created %v, %v", created, err)
	}
	list[1].Metadata, list[2].Metadata = map[string]any{}, map[string]any{}
	write, read, other := list[0], list[1], list[2]
	for _, c := range []struct {
		application string
		names       []string
		want        []account.ApplicationPrivilege
	}{
		{"", nil, []account.ApplicationPrivilege{read, write, other}},
		{"kibana", nil, []account.ApplicationPrivilege{read, write}},
		{"kibana", []string{"write", "unknown"}, []account.ApplicationPrivilege{write}},
		{"unknown", nil, []account.ApplicationPrivilege{}},
	} {
		if got, err := here.Privileges(t.Context(), storetest.Elastic, c.application, c.names); err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("[%s] %v: %+v, %v; want %+v", c.application, c.names, got, err, c.want)
		}
	}

	found, err := here.DeletePrivileges(t.Context(), storetest.Elastic, "kibana", []string{"write", "unknown", "read", "write"})
	if !slices.Equal(found, []bool{true, false, true, true}) || err != nil {
		t.Errorf("found %v, %v", found, err)
	}
	if got, err := there.Privileges(t.Context(), storetest.Elastic, "", nil); err != nil || !reflect.DeepEqual(got, []account.ApplicationPrivilege{other}) {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestAllMalformedPrivilegesAreReportedAndNoneIsStored(t *testing.T) {
	n := storetest.OneNode(t)
	good := account.ApplicationPrivilege{Application: "kibana", Name: "read", Actions: []string{"data:read/*"}}
	named, empty := good, good
	named.Name, empty.Actions = "Read", nil
	_, err := n.PutPrivileges(t.Context(), storetest.Elastic, []account.ApplicationPrivilege{good, named, empty, good})
	storetest.ExpectError(t, err, storetest.InvalidWith(named.Check().Error(), empty.Check().Error(), "privilege [read] of application [kibana] is defined twice"))
	_, err = n.PutPrivileges(t.Context(), storetest.Elastic, nil)
	storetest.ExpectError(t, err, storetest.InvalidWith("At least one application privilege must be provided"))
	tooMany := storetest.InvalidWith("one request may name at most [1000], found [1001]: split the request")
	_, err = n.PutPrivileges(t.Context(), storetest.Elastic, make([]account.ApplicationPrivilege, 1001))
	storetest.ExpectError(t, err, tooMany)
	_, err = n.DeletePrivileges(t.Context(), storetest.Elastic, "kibana", make([]string, 1001))
	storetest.ExpectError(t, err, tooMany)
	n.Log.ExpectTrips(0, 0)
}

// "Nothing happened" is said only where nothing did.
func TestAPartlyAppliedRequestIsUnknown(t *testing.T) {
	for _, c := range []struct {
		errs []error
		want error
	}{
		{nil, nil},
		{[]error{nil, nil}, nil},
		{[]error{auth.ErrNoLeader, auth.ErrNoLeader}, auth.ErrNoLeader},
		{[]error{auth.ErrNoLeader, nil}, auth.ErrOutcomeUnknown},
		{[]error{nil, auth.ErrTooLarge}, auth.ErrOutcomeUnknown},
		{[]error{auth.ErrNoLeader, auth.ErrOutcomeUnknown}, auth.ErrOutcomeUnknown},
	} {
		if got := auth.BulkError(c.errs); !errors.Is(got, c.want) || errors.Is(got, auth.ErrNoLeader) != errors.Is(c.want, auth.ErrNoLeader) {
			t.Errorf("%v together are %v, want %v", c.errs, got, c.want)
		}
	}
	n := storetest.OneNode(t)
	n.Log.Failure = auth.ErrNoLeader
	if _, err := n.DeletePrivileges(t.Context(), storetest.Elastic, "kibana", []string{"a", "b"}); !errors.Is(err, auth.ErrNoLeader) {
		t.Errorf("%v", err)
	}
	if _, err := n.PutPrivileges(t.Context(), storetest.Elastic, []account.ApplicationPrivilege{{Application: "kibana", Name: "read", Actions: []string{"data:*"}}}); !errors.Is(err, auth.ErrNoLeader) {
		t.Errorf("%v", err)
	}
}

func TestADefinitionWithADroppedOutcomeIsUnknown(t *testing.T) {
	n := storetest.OneNode(t)
	n.World.ForgetNext(clustertest.AlreadyCommitted)
	read := []account.ApplicationPrivilege{{Application: "kibana", Name: "read", Actions: []string{"data:*"}}}
	if created, err := n.PutPrivileges(t.Context(), storetest.Elastic, read); !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Errorf("%v, %v", created, err)
	}
	n.World.ForgetNext(clustertest.AlreadyCommitted)
	if found, err := n.DeletePrivileges(t.Context(), storetest.Elastic, "kibana", []string{"read"}); !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Errorf("%v, %v", found, err)
	}
}

func TestTheRealmsCachesAreClearedOnEveryNode(t *testing.T) {
	for _, names := range [][]string{nil, {"default_native"}, {"reserved", "default_file"}, {"*"}, {"unknown", "_all"}} {
		t.Run(fmt.Sprint(names), func(t *testing.T) {
			here, there, _ := storetest.ThreeNodes(t)
			for _, n := range []*storetest.Node{here, there} {
				n.ExpectAccepted(storetest.Basic(auth.ReservedUser, storetest.Password))
				n.ExpectNoHashNeeded(storetest.Basic(auth.ReservedUser, storetest.Password))
			}
			got, err := there.ClearCache(t.Context(), storetest.Elastic, auth.CacheRealms, names)
			want := auth.ClearedCache{
				Nodes: auth.NodesHeader{Total: 3, Successful: 3}, ClusterName: "the-cluster",
				Names: map[string]string{"id-0": "node-0", "id-1": "node-1", "id-2": "node-2"},
			}
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%+v, %v; want %+v", got, err, want)
			}
			for _, n := range []*storetest.Node{here, there} {
				n.ExpectHashNeeded(storetest.Basic(auth.ReservedUser, storetest.Password))
			}
		})
	}
}

func TestAnUnknownRealmIsReportedByEachNode(t *testing.T) {
	here, there := storetest.TwoNodes(t)
	here.ExpectAccepted(storetest.Basic(auth.ReservedUser, storetest.Password))
	there.Dead = true
	got, err := here.ClearCache(t.Context(), storetest.Elastic, auth.CacheRealms, []string{"default_native", "ldap1"})
	want := []auth.NodeFailure{
		{NodeID: "id-0", Name: "node-0", Reason: "could not find active realm [ldap1]"},
		{NodeID: "id-1", Name: "node-1", Reason: "connection refused"},
	}
	if err != nil || !reflect.DeepEqual(got.Nodes.Failures, want) || len(got.Names) != 0 {
		t.Errorf("%+v, %v", got, err)
	}
	here.ExpectNoHashNeeded(storetest.Basic(auth.ReservedUser, storetest.Password))
	if _, err := here.Topics()["clear_realm_cache"](t.Context(), []byte("<html>")); err == nil {
		t.Error("a malformed question was answered")
	}
}

// There is no such cache, so the result only lists the nodes.
func TestTheCachesOfRolesAndPrivilegesAreAlwaysClear(t *testing.T) {
	here, there := storetest.TwoNodes(t)
	there.Dead = true
	for _, cache := range []auth.Cache{auth.CacheRoles, auth.CachePrivileges} {
		got, err := here.ClearCache(t.Context(), storetest.Elastic, cache, []string{"anything"})
		if err != nil || got.Nodes.Successful != 1 || got.Nodes.Failed != 1 || !reflect.DeepEqual(got.Names, map[string]string{"id-0": "node-0"}) {
			t.Errorf("%+v, %v", got, err)
		}
	}
}
