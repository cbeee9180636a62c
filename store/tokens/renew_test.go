package tokens_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/store/tokens"
)

const aDay = 24 * time.Hour

func renew(n *storetest.Node, name string, r tokens.Rotation) tokens.CreatedToken {
	n.World.T.Helper()
	renewed, err := n.RenewServiceToken(n.World.T.Context(), storetest.Elastic, "apps", "worker", name, r)
	if err != nil {
		n.World.T.Fatal(err)
	}
	return renewed
}

func expectEnd(n *storetest.Node, what string, got int64, after time.Duration) {
	n.World.T.Helper()
	if want := n.World.Now.Add(after); got != want.UnixMilli() {
		n.World.T.Errorf("%s ends at %v, want %v", what, time.UnixMilli(got), want)
	}
}

func TestARotationRenewsOnlyTheNewSecret(t *testing.T) {
	n := storetest.OneNode(t)
	n.PutWorker(true)
	old := n.CreateOwn("token1", tokens.TokenOptions{Expiration: 90 * aDay})
	n.World.Later(89 * aDay)
	renewed := renew(n, "token1", tokens.Rotation{Grace: storetest.Lasting(7 * aDay), Expiration: 90 * aDay})
	expectEnd(n, "the new secret", renewed.Expires, 90*aDay)
	expectEnd(n, "the old secret", renewed.PreviousUntil, aDay)
	n.ExpectAccepted(storetest.Presented(old))
	n.World.Later(aDay)
	n.ExpectRefused(storetest.Presented(old), &auth.AuthenticationError{Kind: auth.BadServiceToken, Principal: old.Account(), TokenName: old.Name})
	expectEnd(n, "the accepted secret", n.ExpectAccepted("Bearer "+renewed.Value).Expires, 89*aDay)

	shortened := renew(n, "token1", tokens.Rotation{Expiration: time.Hour})
	expectEnd(n, "the old secret of a shortened token", shortened.PreviousUntil, time.Hour)
	expectEnd(n, "a token that is rotated without an expiration", renew(n, "token1", tokens.Rotation{}).Expires, time.Hour)
}

func TestNoNewSecretOutlastsTheLongestLifetime(t *testing.T) {
	n := storetest.OneNode(t)
	n.PutWorker(true)
	eternal := n.CreateOwn("eternal", tokens.TokenOptions{})
	n.CreateOwn("long", tokens.TokenOptions{Expiration: 365 * aDay})
	n.Propose(&fsm.PutSettings{MaxLifetime: new((90 * aDay).Milliseconds())})
	if who := n.ExpectAccepted(storetest.Presented(eternal)); who.Expires != 0 {
		t.Error("the setting has changed an existing token")
	}
	n.CreateOwn("default", tokens.TokenOptions{})
	n.CreateOwn("longest", tokens.TokenOptions{Expiration: 90 * aDay})
	n.CreateOwn("short", tokens.TokenOptions{Expiration: aDay})
	expectEnd(n, "a token without an expiration", n.CredentialsOf("apps/worker")["default"].Expires, 90*aDay)
	for name, lifetime := range map[string]time.Duration{"eternal": 90 * aDay, "long": 90 * aDay, "short": aDay} {
		expectEnd(n, "the rotated token "+name, renew(n, name, tokens.Rotation{}).Expires, lifetime)
		expectEnd(n, "the listed token "+name, n.CredentialsOf("apps/worker")[name].Expires, lifetime)
	}
	for _, err := range []error{
		storetest.Second(n.CreateServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "", tokens.TokenOptions{Expiration: 91 * aDay})),
		storetest.Second(n.RenewServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "short", tokens.Rotation{Expiration: 91 * aDay})),
	} {
		if e, ok := errors.AsType[*auth.ArgumentError](err); !ok || !strings.Contains(e.Reason, "at most 90d") {
			t.Error(err)
		}
	}
}
