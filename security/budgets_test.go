package security

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/auth/budget"
	"jeton/fsm"
	"jeton/internal/testing/testkit"
	"jeton/model/keyfile"
	"jeton/model/resource"
	"jeton/model/trust"
)

func (n *node) setBudget(bytes int64) {
	n.world.T.Helper()
	n.propose(&fsm.PutSettings{Was: n.State.Current().Settings().Version, Budget: &bytes})
}

// fill repeats a change until the budget refuses it, and returns how often it worked.
func fill(t *testing.T, change func(i int) error) (accepted int) {
	t.Helper()
	for ; accepted < 5000; accepted++ {
		if err := change(accepted); err != nil {
			testkit.WantError(t, err, "[namespace.budget]")
			return accepted
		}
	}
	t.Fatal("the budget refused nothing")
	return 0
}

func (n *node) fillWithTokens(t *testing.T, who Identity, principal string) int {
	t.Helper()
	return fill(t, func(i int) error { return n.tokenAs(who, principal, fmt.Sprint("t", i)) })
}

func (n *node) usages(who Identity) []budget.Usage {
	n.world.T.Helper()
	report, err := n.Budgets(n.world.T.Context(), who)
	if err != nil {
		n.world.T.Fatal(err)
	}
	return report.Namespaces
}

func TestAFullNamespaceRefusesOnlyItsTeamsAdditions(t *testing.T) {
	n, ann := shop(t)
	n.withIssuer()
	ctx := t.Context()
	n.putRole("ads-admin", delegating(`"ads/*"`, ``))
	bob := n.user("bob", "ads-admin")
	wide := trust.Trust{Issuer: "ci", Claims: map[string]string{"repository_id": "42", "event_name": "push"}}
	expectPermitted(t, n.putAs(ann, "shop/api", "shop-read"), n.putTrustAs(ann, "shop/api/ci", wide),
		n.serviceAs(ann, ordersName, `{"allow": {"a": {"accounts": ["shop/api"]}, "b": {"accounts": ["shop/web"]}}}`))
	n.setBudget(32 << 10)
	n.fillWithTokens(t, ann, "shop/api")

	_, importErr := n.ImportKeys(ctx, ann, keyfile.Request{Keys: []keyfile.Key{keyOf("shop/api", "old", oldKey)}, DryRun: true})
	rehearsal, err := n.Rehearse(ctx, ann)
	expectPermitted(t, err)
	for _, err := range []error{
		n.putAs(ann, "shop/web"), n.putTrustAs(ann, "shop/api/second", wide), n.serviceAs(ann, "shop/cart", `{}`), importErr,
		n.rehearseAccount(rehearsal, "shop/web", AccountSettings{}).Err,
	} {
		testkit.WantError(t, err, "of its budget of 32kb, most of it for tokens")
	}
	expectPermitted(t, n.putAs(bob, "ads/api"), n.putAs(elastic, "shop/large"), n.serviceAs(elastic, "shop/cart", `{}`))

	// Even far beyond the budget, the team can take access away and renew it.
	n.setBudget(1 << 10)
	renewed, err := n.RenewServiceToken(ctx, ann, "shop", "api", "t0", Rotation{Expiration: time.Hour})
	expectPermitted(t, err)
	n.accessFor(n.world.bearer(renewed))
	wide.Claims["ref"] = "main"
	expectPermitted(t,
		n.putTrustAs(ann, "shop/api/ci", wide),
		n.serviceAs(ann, ordersName, `{"allow": {"a": {"accounts": ["shop/job"]}}}`),
		second(n.PutServiceAccount(ctx, ann, "shop", "api", AccountSettings{Roles: []string{"shop-read"}})),
		second(n.DeleteServiceToken(ctx, ann, "shop", "api", "t1")),
		second(n.Delete(ctx, ann, resource.Services, resource.Services.Split(ordersName), false)),
		second(n.DeleteServiceAccount(ctx, ann, "shop", "api", true)))
}

func TestAFullNamespaceCanNarrowARuleButNotWidenIt(t *testing.T) {
	n, ann := shop(t)
	expectPermitted(t, n.putAs(ann, "shop/api"), n.serviceAs(ann, ordersName, `{"allow": {"a": {"accounts": ["shop/api"]}}}`))
	n.setBudget(32 << 10)
	n.fillWithTokens(t, ann, "shop/api")

	paths := `"paths": ["/` + strings.Repeat("p", 400) + `"]` // needs more room than a token
	for _, wider := range []string{
		`{"allow": {"a": {"accounts": ["shop/api", "shop/web"], ` + paths + `}}}`,
		`{"allow": {"b": {"accounts": ["shop/api"], ` + paths + `}}}`,
		`{"allow": {"a": {"accounts": ["shop/api"], ` + paths + `}}, "public": ["/healthz"]}`,
		`{"allow": {"a": {"accounts": ["shop/api"], ` + paths + `}}, "mode": "observe"}`,
		`{"allow": {"a": {"accounts": ["shop/api"], ` + paths + `}}, "cors_preflight": true}`,
	} {
		testkit.WantError(t, n.serviceAs(ann, ordersName, wider), "[namespace.budget]")
	}
	expectPermitted(t, n.serviceAs(ann, ordersName, `{"allow": {"a": {"accounts": ["shop/api"], "methods": ["GET"], `+paths+`}}}`))
	expectPermitted(t, n.serviceAs(ann, ordersName, `{"allow": {"a": {"accounts": ["shop/api"], "methods": ["GET"], `+strings.Replace(paths, `"]`, `/open"]`, 1)+`}}}`))
}

func TestFarBeyondItsBudgetATeamIsToldHowToTakeAccessAway(t *testing.T) {
	n, ann := shop(t)
	n.withIssuer()
	ci := trust.Trust{Issuer: "ci", Claims: map[string]string{"repository_id": "42", "event_name": "push"}}
	expectPermitted(t, n.putAs(ann, "shop/api"), n.putTrustAs(ann, "shop/api/ci", ci),
		n.serviceAs(ann, ordersName, `{"allow": {"a": {"accounts": ["shop/api"]}}}`))
	n.setBudget(1 << 10)

	testkit.WantError(t, n.serviceAs(ann, ordersName, `{"allow": {"a": {"accounts": ["shop/api"], "methods": ["GET"]}}}`), "to take access away, remove a rule")
	ci.Claims["ref"], ci.Claims["environment"] = strings.Repeat("r", 1000), strings.Repeat("e", 1000)
	testkit.WantError(t, n.putTrustAs(ann, "shop/api/ci", ci), "to take access away, delete the trust")
	expectPermitted(t, n.serviceAs(ann, ordersName, `{}`), second(n.Delete(t.Context(), ann, resource.Trusts, resource.Trusts.Split("shop/api/ci"), false)))
}

func TestNarrowingTrustsCannotMultiplyTheBudget(t *testing.T) {
	n, ann := shop(t)
	n.withIssuer()
	n.setBudget(64 << 10)
	expectPermitted(t, n.putAs(ann, "shop/api"))
	settings := trust.Trust{Issuer: "ci", Claims: map[string]string{"repository_id": "42", "event_name": "push"}}
	put := func(i int) error { return n.putTrustAs(ann, fmt.Sprint("shop/api/t", i), settings) }
	trusts := fill(t, put)
	for i := range 4 {
		settings.Claims[fmt.Sprint("claim", i)] = strings.Repeat("v", 1000)
	}
	if narrowed := fill(t, put); narrowed == 0 || narrowed >= trusts {
		t.Errorf("%d of %d trusts were narrowed", narrowed, trusts)
	}
}

func TestTheNamespacesOfOnePatternShareABudget(t *testing.T) {
	for _, pattern := range []string{`shop-*/*`, `shop*`, `*/api`, `shop-?*/a*`, `/shop-[0-9]+/.*/`, `/(shop|store)-.*/`, `*`} {
		t.Run(pattern, func(t *testing.T) {
			n := oneNode(t)
			n.putRole("wide", delegating(`"`+pattern+`"`, ``))
			n.putRole("narrow", delegating(`"shop-999/*"`, ``))
			ann, bob := n.user("ann", "wide"), n.user("bob", "narrow")
			n.setBudget(16 << 10)
			expectPermitted(t, n.putAs(bob, "shop-999/api"))
			n.fillWithTokens(t, bob, "shop-999/api")

			fill(t, func(i int) error { return n.putAs(ann, fmt.Sprintf("shop-%d/api", i)) })
			for _, u := range n.usages(elastic) {
				if u.Name != pattern && u.Name != "shop-999" || u.Bytes > 16<<10 || u.Bytes < 15<<10 || len(u.Warnings) != 1 {
					t.Errorf("got %+v, want a budget that is just full", u)
				}
			}
			if seen := n.usages(bob); len(seen) != 1 || seen[0].Name != "shop-999" {
				t.Errorf("bob sees %+v", seen)
			}
		})
	}
}

func TestAnUpgradedClusterOnlyWarnsUntilTheBudgetIsSet(t *testing.T) {
	testkit.Long(t)
	n := newWorld(t).node()
	n.bootstrapAtFirstLevel(n.world.Secret(password))
	for _, level := range []int{4, fsm.Level} {
		n.propose(&fsm.RaiseLevel{Level: level, Members: []string{n.Member.ID}})
	}
	n.putRole("shop-admin", delegating(`"shop/*"`, ``))
	ann := n.user("ann", "shop-admin")
	for i := range 35 {
		n.storeService(fmt.Sprint("shop/s", i), `{"description":"`+strings.Repeat("d", 1_000_000)+`"}`)
	}
	expectPermitted(t, n.putAs(ann, "shop/api"))
	if u := n.usages(ann)[0]; !strings.Contains(fmt.Sprint(u.Warnings), "uses 104% of its budget of 64mb, most of it for services") {
		t.Errorf("got %+v", u)
	}
	n.setBudget(64 << 20)
	testkit.WantError(t, n.putAs(ann, "shop/web"), "[namespace.budget]")
}

// storeService stores settings without checking them, which is quicker for large ones.
func (n *node) storeService(name, settings string) {
	n.world.T.Helper()
	n.propose(&fsm.PutRecord{Record: fsm.Record{Kind: fsm.ServiceKind, Name: name, Fields: fsm.Fields{Level: fsm.GenericLevel, JSON: []byte(settings)}}})
}

func TestImportingAndDeletingKeysFillsTheBudgetWithReceipts(t *testing.T) {
	n, ann := shop(t)
	n.setBudget(4 << 10)
	expectPermitted(t, n.putAs(ann, "shop/api"))
	fill(t, func(i int) error {
		_, err := n.ImportKeys(t.Context(), ann, keyfile.Request{Keys: []keyfile.Key{keyOf("shop/api", "old", fmt.Sprint(oldKey, i))}})
		return errors.Join(err, second(n.DeleteServiceToken(t.Context(), ann, "shop", "api", "old")))
	})
	if u := n.usages(ann)[0]; u.Largest != "receipts" {
		t.Errorf("got %+v", u)
	}
	testkit.WantError(t, n.putAs(ann, "shop/web"), "the receipts of imported keys cannot be deleted")
	n.setBudget(8 << 10)
	expectPermitted(t, n.putAs(ann, "shop/web"))
}

func TestTheAccessTokensOfANamespaceAreBounded(t *testing.T) {
	n := oneNode(t)
	n.putRole("wide", delegating(`"shop-*/*"`, ``))
	n.setBudget(1 << 20)
	var callers []Identity
	for _, namespace := range []string{"shop-1", "shop-2", "ads"} {
		expectPermitted(t, n.putAs(elastic, namespace+"/api"))
		created, err := n.CreateServiceToken(t.Context(), elastic, namespace, "api", "a", TokenOptions{})
		expectPermitted(t, err)
		who, err := n.asBearer(created.Value)
		expectPermitted(t, err)
		callers = append(callers, who)
	}
	login := func(who Identity) error { return second(n.CreateAccessTokenFor(t.Context(), who, AccessRequest{})) }
	fill(t, func(i int) error { return login(callers[i%2]) })
	expectPermitted(t, login(callers[2]))

	n.world.Later(time.Hour)
	expectPermitted(t, second(n.Purge(t.Context())), login(callers[0]))
}
