package oauth_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
	"jeton/store/oauth"
	"jeton/store/tokens"
)

// smallestLoginLimit is the limit of logins under a budget of up to 4 MiB.
const smallestLoginLimit = 1 << 20

// hostsOf creates an account with two service tokens, because one cannot reach the limit of a namespace. The
// result logs in with each token in turn.
func hostsOf(n *storetest.Node, t *testing.T, principal string, roles ...string) (logIn func(i int) error) {
	t.Helper()
	storetest.ExpectPermitted(t, n.PutAs(storetest.Elastic, principal, roles...))
	namespace, name, _ := strings.Cut(principal, "/")
	var hosts [2]auth.Identity
	for i := range hosts {
		created, err := n.CreateServiceToken(t.Context(), storetest.Elastic, namespace, name, fmt.Sprint("host", i), tokens.TokenOptions{})
		storetest.ExpectPermitted(t, err)
		hosts[i], err = n.AsBearer(created.Value)
		storetest.ExpectPermitted(t, err)
	}
	return func(i int) error {
		return storetest.Second(n.CreateAccessTokenFor(t.Context(), hosts[i%2], oauth.AccessRequest{}))
	}
}

func loginBytes(n *storetest.Node, prefix string) int64 {
	return n.State.Current().Usage(fsm.UsageOfLogins, prefix)
}

func expectJustReached(t *testing.T, what string, bytes, limit int64) {
	t.Helper()
	if bytes < limit || bytes > limit+1<<10 {
		t.Errorf("the logins of %s take %d bytes, want %d and at most one more token", what, bytes, limit)
	}
}

func TestSmallAccountsLogInBesideALoopingOneUpToAFurtherQuarter(t *testing.T) {
	for _, pattern := range []string{"shop/*", "shop*", "*/*"} {
		t.Run(pattern, func(t *testing.T) {
			n := storetest.OneNode(t)
			n.StoreRole("team", storetest.Delegating(`"`+pattern+`"`, ``))
			n.SetBudget(1 << 20)
			storetest.Fill(t, hostsOf(n, t, "shop/web"))
			expectJustReached(t, "the looping account", loginBytes(n, "shop/"), smallestLoginLimit)

			storetest.Fill(t, hostsOf(n, t, "shop/pay"))
			expectJustReached(t, "a small account", loginBytes(n, "shop/pay"), smallestLoginLimit/64)
			storetest.ExpectPermitted(t, hostsOf(n, t, "shop/w")(0)) // its name is a prefix of the looping account's

			for i := range 20 {
				storetest.Fill(t, hostsOf(n, t, fmt.Sprint("shop/job", i)))
			}
			expectJustReached(t, "all accounts", loginBytes(n, "shop/"), smallestLoginLimit*5/4)
			testkit.WantError(t, hostsOf(n, t, "shop/late")(0), "the reserve for small accounts is used up too")
		})
	}
}

func TestExpiredTokensDoNotMakeAnAccountLarge(t *testing.T) {
	n := storetest.OneNode(t)
	n.SetBudget(1 << 20)
	pay := hostsOf(n, t, "shop/pay")
	storetest.Fill(t, pay)
	n.World.Later(time.Hour) // nothing purges the tokens, as if guards kept them
	storetest.Fill(t, hostsOf(n, t, "shop/web"))
	storetest.ExpectPermitted(t, pay(0))
	if warnings := fmt.Sprint(n.Usages(storetest.Elastic)[0].Warnings); !strings.Contains(warnings, "[shop/web]") {
		t.Error(warnings)
	}
}

func TestOnlyThoseWhoMaySeeTheLargestAccountLearnItsName(t *testing.T) {
	n := storetest.OneNode(t)
	n.StoreRole("shop-admin", storetest.Delegating(`"shop/*"`, ``))
	n.StoreRole("pay-admin", storetest.Delegating(`"shop/pay"`, ``))
	n.SetBudget(1 << 20)
	web, pay, deploy := hostsOf(n, t, "shop/web"), hostsOf(n, t, "shop/pay"), hostsOf(n, t, "shop/deploy", "shop-admin")
	storetest.Fill(t, web)
	n.World.Later(time.Second)
	storetest.Fill(t, pay)
	storetest.Fill(t, deploy)

	for caller, c := range map[string]struct {
		text  string
		names bool
	}{
		"the account itself":             {web(0).Error(), true},
		"an account that manages it":     {deploy(0).Error(), true},
		"a neighbour":                    {pay(0).Error(), false},
		"its team":                       {fmt.Sprintf("%+v", n.Usages(n.User("ann", "shop-admin"))), true},
		"a team in the shared namespace": {fmt.Sprintf("%+v", n.Usages(n.User("bob", "pay-admin"))), false},
	} {
		if strings.Contains(c.text, "shop/web") != c.names || strings.Contains(c.text, "largest account is") != c.names {
			t.Errorf("%s gets: %s", caller, c.text)
		}
	}
}

func TestTheLoginsOfADeletedAccountCountUntilTheyExpire(t *testing.T) {
	n := storetest.OneNode(t)
	n.SetBudget(1 << 20)
	web, pay := hostsOf(n, t, "shop/web"), hostsOf(n, t, "shop/pay")
	storetest.Fill(t, web)
	storetest.Fill(t, pay)
	storetest.ExpectPermitted(t, storetest.Second(n.DeleteServiceAccount(t.Context(), storetest.Elastic, "shop", "web", true)), storetest.Second(n.Purge(t.Context())))

	const truth = "count until they expire, even if their account is disabled or deleted"
	testkit.WantError(t, pay(0), truth)
	if warnings := fmt.Sprint(n.Usages(storetest.Elastic)[0].Warnings); !strings.Contains(warnings, truth) || !strings.Contains(warnings, "[shop/web]") {
		t.Error(warnings)
	}

	n.SetBudget(8 << 20)
	storetest.ExpectPermitted(t, pay(0))

	n.SetBudget(1 << 20)
	n.World.Later(n.TokenService.Timeout + time.Minute)
	if logins := storetest.Fill(t, pay); logins < 1000 {
		t.Errorf("the expired tokens have left room for %d logins", logins)
	}
}

func TestUsedJWTsCountForTheirAccountUntilTenMinutesAfterTheyExpire(t *testing.T) {
	p := storetest.GitHub(t)
	p.Trust(fsm.Trust{SingleUse: true}, "repository_id=42")
	p.Node.AccessTokenFor(p.Sign(p.Job().With("exp", p.Node.Now().Add(time.Hour).Unix())), "")

	p.Node.World.Later(time.Hour + 9*time.Minute)
	storetest.ExpectPermitted(t, storetest.Second(p.Node.Purge(t.Context())))
	if u := p.Node.Usages(storetest.Elastic)[0]; u.LargestLoginAccount != "apps/deploy" || u.LargestLoginBytes != u.Logins {
		t.Errorf("after the access token has gone: %+v", u)
	}
	p.Node.World.Later(2 * time.Minute)
	storetest.ExpectPermitted(t, storetest.Second(p.Node.Purge(t.Context())))
	if left := loginBytes(p.Node, "apps/deploy"); left != 0 {
		t.Errorf("%d bytes are left", left)
	}
}

func TestARefusedLoginDoesNotReadTheOtherAccounts(t *testing.T) {
	n := storetest.OneNode(t)
	n.SetBudget(1 << 20)
	web := hostsOf(n, t, "shop/web")
	storetest.Fill(t, web)

	// A node finds the largest account once a second, so a new one is unknown until then.
	owner := fsm.Owner{Username: "shop/larger", Realm: auth.RealmServiceAccount.Name}
	n.Propose(&fsm.CreateOAuthToken{Token: fsm.OAuthToken{ID: "large", Owner: owner, Roles: storetest.Numbered("%d", 50_000), Until: n.Now().Add(time.Hour).UnixMilli()}})
	testkit.WantError(t, web(0), "the largest account is [shop/web]")
	n.World.Later(time.Second)
	if err := web(0); err == nil || strings.Contains(err.Error(), "largest account is") {
		t.Errorf("a second later: %v", err)
	}
}
