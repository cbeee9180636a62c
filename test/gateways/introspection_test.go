package gateways

import (
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestModOAuth2RefusesARevokedTokenOnlyWithoutItsCache(t *testing.T) {
	slow(t)
	need(t, "apache2", apacheModules+"mod_oauth2.so")
	documented := testkit.ReadCodeBlock(t, "../../docs/call/oauth.md", "Introspect a token", "apache")
	s := newSite(t, 1, nodetest.Options{Settings: []string{story.TokenServiceOn}})
	documented = strings.NewReplacer("http://127.0.0.1:9200", s.Nodes[0].URL(), "http://127.0.0.1:8080", s.service,
		"ORDERS", s.create(t, orders), "shop/web", "apps/ci").Replace(documented)

	for option, want := range map[string]int{"&expiry=0": http.StatusUnauthorized, "": http.StatusOK} {
		address := testkit.FreeAddress(t)
		config := apacheModule("authn_core") + apacheModule("oauth2") + "Listen " + address + "\n" + strings.Replace(documented, "&expiry=0", option, 1)
		g := programNamed("apache").run(t, address, config, "", nil)
		token, revoke := s.revocable(t)
		g.ask("GET", "/", "", bearer(s.cron)...).has(t, "another account", http.StatusUnauthorized)
		g.ask("GET", "/", "", bearer(token)...).has(t, "before the revocation", http.StatusOK)
		revoke()
		g.ask("GET", "/", "", bearer(token)...).has(t, "after the revocation"+option, want)
	}
}
