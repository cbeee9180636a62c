package security

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/servicetest"
	"jeton/model/account"
	"jeton/model/token"
)

const worker = "apps/worker"

// role puts a native role with cluster privileges.
func (n *node) role(name string, cluster ...string) {
	n.world.T.Helper()
	text := fmt.Sprintf(`{"cluster":["%s"]}`, strings.Join(cluster, `","`))
	if _, _, err := n.AsNode().Propose(n.world.T.Context(), &fsm.PutRole{Role: fsm.Role{Name: name, Descriptor: []byte(text)}}); err != nil {
		n.world.T.Fatal(err)
	}
}

// user creates a native user and returns its identity.
func (n *node) user(name string, roles ...string) Identity {
	n.world.T.Helper()
	n.propose(&fsm.PutUser{User: fsm.User{Name: name, ID: "id of " + name, Password: fsm.Sensitive(hashed(n.world, "secret of "+name).Text()), Roles: roles}})
	return n.expectAccepted(basic(name, "secret of "+name))
}

// account puts apps/worker.
func (n *node) account(enabled bool, roles ...string) (created bool) {
	n.world.T.Helper()
	created, err := n.PutServiceAccount(n.world.T.Context(), elastic, "apps", "worker", AccountSettings{Roles: roles, Enabled: enabled})
	if err != nil {
		n.world.T.Fatal(err)
	}
	return created
}

// createOwn makes an index-backed token of apps/worker.
func (n *node) createOwn(name string, o TokenOptions) token.Bearer {
	n.world.T.Helper()
	created, err := n.CreateServiceToken(n.world.T.Context(), elastic, "apps", "worker", name, o)
	if err != nil {
		n.world.T.Fatal(err)
	}
	return n.world.bearer(created)
}

// threeNodes is a founded cluster with the role watcher.
func threeNodes(t *testing.T) (here, there, elsewhere *node) {
	t.Helper()
	w := newWorld(t)
	here, there, elsewhere = w.node(), w.node(), w.node()
	here.bootstrap()
	here.role("watcher", "monitor")
	return here, there, elsewhere
}

func TestATokenOfAUserManagedAccountWorksOnEveryNode(t *testing.T) {
	here, there, elsewhere := threeNodes(t)
	here.account(true, "watcher")
	b := there.createOwn("token1", TokenOptions{})
	for _, n := range []*node{here, there, elsewhere} {
		who := n.expectAccepted(presented(b))
		full := "User-managed service account - apps/worker"
		if who.Username != worker || !slices.Equal(who.Roles, []string{"watcher"}) || *who.FullName != full ||
			string(who.Metadata) != `{"_user_managed_service_account":true}` || *who.Token != (TokenRef{"token1", TokenTypeIndex}) {
			t.Errorf("the token is %+v", who)
		}
		if !who.May(account.ActionHealth) || who.May(account.ActionRemoveNode) {
			t.Error("the account may not what its role grants, or more")
		}
	}
}

func TestPuttingAnAccountReportsWhetherItIsNew(t *testing.T) {
	here, there, _ := threeNodes(t)
	if !here.account(true, "watcher") {
		t.Error("a new account is not reported as created")
	}
	if there.account(true, "watcher") || there.account(true) || there.account(false) {
		t.Error("an account is created that was there")
	}
}

func TestATokenOfADisabledAccountStopsAtOnce(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.account(true, "watcher")
	b := here.createOwn("token1", TokenOptions{})
	there.account(false, "watcher")
	there.expectRefused(presented(b), badToken(worker, "token1"))
	here.catchUpNow()
	here.expectRefused(presented(b), badToken(worker, "token1"))

	there.account(true, "watcher")
	here.expectAccepted(presented(b))
}

func TestAnAccountWithTokensIsDeletedOnlyByForce(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.account(true, "watcher")
	b := here.createOwn("token1", TokenOptions{})
	there.catchUpNow()
	there.expectAccepted(presented(b))

	_, err := there.DeleteServiceAccount(t.Context(), elastic, "apps", "worker", false)
	expectError(t, err, &ArgumentError{"cannot delete service account [apps/worker] because it has service tokens; " +
		"delete the tokens first, or set force=true to delete the account and leave its tokens in place"})
	there.expectAccepted(presented(b))

	if found, err := there.DeleteServiceAccount(t.Context(), elastic, "apps", "worker", true); !found || err != nil {
		t.Errorf("found %v, %v", found, err)
	}
	there.expectRefused(presented(b), badToken(worker, "token1"))
	if found, err := there.DeleteServiceAccount(t.Context(), elastic, "apps", "worker", true); found || err != nil {
		t.Errorf("found %v, %v", found, err)
	}
}

func TestANewAccountDoesNotInheritLeftoverTokens(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.account(true, "watcher")
	b := here.createOwn("token1", TokenOptions{})
	if _, err := here.DeleteServiceAccount(t.Context(), elastic, "apps", "worker", true); err != nil {
		t.Fatal(err)
	}
	_, err := there.PutServiceAccount(t.Context(), elastic, "apps", "worker", AccountSettings{})
	expectError(t, err, &ArgumentError{"cannot create service account [apps/worker] because it has leftover service tokens; delete the tokens first"})

	if found, err := there.DeleteServiceToken(t.Context(), elastic, "apps", "worker", "token1"); !found || err != nil {
		t.Errorf("found %v, %v", found, err)
	}
	if !there.account(true, "watcher") {
		t.Error("the account is not new")
	}
	there.expectRefused(presented(b), badToken(worker, "token1"))
}

func TestAllFaultsOfAnAccountAreReportedAtOnce(t *testing.T) {
	n := oneNode(t)
	name := account.CheckServiceName("elastic", "-")
	roles := account.CheckName("role", " x").Error()
	_, err := n.PutServiceAccount(t.Context(), elastic, "elastic", "-", AccountSettings{
		Roles: append(slices.Repeat([]string{"viewer"}, 999), " x", " y"), Description: new(strings.Repeat("😀", 500) + "x"),
	})
	expectError(t, err, &ValidationError{append(name, roles,
		"a service account may not have more than 1000 roles, but [1001] were given",
		"a service account description may not be more than 1000 characters long, but [1001] were given")})
	_, err = n.DeleteServiceAccount(t.Context(), elastic, "elastic", "-", true)
	expectError(t, err, &ValidationError{name})
	n.Log.ExpectTrips(0, 0)
}

func TestManageSecurityCanGiveAnyRoleToAnAccount(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.role("guard", "manage_security")
	who := here.user("joe", "guard")
	if _, err := there.PutServiceAccount(t.Context(), who, "apps", "worker", AccountSettings{Roles: []string{"superuser", "absent", "superuser"}}); err != nil {
		t.Fatal(err)
	}
	a, _ := there.state.Current().ServiceAccount(worker)
	if want := []string{"absent", "superuser"}; !slices.Equal(a.Roles, want) {
		t.Errorf("the roles are %v, want %v", a.Roles, want)
	}
	created, err := here.CreateServiceToken(t.Context(), who, "apps", "worker", "token1", TokenOptions{})
	if err != nil {
		t.Fatalf("a token of a disabled account: %v", err)
	}
	b := here.world.bearer(created)
	here.expectRefused(presented(b), badToken(worker, "token1"))
	here.account(true, "superuser")
	if who := there.expectAccepted(presented(b)); !who.May(account.ActionRemoveNode) {
		t.Error("the account may not what its role grants")
	}
}

func TestAnAccountMayHaveARoleThatDoesNotExistYet(t *testing.T) {
	n := oneNode(t)
	n.account(true, "later")
	b := n.createOwn("token1", TokenOptions{})
	if who := n.expectAccepted(presented(b)); who.May(account.ActionHealth) {
		t.Error("a role that does not exist grants something")
	}
	n.role("later", "monitor")
	if who := n.expectAccepted(presented(b)); !who.May(account.ActionHealth) {
		t.Error("the account may not what its role has come to grant")
	}
}

func TestManageServiceAccountDoesNotAllowCreatingAccounts(t *testing.T) {
	n := oneNode(t)
	n.role("manager", "manage_service_account")
	who := n.user("joe", "manager")
	_, err := n.PutServiceAccount(t.Context(), who, "apps", "worker", AccountSettings{})
	refused, ok := errors.AsType[*PermissionError](err)
	if !ok || refused.Action != account.ActionPutServiceAccount {
		t.Errorf("put: %+v", err)
	}
	if _, err := n.DeleteServiceAccount(t.Context(), who, "apps", "worker", false); !errors.As(err, &refused) {
		t.Errorf("delete: %v", err)
	}
}

func TestAccountsAreListedByType(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.account(false, "watcher")
	here.role("guard", "manage_security")
	joe := here.user("joe", "guard")
	if _, err := here.PutServiceAccount(t.Context(), joe, "apps", "worker", AccountSettings{Roles: []string{"watcher"}}); err != nil {
		t.Fatal(err)
	}
	now := here.Now().UnixMilli()
	own := ServiceAccount{
		Principal: worker, Type: UserManaged, AccountSettings: AccountSettings{Roles: []string{"watcher"}},
		CreatedBy: &Author{"elastic", "reserved", "reserved"}, CreatedAt: now,
		UpdatedBy: &Author{"joe", "default_native", "native"}, UpdatedAt: now,
	}
	for _, c := range []struct {
		namespace, service string
		types              []string
		built, own         bool
	}{
		{"", "", nil, true, false},
		{"", "", []string{BuiltIn}, true, false},
		{"", "", []string{UserManaged}, false, true},
		{"", "", []string{UserManaged, BuiltIn}, true, true},
		{"apps", "", []string{UserManaged, BuiltIn}, false, true},
		{"apps", "worker", []string{UserManaged}, false, true},
		{"apps", "worker", nil, false, true},
		{"apps", "other", []string{UserManaged}, false, false},
	} {
		list, err := there.ServiceAccounts(t.Context(), elastic, c.namespace, c.service, c.types)
		if list == nil || err != nil {
			t.Fatalf("%v, %v", list, err)
		}
		listed := map[string]ServiceAccount{}
		for _, a := range list {
			listed[a.Principal] = a
		}
		kibana, built := listed["elastic/kibana"]
		got, there := listed[worker]
		if built != c.built || there != c.own || there && !reflect.DeepEqual(got, own) {
			t.Errorf("%+v: %+v", c, list)
		}
		if built && (kibana.Type != BuiltIn || kibana.Role == nil) {
			t.Errorf("kibana is %+v", kibana)
		}
		if !slices.IsSortedFunc(list, func(a, b ServiceAccount) int { return strings.Compare(a.Principal, b.Principal) }) {
			t.Error("the list is not sorted")
		}
	}
	_, err := there.ServiceAccounts(t.Context(), elastic, "", "", []string{"managed"})
	expectError(t, err, &ArgumentError{"invalid type value [managed]; must be one of [built_in, user_managed]"})
	_, err = there.ServiceAccounts(t.Context(), elastic, "", "", []string{})
	expectError(t, err, &ValidationError{[]string{"type must name at least one of [built_in, user_managed]"}})
}

func TestAQueryFindsUserManagedAccountsByTheirFields(t *testing.T) {
	here, there, _ := threeNodes(t)
	here.account(false, "watcher")
	if _, err := here.PutServiceAccount(t.Context(), elastic, "jobs", "worker", AccountSettings{Enabled: true, Description: new("Nightly exports")}); err != nil {
		t.Fatal(err)
	}
	for body, want := range map[string][]string{
		``: {"apps/worker", "jobs/worker"},
		`{"query":{"term":{"username":"apps/worker"}}}`:           {"apps/worker"},
		`{"query":{"prefix":{"username":"jobs/"}}}`:               {"jobs/worker"},
		`{"query":{"match":{"description":"exports"}}}`:           {"jobs/worker"},
		`{"query":{"term":{"created_by.realm_type":"reserved"}}}`: {"apps/worker", "jobs/worker"},
		`{"query":{"range":{"created_at":{"gt":1}}}}`:             {"apps/worker", "jobs/worker"},
		`{"query":{"exists":{"field":"updated_at"}}}`:             nil,
		`{"query":{"term":{"roles":"watcher"}}}`:                  {"apps/worker"},
		`{"query":{"term":{"enabled":true}}}`:                     {"jobs/worker"},
		`{"query":{"term":{"username":"elastic/kibana"}}}`:        nil,
		`{"sort":[{"username":{"order":"desc"}}],"size":1}`:       {"jobs/worker"},
	} {
		page, err := there.QueryServiceAccounts(t.Context(), elastic, []byte(body))
		var got []string
		for _, hit := range page.Hits {
			got = append(got, hit.Value.Principal)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: %v, %v; want %v", body, got, err, want)
		}
	}
	if _, err := there.QueryServiceAccounts(t.Context(), elastic, []byte(`{"query":{"term":{"password":"x"}}}`)); err == nil {
		t.Error("a field that accounts do not have is queried")
	}
}

func TestAPutOrDeleteOfAnAccountWithADroppedOutcomeIsUnknown(t *testing.T) {
	n := oneNode(t)
	n.world.ForgetNext(servicetest.AlreadyCommitted)
	if created, err := n.PutServiceAccount(t.Context(), elastic, "apps", "worker", AccountSettings{}); created || !errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("put: created %v, %v", created, err)
	}
	n.world.ForgetNext(servicetest.AlreadyCommitted)
	if found, err := n.DeleteServiceAccount(t.Context(), elastic, "apps", "worker", false); found || !errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("delete: found %v, %v", found, err)
	}
}

func TestServiceAccountsNeedTLSInProduction(t *testing.T) {
	w := newWorld(t)
	n := w.node(fileLine(w, "on-file", "the secret of the file"))
	n.bootstrap()
	n.account(true)
	inIndex, own := n.create("token1"), n.createOwn("token1", TokenOptions{})
	n.requireTLS = true
	n.Log.ExpectTrips(3, 0)

	ctx := t.Context()
	for name, err := range map[string]error{
		"create service account token":    second(n.CreateServiceToken(ctx, elastic, "", "", "", TokenOptions{})),
		"delete service account token":    second(n.DeleteServiceToken(ctx, elastic, "", "", "")),
		"rotate service account token":    second(n.RotateServiceToken(ctx, elastic, "", "", "", nil)),
		"get service account credentials": second(n.Credentials(ctx, elastic, "elastic", "kibana", true)),
		"put service account":             second(n.PutServiceAccount(ctx, elastic, "", "", AccountSettings{})),
		"delete service account":          second(n.DeleteServiceAccount(ctx, elastic, "", "", true)),
		"get service accounts":            second(n.ServiceAccounts(ctx, elastic, "", "", nil)),
	} {
		expectError(t, err, &TLSRequiredError{name})
		if want := "[" + name + "] requires TLS for the HTTP interface"; err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
	}
	expectError(t, second(n.AllCredentials(ctx, elastic, 0)), &TLSRequiredError{"get service account credentials"})
	expectError(t, second(n.QueryServiceAccounts(ctx, elastic, nil)), &TLSRequiredError{"get service accounts"})

	notTried := &AuthenticationError{Kind: NotTried, Cause: &TLSRequiredError{"service account authentication"}}
	n.expectRefused(presented(inIndex), notTried)
	n.expectRefused(presented(own), notTried)
	n.expectRefused(bearer(fleet, "on-file", "the secret of the file"), notTried)
	n.Log.ExpectTrips(0, 0)
	n.expectAccepted(basic(ReservedUser, password))
}

// expectSame is expectError for a wanted error whose type is not known.
func expectSame(t testing.TB, err, want error) {
	t.Helper()
	if !reflect.DeepEqual(asTold(err), asTold(want)) {
		t.Errorf("error %#v, want %#v", err, want)
	}
}

func second[T any](_ T, err error) error { return err }
