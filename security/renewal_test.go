package security

import (
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/token"
)

func TestATokenThatBecomesInvalidDuringItsRenewalIsRefusedWithTheReason(t *testing.T) {
	for want, meanwhile := range map[string]func(*node){
		codes.ReasonRevoked: func(n *node) {
			expectPermitted(t, second(n.DeleteServiceToken(t.Context(), elastic, "apps", "worker", "token1")))
		},
		codes.ReasonExpired: func(n *node) { n.world.Later(time.Hour) },
	} {
		n := oneNode(t)
		n.account(true)
		holder := n.expectAccepted(presented(n.createOwn("token1", TokenOptions{Expiration: time.Hour, Renewable: true})))
		meanwhile(n)
		_, err := n.RenewOwnToken(t.Context(), holder, token.HashFast(token.NewSecret()).Text())
		got := causeOf(err)
		if _, tokenName := got.callerAt(""); got.reason != want || tokenName != "token1" {
			t.Errorf("%v has the cause %+v, want %s", err, got, want)
		}
	}
}

// The first release allowed such names.
func TestTheRepairOfAnExpiredTokenWorksForAnAccountThatLooksLikeAFlag(t *testing.T) {
	const want = "jeton token rotate --expires 90d -- -old/job/token1"
	if got := renewedBy(&fsm.ServiceToken{Account: "-old/job", Name: "token1"}); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAHoldersChecksAreAuditedAboutOnceAnHour(t *testing.T) {
	n := oneNode(t)
	n.account(true)
	value := presented(n.createOwn("token1", TokenOptions{Expiration: 24 * time.Hour, Renewable: true}))
	for i, want := range []int{1, 0, 1, 0} {
		holder := n.expectAccepted(value)
		n.Audited.Recorded()
		expectPermitted(t, second(n.Renewal(t.Context(), holder)))
		if got := n.Audited.Recorded(); len(got) != want {
			t.Errorf("check %d has the events %q", i, got)
		}
		expectPermitted(t, n.NoteUses(t.Context()))
		n.world.Later(time.Duration(i%2) * time.Hour)
	}
}
