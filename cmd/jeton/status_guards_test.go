package main

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestStatusCountsGuardsAndNamesThoseWithoutALease(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		cluster := nodetest.Start(t, 1)
		w := newOwner(operatorAt(t, cluster.Nodes[0]), "shop/orders")
		w.must("service", "create", "shop/orders")
		if status := w.must("status"); strings.Contains(status, "guards") {
			t.Errorf("without guards, the status is\n%s", status)
		}
		send := func(message string) nodetest.Answer {
			return w.node.Do(http.MethodPost, "/_jeton/service/shop/orders/_lease", message, nodetest.Bearer(w.tokens["shop/orders"]))
		}
		open := func(name string) (session string) {
			return fmt.Sprintf(`"session":%q`, send(`{"name":"` + name + `"}`).JSON(t)["session"])
		}

		idle, working := open(`idle\u001b[2J`), open("working")
		send(`{` + working + `}`)
		w.prints(w.do("status -o json"), exitOK, `"total": 2`, `"with_lease": 1`)
		w.says(exitOK, []string{"status"}, "\nguards that hold a lease: 1 of 2\n",
			`guards without a lease, which ask a node about every request: "idle\x1b[2J" of shop/orders at node0`, `check that they run`)
		send(`{` + working + `,"end":true}`)
		send(`{` + idle + `,"end":true}`)

		// A guard that ignores a recall suspends its service's leases.
		send(`{` + open("hanging") + `}`)
		w.must("service", "create", "shop/orders", "--replace", "--rule", "web: accounts=shop/web")
		open("next")
		w.says(exitOK, []string{"status"}, `has delayed revocations: "next" of shop/orders at node0`, `the node's log names that guard`)
	})
}
