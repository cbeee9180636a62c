package auth_test

import (
	"errors"
	"slices"
	"testing"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/account"
	"jeton/store/query"
	"jeton/store/records"
	"jeton/store/tokens"
)

func TestADelegateManagesItsAccountsAndNoOthers(t *testing.T) {
	n, ann := storetest.Shop(t)
	ctx := t.Context()
	storetest.ExpectPermitted(t, n.PutAs(storetest.Elastic, "billing/api"), n.PutAs(ann, "shop/api", "shop-read", "shop-later"), n.TokenAs(ann, "shop/api", "a"))
	for name, do := range map[string]func(namespace string) error{
		"put":    func(ns string) error { return n.PutAs(ann, ns+"/api") },
		"create": func(ns string) error { return n.TokenAs(ann, ns+"/api", "b") },
		"rotate": func(ns string) error { _, err := n.RotateServiceToken(ctx, ann, ns, "api", "a", nil); return err },
		"revoke": func(ns string) error { _, err := n.DeleteServiceToken(ctx, ann, ns, "api", "c"); return err },
		"list":   func(ns string) error { _, err := n.Credentials(ctx, ann, ns, "api", true); return err },
		"clear":  func(ns string) error { _, err := n.ClearTokenCache(ctx, ann, ns, "api", nil); return err },
		"delete": func(ns string) error { _, err := n.DeleteServiceAccount(ctx, ann, ns, "old", true); return err },
	} {
		t.Run(name, func(t *testing.T) {
			storetest.ExpectPermitted(t, do("shop"))
			storetest.ExpectOutside(t, do("billing"), "is not delegated")
		})
	}
	if _, err := n.ClearCache(ctx, ann, auth.CacheRealms, nil); !storetest.IsPermissionError(err) {
		t.Errorf("clearing the caches of the realms: %v", err)
	}
}

func TestBuiltInAccountsAreNeverDelegated(t *testing.T) {
	n := storetest.OneNode(t)
	n.StoreRole("any", storetest.Delegating(`"*"`, `"*"`))
	ann := n.User("ann", "any")
	if err := n.TokenAs(ann, storetest.Fleet, "a"); !storetest.IsPermissionError(err) {
		t.Error(err)
	}
	_, err := n.Credentials(t.Context(), ann, "elastic", "fleet-server", false)
	storetest.ExpectOutside(t, err, "is not delegated")
	storetest.ExpectOutside(t, n.PutAs(ann, "shop/api", "superuser"), "has a delegation or administers security")
}

func TestDelegationsAreNotMixed(t *testing.T) {
	n, _ := storetest.Shop(t)
	n.StoreRole("billing-admin", storetest.Delegating(`"billing/*","/shop/sh[a-z]+/"`, `"billing-*"`))
	bob := n.User("bob", "shop-admin", "billing-admin")
	storetest.ExpectPermitted(t, n.PutAs(bob, "billing/api", "billing-read"), n.PutAs(bob, "shop/shared", "billing-read"))
	storetest.ExpectOutside(t, n.PutAs(bob, "shop/api", "billing-read"), "may not grant the role [billing-read]")
	storetest.ExpectOutside(t, n.PutAs(bob, "shop/shared", "billing-read", "shop-read"), "none of its delegations alone")
}

func TestARoleThatLeadsOutOfTheDelegationCannotBeGranted(t *testing.T) {
	n, ann := storetest.Shop(t)
	for _, role := range []string{
		`{"cluster":["manage_security"]}`, `{"cluster":["manage_service_account"]}`,
		`{"cluster":["cluster:admin/xpack/security/user/change_password"]}`,
		`{"cluster":["cluster:admin/xpack/security/user_managed_service_account/trust/*"]}`,
		storetest.Delegating(`"shop*"`, `"shop-*"`), storetest.Delegating(`"shop/*"`, `"*"`), storetest.Delegating(`"/shop/.*|billing/.*/"`, ``),
		storetest.Delegating(`"shop/*"`, `"shop-*"`), storetest.Delegating(`"shop/web-*"`, `"shop-read"`),
	} {
		n.StoreRole("shop-other", role)
		storetest.ExpectOutside(t, n.PutAs(ann, "shop/api", "shop-other"), "has a delegation or administers security")
	}
	n.StoreRole("shop-other", `{"cluster":["monitor","read_security"]}`)
	storetest.ExpectPermitted(t, n.PutAs(ann, "shop/api", "shop-other"))
}

func TestADelegateGetsNoCredentialOfAnAccountWithAStrongerRole(t *testing.T) {
	n, ann := storetest.Shop(t)
	storetest.ExpectPermitted(t, n.PutAs(storetest.Elastic, "shop/api", "billing-read"), n.TokenAs(storetest.Elastic, "shop/api", "a"))
	storetest.ExpectOutside(t, n.TokenAs(ann, "shop/api", "b"), "an administrator must issue")
	_, err := n.RotateServiceToken(t.Context(), ann, "shop", "api", "a", nil)
	storetest.ExpectOutside(t, err, "[billing-read]")
	storetest.ExpectOutside(t, n.PutAs(ann, "shop/api", "billing-read"), "[billing-read]")

	_, err = n.DeleteServiceToken(t.Context(), ann, "shop", "api", "a")
	storetest.ExpectPermitted(t, err, n.PutAs(ann, "shop/api", "shop-read"), n.TokenAs(ann, "shop/api", "b"))
}

func TestADelegatedChangeIsJudgedByTheStateInWhichItIsApplied(t *testing.T) {
	strong := fsm.Role{Name: "shop-read", Descriptor: []byte(`{"cluster":["all"]}`)}
	for name, race := range map[string]struct {
		first     fsm.Command
		permitted bool
	}{
		"the account gets a strong role": {&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/api", Roles: []string{"superuser"}}}, false},
		"its role becomes strong":        {&fsm.PutRole{Role: strong}, false},
		"its role gets a delegation":     {&fsm.PutRole{Role: fsm.Role{Name: "shop-read", Descriptor: []byte(storetest.Delegating(`"shop/*"`, ``))}}, false},
		"the delegation is withdrawn":    {&fsm.DeleteRole{Name: "shop-admin"}, false},
		"it gets another permitted role": {&fsm.PutServiceAccount{Account: fsm.ServiceAccount{Name: "shop/api", Roles: []string{"shop-write"}}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			n, ann := storetest.Shop(t)
			storetest.ExpectPermitted(t, n.PutAs(ann, "shop/api", "shop-read"))
			n.Meanwhile(race.first)
			err := n.TokenAs(ann, "shop/api", "a")
			_, created := n.State.Current().ServiceToken("shop/api", "a")
			if created != race.permitted || storetest.IsPermissionError(err) == race.permitted {
				t.Errorf("created: %v, error: %v", created, err)
			}
		})
	}
}

// accountsSeenBy returns the accounts that any list shows to the caller, or nil if it is refused.
func accountsSeenBy(n *storetest.Node, who auth.Identity) (seen []string) {
	t, ctx := n.World.T, n.World.T.Context()
	accounts, err := n.ServiceAccounts(ctx, who, "", "", []string{records.BuiltIn, records.UserManaged})
	if storetest.IsPermissionError(err) {
		return nil
	}
	found, searchErr := n.SearchServiceAccounts(ctx, who, query.NameSearch{Limit: 1000})
	queried, queryErr := n.QueryServiceAccounts(ctx, who, []byte(`{"size":1000}`))
	all, listErr := n.AllCredentials(ctx, who, 0)
	page, pageErr := n.SearchTokens(ctx, who, tokens.TokenSearch{Limit: 1000})
	other, otherErr := n.SearchTokens(ctx, who, tokens.TokenSearch{Account: "billing/api", Limit: 1000})
	uses, usesErr := n.TokenUsesOf(ctx, who, nil)
	named, namedErr := n.TokenUsesOf(ctx, who, []string{"billing/api", storetest.Fleet})
	if err := errors.Join(err, searchErr, queryErr, listErr, pageErr, otherErr, usesErr, namedErr); err != nil {
		t.Fatal(err)
	}
	if found.Total != len(accounts) || queried.Total != len(queried.Hits) || page.Total != len(all) || other.Total != len(other.Tokens) {
		t.Errorf("a total counts what is not shown")
	}
	for _, hit := range queried.Hits {
		accounts = append(accounts, hit.Value)
	}
	for _, a := range append(accounts, found.Items...) {
		seen = append(seen, a.Principal)
	}
	for _, token := range slices.Concat(all, page.Tokens, other.Tokens) {
		seen = append(seen, token.Account)
	}
	for _, m := range []map[string]tokens.TokenUse{uses, named} {
		for principal := range m {
			seen = append(seen, principal)
		}
	}
	slices.Sort(seen)
	return slices.Compact(seen)
}

func TestOtherAccountsAreAbsentFromEveryList(t *testing.T) {
	n, ann := storetest.Shop(t)
	for _, principal := range []string{"billing/api", "shop/api", "shop2/api"} {
		storetest.ExpectPermitted(t, n.PutAs(storetest.Elastic, principal), n.TokenAs(storetest.Elastic, principal, "a"))
	}
	n.CreateToken("a")
	if seen := accountsSeenBy(n, ann); !slices.Equal(seen, []string{"shop/api"}) {
		t.Error(seen)
	}
	n.StoreRole("shop-root", `{"cluster":["all"]}`)
	if roles, err := n.RoleNames(t.Context(), ann); err != nil || !slices.Equal(roles, []string{"shop-read"}) {
		t.Error(roles, err)
	}
}

func TestADelegationIsShownAndIsNoClusterPrivilege(t *testing.T) {
	n, ann := storetest.Shop(t)
	held, err := n.UserPrivileges(t.Context(), ann)
	if err != nil || len(held.Global) != 1 || !slices.Equal(held.Global[0]["service_account"]["manage"]["roles"], []string{"shop-*"}) {
		t.Error(held, err)
	}
	if n.HasPrivilege(ann, account.PrivilegesRequest{Cluster: []string{account.ActionPutServiceAccount}}).HasAll {
		t.Error("ann may put every account")
	}
}

func TestAMalformedDelegationIsRefused(t *testing.T) {
	for _, role := range []string{
		storetest.Delegating(``, `"a"`), storetest.Delegating(`""`, ``), storetest.Delegating(`"/shop"`, ``), storetest.Delegating(`"shop/*"`, `"/(/"`),
		`{"global":{"service_account":{"manage":{"names":["shop/*"]}}}}`,
		`{"global":{"service_account":{"manage":{"names":["shop/*"],"roles":[],"applications":[]}}}}`,
	} {
		if _, err := account.ParseDescriptor(account.NewWork(t.Context()), []byte(role)); err == nil {
			t.Errorf("%s was accepted", role)
		}
	}
}
