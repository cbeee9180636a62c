package guards_test

import (
	"fmt"
	"net/http"
	"testing"

	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestMetricsShowGuardsButNotAsSlowRequestsOrLogins(t *testing.T) {
	t.Parallel()
	testkit.Long(t) // on the real clock of a busy machine, the lease can end before the revocation
	testkit.Virtual(t, func(t *testing.T) {
		const renewals = `route="/_jeton/service/:namespace/:name/_lease"`
		c := nodetest.Start(t, 1)
		n := c.Leader()
		story.Must(t, n, http.MethodPut, "/_jeton/service/"+guardedName, admitsEveryAccount)
		g := startGuard(t, c, guardedName, n)
		c.Eventually("the guard renews its lease", func() error {
			metrics := story.Numbers(t, n)
			guards, leases := story.Total(metrics, "jeton_guards"), story.Total(metrics, "jeton_guard_leases")
			if guards != 1 || leases != 1 || story.Total(metrics, "jeton_http_requests_total", renewals) < 3 {
				return fmt.Errorf("%v guards with %v leases", guards, leases)
			}
			return nil
		})
		if timed := story.Total(story.Numbers(t, n), "jeton_http_request_duration_seconds_count", renewals); timed != 0 {
			t.Errorf("%v renewals count as latency", timed)
		}
		if logins := story.Total(story.Numbers(t, n), "jeton_authentications_total", `realm="_service_account"`); logins != 0 {
			t.Errorf("%v renewals count as authentications", logins)
		}

		g.learn(http.MethodGet, "/", nodetest.Bearer(accountToken(t, c, "shop/web", "token")))
		g.cut.Store(1)
		story.Must(t, n, http.MethodDelete, tokenPathOf("shop/web", "token"), "")
		if story.Total(story.Numbers(t, n), "jeton_guard_delays_total") == 0 {
			t.Error("a guard that is cut off has not delayed a revocation")
		}
		g.cut.Store(0)
	})
}
