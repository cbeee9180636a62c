package security

import (
	"testing"

	"jeton/fsm"
)

func TestAnotherTeamsTrustDoesNotDisturbAnExchangeThatNamesItsAccount(t *testing.T) {
	p := github(t)
	p.trust(fsm.Trust{}, "iss="+p.URL)
	jwt := p.sign(p.job())
	earlier := p.n.accessTokenFor(jwt, "apps/deploy")

	p.account("shop/api", false)
	p.trust(fsm.Trust{Account: "shop/api"}, "iss="+p.URL)
	if who, err := p.n.asBearer(jwt); err == nil {
		t.Errorf("the JWT passes as %s", who.Username)
	}
	for _, token := range []string{earlier, p.n.accessTokenFor(jwt, "apps/deploy")} {
		if who, err := p.n.asBearer(token); err != nil || who.Username != "apps/deploy" {
			t.Error(who.Username, err)
		}
	}
}
