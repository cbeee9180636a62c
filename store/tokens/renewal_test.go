package tokens_test

import (
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/internal/testing/storetest"
	"jeton/model/token"
	"jeton/store/tokens"
)

func TestATokenThatBecomesInvalidDuringItsRenewalIsRefusedWithTheReason(t *testing.T) {
	for want, meanwhile := range map[string]func(*storetest.Node){
		codes.ReasonRevoked: func(n *storetest.Node) {
			storetest.ExpectPermitted(t, storetest.Second(n.DeleteServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "token1")))
		},
		codes.ReasonExpired: func(n *storetest.Node) { n.World.Later(time.Hour) },
	} {
		n := storetest.OneNode(t)
		n.PutWorker(true)
		holder := n.ExpectAccepted(storetest.Presented(n.CreateOwn("token1", tokens.TokenOptions{Expiration: time.Hour, Renewable: true})))
		meanwhile(n)
		_, err := n.RenewOwnToken(t.Context(), holder, token.HashFast(token.NewSecret()).Text())
		got := auth.CauseOf(err)
		if _, tokenName := got.CallerAt(""); got.Reason != want || tokenName != "token1" {
			t.Errorf("%v has the cause %+v, want %s", err, got, want)
		}
	}
}

// The first release allowed such names.
func TestTheRepairOfAnExpiredTokenWorksForAnAccountThatLooksLikeAFlag(t *testing.T) {
	const want = "jeton token rotate --expires 90d -- -old/job/token1"
	if got := tokens.RenewedBy(&fsm.ServiceToken{Account: "-old/job", Name: "token1"}); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAHoldersChecksAreAuditedAboutOnceAnHour(t *testing.T) {
	n := storetest.OneNode(t)
	n.PutWorker(true)
	value := storetest.Presented(n.CreateOwn("token1", tokens.TokenOptions{Expiration: 24 * time.Hour, Renewable: true}))
	for i, want := range []int{1, 0, 1, 0} {
		holder := n.ExpectAccepted(value)
		n.Audited.Recorded()
		storetest.ExpectPermitted(t, storetest.Second(n.Renewal(t.Context(), holder)))
		if got := n.Audited.Recorded(); len(got) != want {
			t.Errorf("check %d has the events %q", i, got)
		}
		storetest.ExpectPermitted(t, n.NoteUses(t.Context()))
		n.World.Later(time.Duration(i%2) * time.Hour)
	}
}
