package rolemapping

import (
	"testing"

	"jeton/model/person"
)

func TestRulesThatAnybodyCanMeetAreMistakesOnlyAtAPublicProvider(t *testing.T) {
	const own = "https://sso.example"
	for _, c := range []struct {
		issuer, rules string
		isMistake     bool
	}{
		{google, `{"field":{"username":"*"}}`, true},
		{gitLab, `{"field":{"realm.name":"sso"}}`, true},
		{own, `{"field":{"realm.name":"sso"}}`, false},
		{google, `{"field":{"metadata.oidc(hd)":"example.com"}}`, false},
		{gitLab, `{"field":{"groups":"acme*"}}`, true},
		{gitLab, `{"field":{"groups":"acme/*"}}`, false},
		{own, `{"field":{"groups":"acme*"}}`, false},
		{gitLab, `{"all":[{"field":{"groups":"acme"}},{"except":{"field":{"groups":"*-guests"}}}]}`, false},
	} {
		m := Mapping{Enabled: true, Roles: []string{"viewer"}, Rules: []byte(c.rules)}
		if got := m.Mistakes(person.Provider{Name: "sso", Issuer: c.issuer}); (len(got) > 0) != c.isMistake {
			t.Errorf("%s at %s: %q", c.rules, c.issuer, got)
		}
	}
}
