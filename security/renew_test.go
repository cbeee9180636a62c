package security

import (
	"errors"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
)

const aDay = 24 * time.Hour

func (n *node) renew(name string, r Rotation) CreatedToken {
	n.world.T.Helper()
	renewed, err := n.RenewServiceToken(n.world.T.Context(), elastic, "apps", "worker", name, r)
	if err != nil {
		n.world.T.Fatal(err)
	}
	return renewed
}

func (n *node) expectEnd(what string, got int64, after time.Duration) {
	n.world.T.Helper()
	if want := n.world.Now.Add(after); got != want.UnixMilli() {
		n.world.T.Errorf("%s ends at %v, want %v", what, time.UnixMilli(got), want)
	}
}

func TestARotationRenewsOnlyTheNewSecret(t *testing.T) {
	n := oneNode(t)
	n.account(true)
	old := n.createOwn("token1", TokenOptions{Expiration: 90 * aDay})
	n.world.Later(89 * aDay)
	renewed := n.renew("token1", Rotation{Grace: lasting(7 * aDay), Expiration: 90 * aDay})
	n.expectEnd("the new secret", renewed.Expires, 90*aDay)
	n.expectEnd("the old secret", renewed.PreviousUntil, aDay)
	n.expectAccepted(presented(old))
	n.world.Later(aDay)
	n.expectRefused(presented(old), &AuthenticationError{Kind: BadServiceToken, Principal: old.Account(), TokenName: old.Name})
	n.expectEnd("the accepted secret", n.expectAccepted("Bearer "+renewed.Value).Expires, 89*aDay)

	shortened := n.renew("token1", Rotation{Expiration: time.Hour})
	n.expectEnd("the old secret of a shortened token", shortened.PreviousUntil, time.Hour)
	n.expectEnd("a token that is rotated without an expiration", n.renew("token1", Rotation{}).Expires, time.Hour)
}

func TestNoNewSecretOutlastsTheLongestLifetime(t *testing.T) {
	n := oneNode(t)
	n.account(true)
	eternal := n.createOwn("eternal", TokenOptions{})
	n.createOwn("long", TokenOptions{Expiration: 365 * aDay})
	n.propose(&fsm.PutSettings{MaxLifetime: new((90 * aDay).Milliseconds())})
	if who := n.expectAccepted(presented(eternal)); who.Expires != 0 {
		t.Error("the setting has changed an existing token")
	}
	n.createOwn("default", TokenOptions{})
	n.createOwn("longest", TokenOptions{Expiration: 90 * aDay})
	n.createOwn("short", TokenOptions{Expiration: aDay})
	n.expectEnd("a token without an expiration", n.credentials("apps/worker")["default"].Expires, 90*aDay)
	for name, lifetime := range map[string]time.Duration{"eternal": 90 * aDay, "long": 90 * aDay, "short": aDay} {
		n.expectEnd("the rotated token "+name, n.renew(name, Rotation{}).Expires, lifetime)
		n.expectEnd("the listed token "+name, n.credentials("apps/worker")[name].Expires, lifetime)
	}
	for _, err := range []error{
		second(n.CreateServiceToken(t.Context(), elastic, "apps", "worker", "", TokenOptions{Expiration: 91 * aDay})),
		second(n.RenewServiceToken(t.Context(), elastic, "apps", "worker", "short", Rotation{Expiration: 91 * aDay})),
	} {
		if e, ok := errors.AsType[*ArgumentError](err); !ok || !strings.Contains(e.Reason, "at most 90d") {
			t.Error(err)
		}
	}
}
