package protect

import (
	"testing"

	"jeton/internal/testing/storetest"
)

// Release 0.9.0 begins the audiences of such a token with an empty marker. Its nodes issue more of them during an upgrade.
func TestATokenOfAnEarlierReleaseForAServicesURLOpensOnlyThatService(t *testing.T) {
	n := protected(storetest.NarrowNode(t))
	n.PutOrdersAt(storetest.Orders)
	owner := n.WorkerWithRoles(nil)
	owner.Audiences = []string{"", storetest.Orders}
	issued := n.StoreAccessToken(owner)
	n.expectAcceptedAt(issued, storetest.Orders, "named service")
	if who, active := n.Introspect(issued.AccessToken); !active || len(who.Audiences) != 1 {
		t.Errorf("active %t for %q", active, who.Audiences)
	}
}
