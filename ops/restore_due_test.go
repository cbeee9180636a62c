package ops

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/store/purge"
	"jeton/store/tokens"
)

func TestTheTokensThatARestoreNamesCanBeRotatedForAWeek(t *testing.T) {
	const day = 24 * time.Hour
	n := oneNode(t)
	for _, name := range []string{"early", "late"} {
		_, err := n.store.Tokens.CreateServiceToken(t.Context(), n.operator, "elastic", "kibana", name, tokens.TokenOptions{Expiration: day, Renewable: true})
		n.must(err)
	}
	text := n.backup("")
	n.world.Later(30 * day)
	if due := n.mustRestore(RestoreRequest{BringBack: true, Body: strings.NewReader(text)}).DueTokens; due.Expired.Total != 2 {
		t.Fatalf("%+v", due)
	}
	rotateAfter := func(d time.Duration, name string) error {
		n.world.Later(d)
		_, err := purge.NewJob(n.core, nil).Purge(t.Context())
		n.must(err)
		_, err = n.store.Tokens.RenewServiceToken(t.Context(), n.operator, "elastic", "kibana", name, tokens.Rotation{})
		return err
	}
	n.must(rotateAfter(6*day, "early"))
	if rotateAfter(2*day, "late") == nil {
		t.Error("the token is never purged")
	}
}

func TestTheListsOfDueTokensAreBounded(t *testing.T) {
	var l TokenNames
	for i := range maxDueNames + 1 {
		l.add(&fsm.ServiceToken{Account: "shop/web", Name: fmt.Sprint(i)})
	}
	if l.Total != maxDueNames+1 || len(l.Names) != maxDueNames {
		t.Errorf("%d names of %d", len(l.Names), l.Total)
	}
}
