package services_test

import (
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestCommandsNameTheServiceOfAGuardThatHasVanished(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		cluster := nodetest.Start(t, 1)
		w := commandtest.OperatorAt(t, cluster.Nodes[0]).WithAccounts("shop/catalog", "shop/web")
		w.Prints(w.Do("service create shop/catalog --outage 25h"), 1, "[outage] must be a time from 0 to 24h")
		w.Prints(w.Apply("services:\n  shop/catalog:\n    outage: 1h\n    allow: {web: {accounts: [shop/web]}}\n  shop/strict:\n    outage: 0\n"), 0)
		if status := w.Must("status"); !strings.Contains(status, "\nservices that outlast an outage: shop/catalog (1h)\n") || strings.Contains(status, "may run on") {
			t.Errorf("the status is\n%s", status)
		}

		loseGuard(w)

		const warning = "warning: a guard of shop/catalog is unreachable, and may still allow the revoked access until "
		w.Prints(w.Do("token revoke shop/web t"), 0, warning)
		w.Prints(w.Do("token revoke shop/web t"), 1, warning)
		w.Prints(w.Do("status"), 1, "about the guard of shop/catalog", "jeton fleet forget")

		w.Node.Do(http.MethodPut, "/_cluster/settings", `{"persistent":{"auth.consistency":"quorum"}}`)
		w.Prints(w.Do("service create shop/late --outage 1h"), 0, "[outage] has no effect")
		w.Prints(w.Do("status"), 1, "because auth.consistency is quorum: shop/catalog, shop/late")
	})
}
