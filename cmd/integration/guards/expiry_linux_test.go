package guards_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// withIncident lets shop/web always read /orders, and do anything else until a time. The temporary rule's name
// sorts first, so it would hide the permanent rule if a node tried both together.
func withIncident(expires time.Time) string {
	return fmt.Sprintf(`{"outage":"1h","allow":{"incident":{"accounts":["shop/web"],"expires":%q},
		"web":{"accounts":["shop/web"],"methods":["GET"],"paths":["/orders"]}}}`, expires.Format(time.RFC3339Nano))
}

func TestAGuardClosesOnlyTheRequestsThatNeededAnExpiredRule(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, admitsEveryAccount)
		expires := time.Now().Add(20 * time.Second)
		story.Must(t, c.Leader(), http.MethodPut, guardedPath, withIncident(expires))
		g := startGuard(t, c, guardedName, c.Nodes...)
		g.learn(http.MethodGet, "/orders", web)
		deleting := nodetest.Header("X-Http-Method-Override", "DELETE")
		uncached := nodetest.Bearer(accountToken(t, c, "shop/web", "uncached")) // the guard asks for a loan only for such a token
		permanent, temporary := g.Stream(http.MethodGet, "/orders", web), g.Stream(http.MethodGet, "/admin", web)
		overriding := g.Stream(http.MethodGet, "/orders", uncached, deleting)
		temporary.StaysOpen(t, time.Until(expires)-time.Second)
		g.wantStatus(http.StatusOK, "/admin", web)

		time.Sleep(time.Until(expires))
		g.wantStatus(http.StatusForbidden, "/admin", web)
		g.wantStatus(http.StatusForbidden, "/orders", web, deleting)
		temporary.IsAborted(t)
		overriding.IsAborted(t)
		if late := time.Since(expires); late > time.Second && !testkit.RealTime {
			t.Errorf("the streams were closed %v after the expiry", late)
		}
		permanent.StaysOpen(t, guardtest.SeveralRechecks)
		asked := g.Status().Asked
		if g.wantStatus(http.StatusOK, "/orders", web); g.Status().Asked != asked {
			t.Error("the caller's permanent access is no longer cached")
		}
	})
}

// The guard has cached the caller and its stream for an outage before the rule gets its expiry.
func TestNoOutageTimeCoversARuleThatExpires(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, `{"outage":"1h","allow":{"incident":{"accounts":["shop/web"]}}}`)
		g := startGuard(t, c, guardedName, c.Nodes...)
		g.learn(http.MethodGet, "/admin", web)
		permanent, temporary := g.Stream(http.MethodGet, "/orders", web), g.Stream(http.MethodGet, "/admin", web)
		temporary.StaysOpen(t, guardtest.SeveralRechecks)
		wantPending(t, c.Leader(), http.MethodPut, guardedPath, withIncident(time.Now().Add(time.Hour)))
		g.awaitLease()
		temporary.StaysOpen(t, guardtest.SeveralRechecks)
		g.wantStatus(http.StatusOK, "/admin", web)

		c.Nodes[0].Drop()
		g.awaitOutage()
		g.wantStatus(http.StatusServiceUnavailable, "/admin", web)
		temporary.IsAborted(t)
		g.wantStatus(http.StatusOK, "/orders", web)
		permanent.StaysOpen(t, guardtest.SeveralRechecks)
	})
}
