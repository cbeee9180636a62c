package main

import (
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// warnsOnce checks that a command succeeds, and prints each warning one time.
func (w owner) warnsOnce(t *testing.T, o outcome, warnings ...string) {
	t.Helper()
	w.prints(o, exitOK)
	for _, warning := range warnings {
		if strings.Count(o.stderr, warning) != 1 {
			t.Errorf("want %q once in:\n%s", warning, o.stderr)
		}
	}
}

func TestAnOpenServiceIsCalledUnprotectedEverywhere(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t))
		const file = "services:\n  shop/carts:\n    public: [/*]\n"
		w.warnsOnce(t, w.do("service create shop/orders --public /"), "not protected")
		w.warnsOnce(t, w.prints(w.apply(file), exitOK, "NOT PROTECTED"), ":3: service shop/carts: this service is not protected")
		w.warnsOnce(t, w.apply(file), "not protected")
		w.prints(w.do("status"), exitOK, "not protected: shop/carts", "shop/orders")
		w.prints(w.do("service list"), exitOK, "enforce,not-protected")
		for _, command := range []string{"show", "callers", "suggest"} {
			w.prints(w.do("service "+command+" shop/orders"), exitOK, "not protected")
		}
	})
}

func TestAChangeSaysWhatProtectionItTakesAway(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t), "shop/web")
		w.warnsOnce(t, w.do("service create shop/orders --rule", "web: accounts=shop/web methods=GET"))
		w.warnsOnce(t, w.do("service create shop/orders --replace --public /admin --rule", "web: accounts=shop/web"),
			"[/admin] becomes public", "no longer limited by [methods]")

		w.warnsOnce(t, w.do("settings set oauth.issuer=https://jeton.example service_token.max_lifetime="), "need not expire")
		const trust = "issuers: {github: {preset: github, jwks_url: 'https://localhost:1/keys'}}\n" +
			"accounts: {shop/web: {trusts: {main: {issuer: github, claims: {repository_id: 1, event_name: push"
		w.warnsOnce(t, w.apply(trust+", ref: refs/heads/main}, single_use: true, roles: []}}}}"))
		w.warnsOnce(t, w.apply(trust+", environment: '!test'}}}}}"), "by the claim [ref]", "without [single_use]", "limited by [roles]", "no negations")
	})
}

func TestTheSyntaxOfOtherProductsGetsJetonsSpelling(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		w := newOwner(newOperator(t), "shop/web")
		w.must("role", "create", "shop-admin")
		w.warnsOnce(t, w.do("service create shop/orders --rule", "a: accounts=shop/web-.* methods=ALL paths=/carts/[id]"),
			"as in shop/web-*", "leave the key out", "spelling is /carts/*")
		w.warnsOnce(t, w.apply("services:\n  shop/carts:\n    public:\n      - /healthz\n      - /docs/v[0-9]\n"), ":5: service shop/carts: the value [/docs/v[0-9]] in [public]")
		w.prints(w.do("service create shop/stock --rule", "a: accounts=cluster.local/ns/shop/sa/web"), exitFailed, "Jeton spells it shop/web")

		for _, rule := range []string{"accounts=!shop/web", "roles=!shop-admin", "roles=a methods=!DELETE", "roles=a paths=!/admin", "roles=a notPaths=/admin", "roles=a paths!=/admin"} {
			o := w.do("service create shop/negated --replace --rule", "a: "+rule)
			if !strings.Contains(o.stderr, "no negations") || strings.Contains(o.stderr, "did you mean") {
				t.Errorf("%s: %s", rule, o.stderr)
			}
		}
	})
}
