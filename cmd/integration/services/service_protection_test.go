package services_test

import (
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
)

// warnsOnce checks that a command succeeds, and prints each warning one time.
func warnsOnce(t *testing.T, w commandtest.Operator, o commandtest.Outcome, warnings ...string) {
	t.Helper()
	w.Prints(o, exit.OK)
	for _, warning := range warnings {
		if strings.Count(o.Stderr, warning) != 1 {
			t.Errorf("want %q once in:\n%s", warning, o.Stderr)
		}
	}
}

func TestAnOpenServiceIsCalledUnprotectedEverywhere(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t)
		const file = "services:\n  shop/carts:\n    public: [/*]\n"
		story.RestoreServices(t, w.Node, map[string]string{"shop/orders": `{"public":["/"]}`, "shop/carts": `{"public":["/"]}`})
		warnsOnce(t, w, w.Do("service update shop/orders --description Orders"), "not protected")
		warnsOnce(t, w, w.Prints(w.Apply(file), exit.OK, "NOT PROTECTED"), ":3: service shop/carts: this service is not protected")
		warnsOnce(t, w, w.Apply(file), "not protected")
		w.Prints(w.Do("status"), exit.OK, "not protected: shop/carts", "shop/orders")
		testkit.WantIn(t, commandtest.RunbookOfFinding(t, w.Status(), "2 services have only public paths"), "--public PATH")
		w.Prints(w.Do("service list"), exit.OK, "enforce,not-protected")
		for _, command := range []string{"show", "callers", "suggest"} {
			w.Prints(w.Do("service "+command+" shop/orders"), exit.OK, "not protected")
		}
	})
}

func TestAChangeSaysWhatProtectionItTakesAway(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web")
		warnsOnce(t, w, w.Do("service create shop/orders --rule", "web: accounts=shop/web methods=GET"))
		warnsOnce(t, w, w.Do("service update shop/orders --yes --public /admin --rule", "web: accounts=shop/web"),
			"[/admin] becomes public", "no longer limited by [methods]")

		warnsOnce(t, w, w.Do("settings set oauth.issuer=https://jeton.example service_token.max_lifetime="), "need not expire")
		const trust = "issuers: {github: {preset: github, jwks_url: 'https://localhost:1/keys'}}\n" +
			"accounts: {shop/web: {trusts: {main: {issuer: github, claims: {repository_id: 1, event_name: push"
		warnsOnce(t, w, w.Apply(trust+", ref: refs/heads/main}, single_use: true, roles: []}}}}"))
		warnsOnce(t, w, w.Apply(trust+", environment: live}}}}}", "--yes"), "by the claim [ref]", "without [single_use]", "limited by [roles]")
	})
}

func TestTheSyntaxOfOtherProductsGetsJetonsSpelling(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := commandtest.NewOperator(t).WithAccounts("shop/web")
		w.Must("role", "create", "shop-admin")
		w.Has(w.Do("service create shop/orders --rule", "a: accounts=shop/web-.* methods=ALL paths=/carts/[id]"), exit.Failed,
			"as in shop/web-*", "leave the key out", "spelling is /carts/*")
		w.Has(w.Apply("services:\n  shop/carts:\n    public:\n      - /healthz\n      - /docs/v[0-9]\n"), exit.Failed, ":5: service shop/carts: the value [/docs/v[0-9]] in [public]")
		w.Prints(w.Do("service create shop/stock --rule", "a: accounts=cluster.local/ns/shop/sa/web"), exit.Failed, "Jeton spells it shop/web")

		w.Must("service", "create", "shop/negated")
		for _, rule := range []string{"accounts=!shop/web", "roles=!shop-admin", "roles=a methods=!DELETE", "roles=a paths=!/admin", "roles=a notPaths=/admin", "roles=a paths!=/admin"} {
			o := w.Do("service update shop/negated --yes --rule", "a: "+rule)
			if !strings.Contains(o.Stderr, "no negations") || strings.Contains(o.Stderr, "did you mean") {
				t.Errorf("%s: %s", rule, o.Stderr)
			}
		}
	})
}
