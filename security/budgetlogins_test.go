package security

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/testkit"
)

// smallestLoginLimit is the limit of logins under a budget of up to 4 MiB.
const smallestLoginLimit = 1 << 20

// hostsOf creates an account with two service tokens, because one cannot reach the limit of a namespace. The
// result logs in with each token in turn.
func (n *node) hostsOf(t *testing.T, principal string, roles ...string) (logIn func(i int) error) {
	t.Helper()
	expectPermitted(t, n.putAs(elastic, principal, roles...))
	namespace, name, _ := strings.Cut(principal, "/")
	var hosts [2]Identity
	for i := range hosts {
		created, err := n.CreateServiceToken(t.Context(), elastic, namespace, name, fmt.Sprint("host", i), TokenOptions{})
		expectPermitted(t, err)
		hosts[i], err = n.asBearer(created.Value)
		expectPermitted(t, err)
	}
	return func(i int) error { return second(n.CreateAccessTokenFor(t.Context(), hosts[i%2], AccessRequest{})) }
}

func (n *node) loginBytes(prefix string) int64 {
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
			n := oneNode(t)
			n.putRole("team", delegating(`"`+pattern+`"`, ``))
			n.setBudget(1 << 20)
			fill(t, n.hostsOf(t, "shop/web"))
			expectJustReached(t, "the looping account", n.loginBytes("shop/"), smallestLoginLimit)

			fill(t, n.hostsOf(t, "shop/pay"))
			expectJustReached(t, "a small account", n.loginBytes("shop/pay"), smallestLoginLimit/64)
			expectPermitted(t, n.hostsOf(t, "shop/w")(0)) // its name is a prefix of the looping account's

			for i := range 20 {
				fill(t, n.hostsOf(t, fmt.Sprint("shop/job", i)))
			}
			expectJustReached(t, "all accounts", n.loginBytes("shop/"), smallestLoginLimit*5/4)
			testkit.WantError(t, n.hostsOf(t, "shop/late")(0), "the reserve for small accounts is used up too")
		})
	}
}

func TestExpiredTokensDoNotMakeAnAccountLarge(t *testing.T) {
	n := oneNode(t)
	n.setBudget(1 << 20)
	pay := n.hostsOf(t, "shop/pay")
	fill(t, pay)
	n.world.Later(time.Hour) // nothing purges the tokens, as if guards kept them
	fill(t, n.hostsOf(t, "shop/web"))
	expectPermitted(t, pay(0))
	if warnings := fmt.Sprint(n.usages(elastic)[0].Warnings); !strings.Contains(warnings, "[shop/web]") {
		t.Error(warnings)
	}
}

func TestOnlyThoseWhoMaySeeTheLargestAccountLearnItsName(t *testing.T) {
	n := oneNode(t)
	n.putRole("shop-admin", delegating(`"shop/*"`, ``))
	n.putRole("pay-admin", delegating(`"shop/pay"`, ``))
	n.setBudget(1 << 20)
	web, pay, deploy := n.hostsOf(t, "shop/web"), n.hostsOf(t, "shop/pay"), n.hostsOf(t, "shop/deploy", "shop-admin")
	fill(t, web)
	n.world.Later(time.Second)
	fill(t, pay)
	fill(t, deploy)

	for caller, c := range map[string]struct {
		text  string
		names bool
	}{
		"the account itself":             {web(0).Error(), true},
		"an account that manages it":     {deploy(0).Error(), true},
		"a neighbour":                    {pay(0).Error(), false},
		"its team":                       {fmt.Sprintf("%+v", n.usages(n.user("ann", "shop-admin"))), true},
		"a team in the shared namespace": {fmt.Sprintf("%+v", n.usages(n.user("bob", "pay-admin"))), false},
	} {
		if strings.Contains(c.text, "shop/web") != c.names || strings.Contains(c.text, "largest account is") != c.names {
			t.Errorf("%s gets: %s", caller, c.text)
		}
	}
}

func TestTheLoginsOfADeletedAccountCountUntilTheyExpire(t *testing.T) {
	n := oneNode(t)
	n.setBudget(1 << 20)
	web, pay := n.hostsOf(t, "shop/web"), n.hostsOf(t, "shop/pay")
	fill(t, web)
	fill(t, pay)
	expectPermitted(t, second(n.DeleteServiceAccount(t.Context(), elastic, "shop", "web", true)), second(n.Purge(t.Context())))

	const truth = "count until they expire, even if their account is disabled or deleted"
	testkit.WantError(t, pay(0), truth)
	if warnings := fmt.Sprint(n.usages(elastic)[0].Warnings); !strings.Contains(warnings, truth) || !strings.Contains(warnings, "[shop/web]") {
		t.Error(warnings)
	}

	n.setBudget(8 << 20)
	expectPermitted(t, pay(0))

	n.setBudget(1 << 20)
	n.world.Later(n.tokenService.Timeout + time.Minute)
	if logins := fill(t, pay); logins < 1000 {
		t.Errorf("the expired tokens have left room for %d logins", logins)
	}
}

func TestUsedJWTsCountForTheirAccountUntilTenMinutesAfterTheyExpire(t *testing.T) {
	p := github(t)
	p.trust(fsm.Trust{SingleUse: true}, "repository_id=42")
	p.n.accessTokenFor(p.Sign(p.job().With("exp", p.n.Now().Add(time.Hour).Unix())), "")

	p.n.world.Later(time.Hour + 9*time.Minute)
	expectPermitted(t, second(p.n.Purge(t.Context())))
	if u := p.n.usages(elastic)[0]; u.LargestLoginAccount != "apps/deploy" || u.LargestLoginBytes != u.Logins {
		t.Errorf("after the access token has gone: %+v", u)
	}
	p.n.world.Later(2 * time.Minute)
	expectPermitted(t, second(p.n.Purge(t.Context())))
	if left := p.n.loginBytes("apps/deploy"); left != 0 {
		t.Errorf("%d bytes are left", left)
	}
}

func TestARefusedLoginDoesNotReadTheOtherAccounts(t *testing.T) {
	n := oneNode(t)
	n.setBudget(1 << 20)
	web := n.hostsOf(t, "shop/web")
	fill(t, web)

	// A node finds the largest account once a second, so a new one is unknown until then.
	owner := fsm.Owner{Username: "shop/larger", Realm: realmServiceAccount.Name}
	n.propose(&fsm.CreateOAuthToken{Token: fsm.OAuthToken{ID: "large", Owner: owner, Roles: numbered("%d", 50_000), Until: n.Now().Add(time.Hour).UnixMilli()}})
	testkit.WantError(t, web(0), "the largest account is [shop/web]")
	n.world.Later(time.Second)
	if err := web(0); err == nil || strings.Contains(err.Error(), "largest account is") {
		t.Errorf("a second later: %v", err)
	}
}
