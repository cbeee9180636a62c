package records_test

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"jeton/auth"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/model/trust"
	"jeton/store"
	"jeton/store/records"
	"jeton/store/tokens"
)

func TestATokenOfAUserManagedAccountWorksOnEveryNode(t *testing.T) {
	here, there, elsewhere := storetest.ThreeNodes(t)
	here.PutWorker(true, "watcher")
	b := there.CreateOwn("token1", tokens.TokenOptions{})
	for _, n := range []*storetest.Node{here, there, elsewhere} {
		who := n.ExpectAccepted(storetest.Presented(b))
		full := "User-managed service account - apps/worker"
		if who.Username != storetest.Worker || !slices.Equal(who.Roles, []string{"watcher"}) || *who.FullName != full ||
			string(who.Metadata) != `{"_user_managed_service_account":true}` || *who.Token != (auth.TokenRef{Name: "token1", Type: auth.TokenTypeIndex}) {
			t.Errorf("the token is %+v", who)
		}
		if !who.May(account.ActionHealth) || who.May(account.ActionRemoveNode) {
			t.Error("the account may not what its role grants, or more")
		}
	}
}

func TestPuttingAnAccountReportsWhetherItIsNew(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	if !here.PutWorker(true, "watcher") {
		t.Error("a new account is not reported as created")
	}
	if there.PutWorker(true, "watcher") || there.PutWorker(true) || there.PutWorker(false) {
		t.Error("an account is created that was there")
	}
}

func TestATokenOfADisabledAccountStopsAtOnce(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.PutWorker(true, "watcher")
	b := here.CreateOwn("token1", tokens.TokenOptions{})
	there.PutWorker(false, "watcher")
	there.ExpectRefused(storetest.Presented(b), storetest.BadToken(storetest.Worker, "token1"))
	here.CatchUpNow()
	here.ExpectRefused(storetest.Presented(b), storetest.BadToken(storetest.Worker, "token1"))

	there.PutWorker(true, "watcher")
	here.ExpectAccepted(storetest.Presented(b))
}

func TestAnAccountWithTokensIsDeletedOnlyByForce(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.PutWorker(true, "watcher")
	b := here.CreateOwn("token1", tokens.TokenOptions{})
	there.CatchUpNow()
	there.ExpectAccepted(storetest.Presented(b))

	_, err := there.DeleteServiceAccount(t.Context(), storetest.Elastic, "apps", "worker", false)
	storetest.ExpectError(t, err, &auth.ArgumentError{Reason: "cannot delete service account [apps/worker] because it has service tokens; " +
		"delete the tokens first, or set force=true to delete the account and leave its tokens in place"})
	there.ExpectAccepted(storetest.Presented(b))

	if found, err := there.DeleteServiceAccount(t.Context(), storetest.Elastic, "apps", "worker", true); !found || err != nil {
		t.Errorf("found %v, %v", found, err)
	}
	there.ExpectRefused(storetest.Presented(b), storetest.BadToken(storetest.Worker, "token1"))
	if found, err := there.DeleteServiceAccount(t.Context(), storetest.Elastic, "apps", "worker", true); found || err != nil {
		t.Errorf("found %v, %v", found, err)
	}
}

func TestANewAccountDoesNotInheritLeftoverTokens(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.PutWorker(true, "watcher")
	b := here.CreateOwn("token1", tokens.TokenOptions{})
	if _, err := here.DeleteServiceAccount(t.Context(), storetest.Elastic, "apps", "worker", true); err != nil {
		t.Fatal(err)
	}
	_, err := there.PutServiceAccount(t.Context(), storetest.Elastic, "apps", "worker", records.AccountSettings{})
	storetest.ExpectError(t, err, &auth.ArgumentError{Reason: "cannot create service account [apps/worker] because it has leftover service tokens; delete the tokens first"})

	if found, err := there.DeleteServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "token1"); !found || err != nil {
		t.Errorf("found %v, %v", found, err)
	}
	if !there.PutWorker(true, "watcher") {
		t.Error("the account is not new")
	}
	there.ExpectRefused(storetest.Presented(b), storetest.BadToken(storetest.Worker, "token1"))
}

func TestAllFaultsOfAnAccountAreReportedAtOnce(t *testing.T) {
	n := storetest.OneNode(t)
	name := account.CheckServiceName("elastic", "-")
	roles := account.CheckName("role", " x").Error()
	_, err := n.PutServiceAccount(t.Context(), storetest.Elastic, "elastic", "-", records.AccountSettings{
		Roles: append(slices.Repeat([]string{"viewer"}, 999), " x", " y"), Description: new(strings.Repeat("😀", 500) + "x"),
	})
	storetest.ExpectError(t, err, &auth.ValidationError{Reasons: append(name, roles,
		"a service account may not have more than 1000 roles, but [1001] were given",
		"a service account description may not be more than 1000 characters long, but [1001] were given")})
	_, err = n.DeleteServiceAccount(t.Context(), storetest.Elastic, "elastic", "-", true)
	storetest.ExpectError(t, err, &auth.ValidationError{Reasons: name})
	n.Log.ExpectTrips(0, 0)
}

func TestManageSecurityCanGiveAnyRoleToAnAccount(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.Role("guard", "manage_security")
	who := here.User("joe", "guard")
	if _, err := there.PutServiceAccount(t.Context(), who, "apps", "worker", records.AccountSettings{Roles: []string{"superuser", "absent", "superuser"}}); err != nil {
		t.Fatal(err)
	}
	a, _ := there.State.Current().ServiceAccount(storetest.Worker)
	if want := []string{"absent", "superuser"}; !slices.Equal(a.Roles, want) {
		t.Errorf("the roles are %v, want %v", a.Roles, want)
	}
	created, err := here.CreateServiceToken(t.Context(), who, "apps", "worker", "token1", tokens.TokenOptions{})
	if err != nil {
		t.Fatalf("a token of a disabled account: %v", err)
	}
	b := here.World.BearerOf(created)
	here.ExpectRefused(storetest.Presented(b), storetest.BadToken(storetest.Worker, "token1"))
	here.PutWorker(true, "superuser")
	if who := there.ExpectAccepted(storetest.Presented(b)); !who.May(account.ActionRemoveNode) {
		t.Error("the account may not what its role grants")
	}
}

func TestAnAccountMayHaveARoleThatDoesNotExistYet(t *testing.T) {
	n := storetest.OneNode(t)
	n.PutWorker(true, "later")
	b := n.CreateOwn("token1", tokens.TokenOptions{})
	if who := n.ExpectAccepted(storetest.Presented(b)); who.May(account.ActionHealth) {
		t.Error("a role that does not exist grants something")
	}
	n.Role("later", "monitor")
	if who := n.ExpectAccepted(storetest.Presented(b)); !who.May(account.ActionHealth) {
		t.Error("the account may not what its role has come to grant")
	}
}

func TestManageServiceAccountDoesNotAllowCreatingAccounts(t *testing.T) {
	n := storetest.OneNode(t)
	n.Role("manager", "manage_service_account")
	who := n.User("joe", "manager")
	_, err := n.PutServiceAccount(t.Context(), who, "apps", "worker", records.AccountSettings{})
	refused, ok := errors.AsType[*auth.PermissionError](err)
	if !ok || refused.Action != account.ActionPutServiceAccount {
		t.Errorf("put: %+v", err)
	}
	if _, err := n.DeleteServiceAccount(t.Context(), who, "apps", "worker", false); !errors.As(err, &refused) {
		t.Errorf("delete: %v", err)
	}
}

func TestAccountsAreListedByType(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.PutWorker(false, "watcher")
	here.Role("guard", "manage_security")
	joe := here.User("joe", "guard")
	if _, err := here.PutServiceAccount(t.Context(), joe, "apps", "worker", records.AccountSettings{Roles: []string{"watcher"}}); err != nil {
		t.Fatal(err)
	}
	now := here.Now().UnixMilli()
	own := records.ServiceAccount{
		Principal: storetest.Worker, Type: records.UserManaged, AccountSettings: records.AccountSettings{Roles: []string{"watcher"}},
		CreatedBy: &records.Author{"elastic", "reserved", "reserved"}, CreatedAt: now,
		UpdatedBy: &records.Author{"joe", "default_native", "native"}, UpdatedAt: now,
	}
	for _, c := range []struct {
		namespace, service string
		types              []string
		built, own         bool
	}{
		{"", "", nil, true, false},
		{"", "", []string{records.BuiltIn}, true, false},
		{"", "", []string{records.UserManaged}, false, true},
		{"", "", []string{records.UserManaged, records.BuiltIn}, true, true},
		{"apps", "", []string{records.UserManaged, records.BuiltIn}, false, true},
		{"apps", "worker", []string{records.UserManaged}, false, true},
		{"apps", "worker", nil, false, true},
		{"apps", "other", []string{records.UserManaged}, false, false},
	} {
		list, err := there.ServiceAccounts(t.Context(), storetest.Elastic, c.namespace, c.service, c.types)
		if list == nil || err != nil {
			t.Fatalf("%v, %v", list, err)
		}
		listed := map[string]records.ServiceAccount{}
		for _, a := range list {
			listed[a.Principal] = a
		}
		kibana, built := listed["elastic/kibana"]
		got, there := listed[storetest.Worker]
		if built != c.built || there != c.own || there && !reflect.DeepEqual(got, own) {
			t.Errorf("%+v: %+v", c, list)
		}
		if built && (kibana.Type != records.BuiltIn || kibana.Role == nil) {
			t.Errorf("kibana is %+v", kibana)
		}
		if !slices.IsSortedFunc(list, func(a, b records.ServiceAccount) int { return strings.Compare(a.Principal, b.Principal) }) {
			t.Error("the list is not sorted")
		}
	}
	_, err := there.ServiceAccounts(t.Context(), storetest.Elastic, "", "", []string{"managed"})
	storetest.ExpectError(t, err, &auth.ArgumentError{Reason: "invalid type value [managed]; must be one of [built_in, user_managed]"})
	_, err = there.ServiceAccounts(t.Context(), storetest.Elastic, "", "", []string{})
	storetest.ExpectError(t, err, &auth.ValidationError{Reasons: []string{"type must name at least one of [built_in, user_managed]"}})
}

func TestAQueryFindsUserManagedAccountsByTheirFields(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.PutWorker(false, "watcher")
	if _, err := here.PutServiceAccount(t.Context(), storetest.Elastic, "jobs", "worker", records.AccountSettings{Enabled: true, Description: new("Nightly exports")}); err != nil {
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
		page, err := there.QueryServiceAccounts(t.Context(), storetest.Elastic, []byte(body))
		var got []string
		for _, hit := range page.Hits {
			got = append(got, hit.Value.Principal)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: %v, %v; want %v", body, got, err, want)
		}
	}
	if _, err := there.QueryServiceAccounts(t.Context(), storetest.Elastic, []byte(`{"query":{"term":{"password":"x"}}}`)); err == nil {
		t.Error("a field that accounts do not have is queried")
	}
}

func TestAPutOrDeleteOfAnAccountWithADroppedOutcomeIsUnknown(t *testing.T) {
	n := storetest.OneNode(t)
	n.World.ForgetNext(clustertest.AlreadyCommitted)
	if created, err := n.PutServiceAccount(t.Context(), storetest.Elastic, "apps", "worker", records.AccountSettings{}); created || !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Errorf("put: created %v, %v", created, err)
	}
	n.World.ForgetNext(clustertest.AlreadyCommitted)
	if found, err := n.DeleteServiceAccount(t.Context(), storetest.Elastic, "apps", "worker", false); found || !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Errorf("delete: found %v, %v", found, err)
	}
}

func TestServiceAccountsNeedTLSInProduction(t *testing.T) {
	w := storetest.NewWorld(t)
	n := w.AddNode(storetest.FileLine(w, "on-file", "the secret of the file"))
	n.Bootstrap()
	n.PutWorker(true)
	inIndex, own := n.CreateToken("token1"), n.CreateOwn("token1", tokens.TokenOptions{})
	n.RequireTLS = true
	n.Log.ExpectTrips(3, 0)

	ctx := t.Context()
	for name, err := range map[string]error{
		"create service account token":    storetest.Second(n.CreateServiceToken(ctx, storetest.Elastic, "", "", "", tokens.TokenOptions{})),
		"delete service account token":    storetest.Second(n.DeleteServiceToken(ctx, storetest.Elastic, "", "", "")),
		"rotate service account token":    storetest.Second(n.RotateServiceToken(ctx, storetest.Elastic, "", "", "", nil)),
		"get service account credentials": storetest.Second(n.Credentials(ctx, storetest.Elastic, "elastic", "kibana", true)),
		"put service account":             storetest.Second(n.PutServiceAccount(ctx, storetest.Elastic, "", "", records.AccountSettings{})),
		"delete service account":          storetest.Second(n.DeleteServiceAccount(ctx, storetest.Elastic, "", "", true)),
		"get service accounts":            storetest.Second(n.ServiceAccounts(ctx, storetest.Elastic, "", "", nil)),
	} {
		storetest.ExpectError(t, err, &auth.TLSRequiredError{Feature: name})
		if want := "[" + name + "] requires TLS for the HTTP interface"; err.Error() != want {
			t.Errorf("%v, want %s", err, want)
		}
	}
	storetest.ExpectError(t, storetest.Second(n.AllCredentials(ctx, storetest.Elastic, 0)), &auth.TLSRequiredError{Feature: "get service account credentials"})
	storetest.ExpectError(t, storetest.Second(n.QueryServiceAccounts(ctx, storetest.Elastic, nil)), &auth.TLSRequiredError{Feature: "get service accounts"})

	notTried := &auth.AuthenticationError{Kind: auth.NotTried, Cause: &auth.TLSRequiredError{Feature: "service account authentication"}}
	n.ExpectRefused(storetest.Presented(inIndex), notTried)
	n.ExpectRefused(storetest.Presented(own), notTried)
	n.ExpectRefused(storetest.Bearer(storetest.Fleet, "on-file", "the secret of the file"), notTried)
	n.Log.ExpectTrips(0, 0)
	n.ExpectAccepted(storetest.Basic(auth.ReservedUser, storetest.Password))
}

func TestTheFirstTrustGivesADevelopmentClusterItsName(t *testing.T) {
	n := storetest.OneNode(t)
	const address = "http://127.0.0.1:9200"
	n.Reopen(store.Config{DefaultIssuer: address})
	n.StoreIssuer("ci", trust.Issuer{Preset: trust.GitHub})
	if name := n.OAuthIssuer(); name != "" {
		t.Errorf("the cluster is called %q before its first trust", name)
	}
	storetest.ExpectPermitted(t, n.PutTrustAs(storetest.Elastic, storetest.Fleet+"/main", storetest.MainBranch))
	if name := n.OAuthIssuer(); name != address {
		t.Errorf("the cluster is called %q", name)
	}
}
