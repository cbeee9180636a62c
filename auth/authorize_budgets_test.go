package auth_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
	"jeton/model/keyfile"
	"jeton/model/resource"
	"jeton/model/trust"
	"jeton/store/oauth"
	"jeton/store/records"
	"jeton/store/tokens"
)

func fillWithTokens(n *storetest.Node, t *testing.T, who auth.Identity, principal string) int {
	t.Helper()
	return storetest.Fill(t, func(i int) error { return n.TokenAs(who, principal, fmt.Sprint("t", i)) })
}

func TestAFullNamespaceRefusesOnlyItsTeamsAdditions(t *testing.T) {
	n, ann := storetest.Shop(t)
	n.WithIssuer()
	ctx := t.Context()
	n.StoreRole("ads-admin", storetest.Delegating(`"ads/*"`, ``))
	bob := n.User("bob", "ads-admin")
	wide := trust.Trust{Issuer: "ci", Claims: map[string]string{"repository_id": "42", "event_name": "push"}}
	storetest.ExpectPermitted(t, n.PutAs(ann, "shop/api", "shop-read"), n.PutTrustAs(ann, "shop/api/ci", wide),
		n.ServiceAs(ann, storetest.OrdersName, `{"allow": {"a": {"accounts": ["shop/api"]}, "b": {"accounts": ["shop/web"]}}}`))
	n.SetBudget(32 << 10)
	fillWithTokens(n, t, ann, "shop/api")

	_, importErr := n.ImportKeys(ctx, ann, keyfile.Request{Keys: []keyfile.Key{storetest.KeyOf("shop/api", "old", storetest.OldKey)}, DryRun: true})
	rehearsal, err := n.Rehearse(ctx, ann)
	storetest.ExpectPermitted(t, err)
	for _, err := range []error{
		n.PutAs(ann, "shop/web"), n.PutTrustAs(ann, "shop/api/second", wide), n.ServiceAs(ann, "shop/cart", `{}`), importErr,
		n.RehearseAccount(rehearsal, "shop/web", records.AccountSettings{}).Err,
	} {
		testkit.WantError(t, err, "of its budget of 32kb, most of it for tokens")
	}
	storetest.ExpectPermitted(t, n.PutAs(bob, "ads/api"), n.PutAs(storetest.Elastic, "shop/large"), n.ServiceAs(storetest.Elastic, "shop/cart", `{}`))

	// Even far beyond the budget, the team can take access away and renew it.
	n.SetBudget(1 << 10)
	renewed, err := n.RenewServiceToken(ctx, ann, "shop", "api", "t0", tokens.Rotation{Expiration: time.Hour})
	storetest.ExpectPermitted(t, err)
	n.AccessFor(n.World.BearerOf(renewed))
	wide.Claims["ref"] = "main"
	storetest.ExpectPermitted(t,
		n.PutTrustAs(ann, "shop/api/ci", wide),
		n.ServiceAs(ann, storetest.OrdersName, `{"allow": {"a": {"accounts": ["shop/job"]}}}`),
		storetest.Second(n.PutServiceAccount(ctx, ann, "shop", "api", records.AccountSettings{Roles: []string{"shop-read"}})),
		storetest.Second(n.DeleteServiceToken(ctx, ann, "shop", "api", "t1")),
		storetest.Second(n.Delete(ctx, ann, resource.Services, resource.Services.Split(storetest.OrdersName), false)),
		storetest.Second(n.DeleteServiceAccount(ctx, ann, "shop", "api", true)))
}

func TestAFullNamespaceCanNarrowARuleButNotWidenIt(t *testing.T) {
	n, ann := storetest.Shop(t)
	storetest.ExpectPermitted(t, n.PutAs(ann, "shop/api"), n.ServiceAs(ann, storetest.OrdersName, `{"allow": {"a": {"accounts": ["shop/api"]}}}`))
	n.SetBudget(32 << 10)
	fillWithTokens(n, t, ann, "shop/api")

	paths := `"paths": ["/` + strings.Repeat("p", 400) + `"]` // needs more room than a token
	for _, wider := range []string{
		`{"allow": {"a": {"accounts": ["shop/api", "shop/web"], ` + paths + `}}}`,
		`{"allow": {"b": {"accounts": ["shop/api"], ` + paths + `}}}`,
		`{"allow": {"a": {"accounts": ["shop/api"], ` + paths + `}}, "public": ["/healthz"]}`,
		`{"allow": {"a": {"accounts": ["shop/api"], ` + paths + `}}, "mode": "observe"}`,
		`{"allow": {"a": {"accounts": ["shop/api"], ` + paths + `}}, "cors_preflight": true}`,
	} {
		testkit.WantError(t, n.ServiceAs(ann, storetest.OrdersName, wider), "[namespace.budget]")
	}
	storetest.ExpectPermitted(t, n.ServiceAs(ann, storetest.OrdersName, `{"allow": {"a": {"accounts": ["shop/api"], "methods": ["GET"], `+paths+`}}}`))
	storetest.ExpectPermitted(t, n.ServiceAs(ann, storetest.OrdersName, `{"allow": {"a": {"accounts": ["shop/api"], "methods": ["GET"], `+strings.Replace(paths, `"]`, `/open"]`, 1)+`}}}`))
}

func TestFarBeyondItsBudgetATeamIsToldHowToTakeAccessAway(t *testing.T) {
	n, ann := storetest.Shop(t)
	n.WithIssuer()
	ci := trust.Trust{Issuer: "ci", Claims: map[string]string{"repository_id": "42", "event_name": "push"}}
	storetest.ExpectPermitted(t, n.PutAs(ann, "shop/api"), n.PutTrustAs(ann, "shop/api/ci", ci),
		n.ServiceAs(ann, storetest.OrdersName, `{"allow": {"a": {"accounts": ["shop/api"]}}}`))
	n.SetBudget(1 << 10)

	testkit.WantError(t, n.ServiceAs(ann, storetest.OrdersName, `{"allow": {"a": {"accounts": ["shop/api"], "methods": ["GET"]}}}`), "to take access away, remove a rule")
	ci.Claims["ref"], ci.Claims["environment"] = strings.Repeat("r", 1000), strings.Repeat("e", 1000)
	testkit.WantError(t, n.PutTrustAs(ann, "shop/api/ci", ci), "to take access away, delete the trust")
	storetest.ExpectPermitted(t, n.ServiceAs(ann, storetest.OrdersName, `{}`), storetest.Second(n.Delete(t.Context(), ann, resource.Trusts, resource.Trusts.Split("shop/api/ci"), false)))
}

func TestNarrowingTrustsCannotMultiplyTheBudget(t *testing.T) {
	n, ann := storetest.Shop(t)
	n.WithIssuer()
	n.SetBudget(64 << 10)
	storetest.ExpectPermitted(t, n.PutAs(ann, "shop/api"))
	settings := trust.Trust{Issuer: "ci", Claims: map[string]string{"repository_id": "42", "event_name": "push"}}
	put := func(i int) error { return n.PutTrustAs(ann, fmt.Sprint("shop/api/t", i), settings) }
	trusts := storetest.Fill(t, put)
	for i := range 4 {
		settings.Claims[fmt.Sprint("claim", i)] = strings.Repeat("v", 1000)
	}
	if narrowed := storetest.Fill(t, put); narrowed == 0 || narrowed >= trusts {
		t.Errorf("%d of %d trusts were narrowed", narrowed, trusts)
	}
}

func TestTheNamespacesOfOnePatternShareABudget(t *testing.T) {
	for _, pattern := range []string{`shop-*/*`, `shop*`, `*/api`, `shop-?*/a*`, `/shop-[0-9]+/.*/`, `/(shop|store)-.*/`, `*`} {
		t.Run(pattern, func(t *testing.T) {
			n := storetest.OneNode(t)
			n.StoreRole("wide", storetest.Delegating(`"`+pattern+`"`, ``))
			n.StoreRole("narrow", storetest.Delegating(`"shop-999/*"`, ``))
			ann, bob := n.User("ann", "wide"), n.User("bob", "narrow")
			n.SetBudget(16 << 10)
			storetest.ExpectPermitted(t, n.PutAs(bob, "shop-999/api"))
			fillWithTokens(n, t, bob, "shop-999/api")

			storetest.Fill(t, func(i int) error { return n.PutAs(ann, fmt.Sprintf("shop-%d/api", i)) })
			for _, u := range n.Usages(storetest.Elastic) {
				if u.Name != pattern && u.Name != "shop-999" || u.Bytes > 16<<10 || u.Bytes < 15<<10 || len(u.Warnings) != 1 {
					t.Errorf("got %+v, want a budget that is just full", u)
				}
			}
			if seen := n.Usages(bob); len(seen) != 1 || seen[0].Name != "shop-999" {
				t.Errorf("bob sees %+v", seen)
			}
		})
	}
}

func TestAnUpgradedClusterOnlyWarnsUntilTheBudgetIsSet(t *testing.T) {
	testkit.Long(t)
	n := storetest.NewWorld(t).AddNode()
	n.BootstrapAtFirstLevel(n.World.Secret(storetest.Password))
	for _, level := range []int{4, fsm.Level} {
		n.Propose(&fsm.RaiseLevel{Level: level, Members: []string{n.Member.ID}})
	}
	n.StoreRole("shop-admin", storetest.Delegating(`"shop/*"`, ``))
	ann := n.User("ann", "shop-admin")
	for i := range 35 {
		n.StoreService(fmt.Sprint("shop/s", i), `{"description":"`+strings.Repeat("d", 1_000_000)+`"}`)
	}
	storetest.ExpectPermitted(t, n.PutAs(ann, "shop/api"))
	if u := n.Usages(ann)[0]; !strings.Contains(fmt.Sprint(u.Warnings), "uses 104% of its budget of 64mb, most of it for services") {
		t.Errorf("got %+v", u)
	}
	n.SetBudget(64 << 20)
	testkit.WantError(t, n.PutAs(ann, "shop/web"), "[namespace.budget]")
}

func TestImportingAndDeletingKeysFillsTheBudgetWithReceipts(t *testing.T) {
	n, ann := storetest.Shop(t)
	n.SetBudget(4 << 10)
	storetest.ExpectPermitted(t, n.PutAs(ann, "shop/api"))
	storetest.Fill(t, func(i int) error {
		_, err := n.ImportKeys(t.Context(), ann, keyfile.Request{Keys: []keyfile.Key{storetest.KeyOf("shop/api", "old", fmt.Sprint(storetest.OldKey, i))}})
		return errors.Join(err, storetest.Second(n.DeleteServiceToken(t.Context(), ann, "shop", "api", "old")))
	})
	if u := n.Usages(ann)[0]; u.Largest != "receipts" {
		t.Errorf("got %+v", u)
	}
	testkit.WantError(t, n.PutAs(ann, "shop/web"), "the receipts of imported keys cannot be deleted")
	n.SetBudget(8 << 10)
	storetest.ExpectPermitted(t, n.PutAs(ann, "shop/web"))
}

func TestARefusedImportLeavesNoReceiptsOfNativeTokens(t *testing.T) {
	n, ann := storetest.Shop(t)
	storetest.ExpectPermitted(t, n.PutAs(ann, "shop/api"))
	for i := range 50 {
		storetest.ExpectPermitted(t, storetest.Second(n.CreateServiceToken(t.Context(), ann, "shop", "api", fmt.Sprint("t", i), tokens.TokenOptions{})))
	}
	used := n.State.Current().Stored("shop/")
	n.SetBudget(used + 6<<10) // enough for the key, but not for the receipts
	for _, dryRun := range []bool{true, false} {
		_, err := n.ImportKeys(t.Context(), ann, keyfile.Request{DryRun: dryRun, Keys: []keyfile.Key{storetest.KeyOf("shop/api", "old", storetest.OldKey)}})
		testkit.WantError(t, err, "[namespace.budget]")
	}
	if now := n.State.Current().Stored("shop/"); now != used {
		t.Errorf("the usage has grown from %d to %d", used, now)
	}
}

func TestTheAccessTokensOfANamespaceAreBounded(t *testing.T) {
	n := storetest.OneNode(t)
	n.StoreRole("wide", storetest.Delegating(`"shop-*/*"`, ``))
	n.SetBudget(1 << 20)
	var callers []auth.Identity
	for _, namespace := range []string{"shop-1", "shop-2", "ads"} {
		storetest.ExpectPermitted(t, n.PutAs(storetest.Elastic, namespace+"/api"))
		created, err := n.CreateServiceToken(t.Context(), storetest.Elastic, namespace, "api", "a", tokens.TokenOptions{})
		storetest.ExpectPermitted(t, err)
		who, err := n.AsBearer(created.Value)
		storetest.ExpectPermitted(t, err)
		callers = append(callers, who)
	}
	login := func(who auth.Identity) error {
		return storetest.Second(n.CreateAccessTokenFor(t.Context(), who, oauth.AccessRequest{}))
	}
	storetest.Fill(t, func(i int) error { return login(callers[i%2]) })
	storetest.ExpectPermitted(t, login(callers[2]))

	n.World.Later(time.Hour)
	storetest.ExpectPermitted(t, storetest.Second(n.Purge(t.Context())), login(callers[0]))
}
