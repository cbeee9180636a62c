package fsm

import (
	"fmt"
	"slices"
	"strings"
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
		"a CA rotation":     {func(s *State) { s.ca, s.rotation = new(CA), new(CARotation) }, nil, false},
		"a removed node":    {func(s *State) { s.removed = put(s.removed, new(memberID)) }, nil, false},
		"a demoted node":    {func(s *State) { s.replicas = put(s.replicas, new(memberID)) }, nil, false},
		"a repaired node":   {func(s *State) { s.repairs = put(s.repairs, new(Repair)) }, nil, false},
		"the first login":   {func(s *State) { s.oauthSince = 1 }, nil, false},
		"a cluster setting": {func(s *State) { s.tokenSettings = new(TokenSettings) }, nil, true},
	} {
		after := *before
		c.change(&after)
		if names, all := after.ChangedSince(before); !slices.Equal(names, c.names) || all != c.all {
			t.Errorf("after %s: %q and %t", what, names, all)
		}
	}
}

// The lender reads all loans that rest on a name each time that it gets the name, and holds its lock meanwhile.
func TestChangedSinceNamesAnAccountOnceForAllItsTrusts(t *testing.T) {
	before := &State{serviceAccounts: put(nil, &ServiceAccount{Name: "shop/web"})}
	for i := range 1000 {
		before.setTrusts(put(before.trusts, &Trust{Account: "shop/web", Name: fmt.Sprint(i)}))
	}
	after, _ := before.Try(&DeleteServiceAccount{Name: "shop/web", Force: true})
	if names, all := after.ChangedSince(before); all || !slices.Equal(names, []string{"shop/web"}) {
		t.Errorf("got %d names, and %t", len(names), all)
	}
}

func TestChangedSinceDoesNotCopyLargeTokens(t *testing.T) {
	const tokens = 100
	stateWithUses := func(at int64) *State {
		s := new(State)
		for i := range tokens {
			s.putServiceToken(&ServiceToken{Account: "shop/web", Name: fmt.Sprint(i), LastUsed: at, Metadata: []byte(strings.Repeat("m", 16<<10))})
		}
		return s
	}
	before, after := stateWithUses(1), stateWithUses(2)
	if allocations := testing.AllocsPerRun(1, func() { after.ChangedSince(before) }); allocations >= tokens {
		t.Errorf("the uses of %d tokens take %.0f allocations", tokens, allocations)
	}
}
