package main

import (
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestCommandsNameTheServiceOfAGuardThatHasVanished(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		cluster := nodetest.Start(t, 1)
		w := newOwner(operatorAt(t, cluster.Nodes[0]), "shop/catalog", "shop/web")
		w.prints(w.do("service create shop/catalog --outage 25h"), 1, "[outage] must be a time from 0 to 24h")
		w.prints(w.apply("services:\n  shop/catalog:\n    outage: 1h\n    allow: {web: {accounts: [shop/web]}}\n  shop/strict:\n    outage: 0\n"), 0)
		if status := w.must("status"); !strings.Contains(status, "\nservices that outlast an outage: shop/catalog (1h)\n") || strings.Contains(status, "may run on") {
			t.Errorf("the status is\n%s", status)
		}

		w.loseGuard()

		const warning = "warning: a guard of shop/catalog is unreachable, and may still allow the revoked access until "
		w.prints(w.do("token revoke shop/web t"), 0, warning)
		w.prints(w.do("token revoke shop/web t"), 1, warning)
		w.prints(w.do("status"), 0, "about the guard of shop/catalog", "jeton fleet forget")

		w.node.Do(http.MethodPut, "/_cluster/settings", `{"persistent":{"auth.consistency":"quorum"}}`)
		w.prints(w.do("service create shop/late --outage 1h"), 0, "[outage] has no effect")
		w.prints(w.do("status"), 0, "because auth.consistency is quorum: shop/catalog, shop/late")
	})
}
