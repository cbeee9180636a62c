package operations_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestStatusCountsGuardsAndNamesThoseWithoutALease(t *testing.T) {
	t.Parallel()
	testkit.OnlyVirtual(t, "the node can stall, which excuses a guard's delay")
	testkit.Virtual(t, func(t *testing.T) {
		cluster := nodetest.Start(t, 1)
		w := commandtest.OperatorAt(t, cluster.Nodes[0]).WithAccounts("shop/orders")
		w.Must("service", "create", "shop/orders")
		if status := w.Must("status"); strings.Contains(status, "guards") {
			t.Errorf("without guards, the status is\n%s", status)
		}
		send := func(fields string) nodetest.Answer {
			return w.Node.Do(http.MethodPost, "/_jeton/service/shop/orders/_lease", `{"floor":0,`+fields+`}`, nodetest.Bearer(w.Tokens["shop/orders"]))
		}
		open := func(name string) (session string) {
			return fmt.Sprintf(`"session":%q`, send(`"name":"` + name + `"`).JSON(t)["session"])
		}

		idle, working := open(`idle\u001b[2J`), open("working")
		send(working)
		w.Prints(w.Do("status -o json"), exit.OK, `"total": 2`, `"with_lease": 1`)
		w.Has(w.Jeton("status"), exit.OK, "\nguards that hold a lease: 1 of 2\n",
			`guards without a lease, which ask a node about every request: "idle\x1b[2J" of shop/orders at node0`, `check that they run`)
		send(working + `,"end":true`)
		send(idle + `,"end":true`)

		// A guard that ignores a recall suspends its service's leases.
		send(open("hanging"))
		w.Must("service", "update", "shop/orders", "--rule", "web: accounts=shop/web")
		open("next")
		w.Has(w.Jeton("status"), exit.OK, `has delayed revocations: "next" of shop/orders at node0`, `the node's log names that guard`)
	})
}
