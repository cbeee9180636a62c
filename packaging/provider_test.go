package packaging_test

import (
	"slices"
	"strings"
	"testing"
)

// tools/manifests renders the file from values that use all of oidc.
func TestANodeAcceptsTheChartsSettingsOfAProvider(t *testing.T) {
	p, ok := loadSettings(t, read(t, "testdata", "provider.yml"), environment(t, 0)).Provider()
	if !ok || p.Name != "Okta" || p.Issuer != "https://example.okta.com/oauth2/default" || p.ClientID != "0012" {
		t.Errorf("the provider %q is at %q, with the client %q", p.Name, p.Issuer, p.ClientID)
	}
	if p.GroupClaim != "roles" || !slices.Equal(p.Scopes, []string{"openid", "email", "groups"}) || len(p.CAFiles) != 1 {
		t.Errorf("the claim of groups is %q, the scopes are %q, and the CAs are in %q", p.GroupClaim, p.Scopes, p.CAFiles)
	}
	if !strings.HasSuffix(p.KeySet, "jwks.json") || p.GroupDelimiter != "comma" || !p.UserinfoGroups {
		t.Errorf("got %+v", p)
	}
}
