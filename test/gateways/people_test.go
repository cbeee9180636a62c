package gateways

import (
	"strings"
	"testing"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/node/nodetest"
)

const asPerson = "passes as `oidc:NAME#ID`"

// signIn gives the site the session of a person whose name must be escaped.
func (s *site) signIn(t *testing.T, provider *signintest.Provider) {
	s.must(t, "PUT", "/_security/role/oncall", `{}`)
	s.must(t, "PUT", "/_security/role_mapping/oncall", `{"enabled":true,"roles":["oncall"],"rules":{"field":{"groups":"oncall"}}}`)
	s.session = provider.Token(t, s.Nodes[0], testissuer.Claims{"sub": "1", "preferred_username": "Ann Lee", "groups": "oncall"})
}

func (s *site) personToken(t *testing.T, service string) string {
	return story.PairOf(t, story.Form(t, s.Nodes[0], "/oauth2/token", nodetest.Bearer(s.session), "grant_type", "client_credentials", "service", service)).Access
}

func (d *deployment) callAsPerson(token string) string {
	r := d.ask("GET", "/orders", "", forged(bearer(token)...)...)
	switch got := mirrored(r); {
	case got == nil:
		return status(r)
	case strings.Contains(r.body, token) || strings.Contains(r.body, `"admin"`):
		return "passes with its token or a forged identity: " + r.body
	case !strings.HasPrefix(got.Get("Remote-User"), "oidc:Ann%20Lee#") || got.Get("Remote-Groups") != "oncall":
		return "passes with a different identity: " + r.body
	}
	return asPerson
}
