package gateways

import (
	"fmt"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

// Operators have copied these configurations from the manual of earlier releases.
func TestPublishedConfigurationsKeepWorking(t *testing.T) {
	slow(t)
	s := newSite(t, 3, withTLS)
	own := s.create(t, "gateways/apache")
	eachProgram(t, func(t *testing.T, p program) {
		if p.name == "traefik" {
			t.Skip("testdata/published has no configuration for it")
		}
		address := testkit.FreeAddress(t)
		config, want, refused := testkit.ReadFile(t, "testdata/published/"+p.name), asCI, 403
		if p.name == "apache" { // it introspects tokens
			need(t, apacheModules+"mod_auth_openidc.so")
			config = apacheModule("authn_core") + apacheModule("authz_user") + apacheModule("headers") + apacheModule("auth_openidc") + "Listen *:80\n" + config
			want, refused = strings.TrimSuffix(asCI, "x-jeton-token: build\n"), 401
		}
		replace := []string{
			"listen 80;", "listen " + address + ";",
			"bind :80\n", "bind " + address + "\n",
			"api.example {", "http://" + address + " {",
			"tls_trust_pool file", "tls_trusted_ca_certs", // for Caddy 2.6
			"abns@jeton", "abns@jeton" + address[strings.LastIndex(address, ":")+1:],
			"*:80", address,
			"ClientSecret TOKEN", "ClientSecret " + own,
			"jeton.example:9200", strings.TrimPrefix(s.Nodes[0].URL(), "https://"),
			"http://127.0.0.1:8080", s.service,
			"127.0.0.1:8080", strings.TrimPrefix(s.service, "http://"),
		}
		for i, n := range s.Nodes {
			replace = append(replace, fmt.Sprintf("node%d.example:9200", i), strings.TrimPrefix(n.URL(), "https://"))
		}
		adapt := strings.NewReplacer(replace...).Replace
		g := p.run(t, address, adapt(config), adapt(testkit.ReadFile(t, "testdata/published/haproxy.lua")), s.CACert())
		g.ask("POST", "/orders?account=*", "a body", bearer(s.ci, "Remote-User", "admin")...).shows(t, "apps/ci", want)
		g.ask("GET", "/?account=*", "", bearer(s.cron)...).has(t, "another account", refused)
		g.ask("GET", "/", "").has(t, "no token", 401)

		// The token expires, so Apache would cache it but for OIDCOAuthTokenIntrospectionInterval.
		const path = accounts + "apps/ci/credential/token/revoked"
		token := s.must(t, "POST", path, `{"expiration":"1d"}`).JSON(t)["token"].(map[string]any)["value"].(string)
		g.ask("GET", "/", "", bearer(token)...).has(t, "before its revocation", 200)
		s.must(t, "DELETE", path, "")
		g.ask("GET", "/", "", bearer(token)...).has(t, "after its revocation", 401)
	})
}
