package fsm

import (
	"slices"
	"testing"
)

func TestChangedSinceNamesWhatCanTakeAccessAway(t *testing.T) {
	token := ServiceToken{Account: "shop/web", Name: "t", ID: "id", Hash: "hash"}
	issuer := Issuer{Name: "ci", ID: "id", URL: "https://ci.example"}
	before := &State{tokens: put(nil, pack(&token)), issuers: put(nil, &issuer)}
	withToken := func(change func(*ServiceToken)) func(*State) {
		return func(s *State) {
			changed := token
			change(&changed)
			s.putServiceToken(&changed)
		}
	}
	withIssuer := func(change func(*Issuer)) func(*State) {
		return func(s *State) { s.recordFetch(issuer.Name, issuer.ID, issuer.Version, change) }
	}
	for what, c := range map[string]struct {
		change func(*State)
		names  []string
		all    bool
	}{
		"a new token":       {withToken(func(t *ServiceToken) { t.Name = "new" }), nil, false},
		"a use":             {withToken(func(t *ServiceToken) { t.LastUsed = 1 }), nil, false},
		"a new secret":      {withToken(func(t *ServiceToken) { t.Hash = "new" }), []string{"shop/web/t"}, false},
		"a new role":        {func(s *State) { s.roles = put(s.roles, &Role{Name: "reader"}) }, []string{"reader"}, false},
		"a new trust":       {func(s *State) { s.setTrusts(put(s.trusts, &Trust{Account: "shop/web"})) }, []string{"shop/web"}, false},
		"the same keys":     {withIssuer(func(i *Issuer) { i.Confirmed = 1 }), nil, false},
		"other keys":        {withIssuer(func(i *Issuer) { i.Keys = []IssuerKey{{}} }), []string{AnyIssuer}, false},
		"a cluster setting": {func(s *State) { s.tokenSettings = new(TokenSettings) }, nil, true},
	} {
		after := *before
		c.change(&after)
		if names, all := after.ChangedSince(before); !slices.Equal(names, c.names) || all != c.all {
			t.Errorf("after %s: %q and %t", what, names, all)
		}
	}
}
