package settings

import (
	"slices"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestAListInAFlagOrAVariableMayHaveBrackets(t *testing.T) {
	const provider = providerPrefix + "My-IdP."
	scopes := func(s Settings) []string { return s.provider.Scopes }
	seeds := func(s Settings) []string { return s.SeedHosts }
	for _, c := range []struct {
		setting, text, plain string
		read                 func(Settings) []string
	}{
		{provider + "rp.requested_scopes", "[openid, profile, api://a/b]", "openid,profile,api://a/b", scopes},
		{provider + "rp.requested_scopes", `["openid", 'email']`, "openid,email", scopes},
		{"discovery.seed_hosts", "[[::1]:9300, a]", "[::1]:9300,a", seeds},
		{"discovery.seed_hosts", "[a:9300, [::1]:9300]", "a:9300,[::1]:9300", seeds},
		{"discovery.seed_hosts", "[::1]:9300,[::2]", "[::1]:9300,::2", seeds},
		{"discovery.seed_hosts", "[::1],[::2]", "::1,::2", seeds},
	} {
		want := c.read(mustLoad(t, providerFile, []string{c.setting + "=" + c.plain}, nil))
		byFlag := c.read(mustLoad(t, providerFile, []string{c.setting + "=" + c.text}, nil))
		byVariable := c.read(mustLoad(t, providerFile, nil, []string{variableOf(c.setting) + "=" + c.text}))
		if !slices.Equal(byFlag, want) || !slices.Equal(byVariable, want) {
			t.Errorf("%s gives %q and %q, want %q", c.text, byFlag, byVariable, want)
		}
	}
	var list []string
	for _, f := range []format{pathsFormat(&list), nodeNamesFormat(&list), eventsFormat(&list), certificateNamesFormat(&list)} {
		if !f.parse("[access_denied, access_granted]") || strings.Join(list, " ") != "access_denied access_granted" {
			t.Errorf("%s: got %q", f.allowed, list)
		}
	}
	_, _, err := load(t, providerFile, []string{provider + "rp.requested_scopes=[openid,"}, nil, fakeMachine())
	testkit.WantError(t, err, "such as openid,profile,email")
}
