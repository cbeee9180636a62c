package auth_test

import (
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/storetest"
)

func TestAnotherTeamsTrustDoesNotDisturbAnExchangeThatNamesItsAccount(t *testing.T) {
	p := storetest.GitHub(t)
	p.Trust(fsm.Trust{}, "iss="+p.URL)
	jwt := p.SignNow(p.Job())
	earlier := p.Node.AccessTokenFor(jwt, "apps/deploy")

	p.Account("shop/api", false)
	p.Trust(fsm.Trust{Account: "shop/api"}, "iss="+p.URL)
	if who, err := p.Node.AsBearer(jwt); err == nil {
		t.Errorf("the JWT passes as %s", who.Username)
	}
	for _, token := range []string{earlier, p.Node.AccessTokenFor(jwt, "apps/deploy")} {
		if who, err := p.Node.AsBearer(token); err != nil || who.Username != "apps/deploy" {
			t.Error(who.Username, err)
		}
	}
}
