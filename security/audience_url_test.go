package security

import (
	"testing"

	"jeton/fsm"
	"jeton/model/token"
)

// Release 0.9.0 begins the audiences of such a token with an empty marker. Its nodes issue more of them during an upgrade.
func TestATokenOfAnEarlierReleaseForAServicesURLOpensOnlyThatService(t *testing.T) {
	n := narrowNode(t)
	n.putOrdersAt(orders)
	owner := n.worker(nil)
	owner.Audiences = []string{"", orders}
	issued := n.storeAccessToken(owner)
	n.expectAcceptedAt(issued, orders, "named service")
	if who, active := n.introspect(issued.AccessToken); !active || len(who.Audiences) != 1 {
		t.Errorf("active %t for %q", active, who.Audiences)
	}
}

func TestATokenForAServicesURLIsInactiveForOtherServices(t *testing.T) {
	n := narrowNode(t)
	n.putOrdersAt(orders)
	n.propose(&fsm.PutSettings{Audiences: &[]string{"urn:worker"}})
	worker := n.worker(nil)
	expectActive := func(want bool, audiences ...string) {
		t.Helper()
		issued := n.limitedAccess(worker, AccessRequest{Audiences: audiences})
		if _, active, err := n.IntrospectToken(t.Context(), worker, token.SecretFrom(issued.AccessToken)); err != nil || active != want {
			t.Errorf("a token for %q: active is %t, %v", audiences, active, err)
		}
	}
	expectActive(true, orders) // the account is no service, so it may be the gateway of any

	n.putService("apps/worker", `{"url": "https://worker.example"}`)
	expectActive(false, orders)
	expectActive(true)
	expectActive(true, "https://worker.example/")
	expectActive(true, orders, "https://worker.example")
	expectActive(true, "urn:worker") // Jeton cannot know whose name this is
}
