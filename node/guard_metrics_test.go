package node_test

import (
	"fmt"
	"net/http"
	"testing"

	"jeton/node/nodetest"
)

func TestMetricsShowGuardsButNotAsSlowRequestsOrLogins(t *testing.T) {
	t.Parallel()
	const renewals = `route="/_jeton/service/:namespace/:name/_lease"`
	c := nodetest.Start(t, 1)
	n := c.Leader()
	must(t, n, http.MethodPut, "/_jeton/service/"+guardedName, admitsEveryAccount)
	g := startGuard(t, c, guardedName, n)
	var all map[string]float64
	c.Eventually("the guard renews its lease", func() error {
		all = numbers(t, n)
		if all["jeton_guards"] != 1 || all["jeton_guard_leases"] != 1 || totalOf(all, "jeton_http_requests_total", renewals) < 3 {
			return fmt.Errorf("%v guards with %v leases", all["jeton_guards"], all["jeton_guard_leases"])
		}
		return nil
	})
	if timed := totalOf(all, "jeton_http_request_duration_seconds_count", renewals); timed != 0 {
		t.Errorf("%v renewals count as latency", timed)
	}
	if logins := totalOf(all, "jeton_authentications_total", `realm="_service_account"`); logins != 0 {
		t.Errorf("%v renewals count as authentications", logins)
	}

	attempt := 0
	c.Eventually("a guard that is cut off delays a revocation", func() error {
		attempt++ // on a busy machine, the lease may run out before the revocation
		name := fmt.Sprint("token", attempt)
		g.cut.Store(0)
		g.learn(http.MethodGet, "/", nodetest.Bearer(accountToken(t, c, "shop/web", name)))
		g.cut.Store(1)
		must(t, n, http.MethodDelete, tokenPathOf("shop/web", name), "")
		if delays := numbers(t, n)["jeton_guard_delays_total"]; delays == 0 {
			return fmt.Errorf("%v delays", delays)
		}
		return nil
	})
	g.cut.Store(0)
}
