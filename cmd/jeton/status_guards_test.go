package main

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"jeton/node/nodetest"
)

func TestStatusCountsGuardsAndNamesThoseWithoutALease(t *testing.T) {
	t.Parallel()
	cluster := nodetest.Start(t, 1)
	w := newOwner(operatorAt(t, cluster.Nodes[0]), "shop/orders")
	w.must("service", "create", "shop/orders")
	if status := w.must("status"); strings.Contains(status, "guard") {
		t.Errorf("without guards, the status is\n%s", status)
	}
	send := func(message string) nodetest.Answer {
		return w.node.Do(http.MethodPost, "/_jeton/service/shop/orders/_lease", message, nodetest.Bearer(w.tokens["shop/orders"]))
	}
	open := func(name string) (session string) {
		return fmt.Sprintf(`"session":%q`, send(`{"name":"` + name + `"}`).JSON(t)["session"])
	}
	shows := func(line string, parts ...string) error {
		status := w.do(line).stdout
		for _, part := range parts {
			if !strings.Contains(status, part) {
				return fmt.Errorf("no %q in\n%s", part, status)
			}
		}
		return nil
	}

	// These guards renew only when the test does, so each attempt uses new sessions.
	cluster.Eventually("one of two guards holds a lease", func() error {
		idle, working := open(`idle\u001b[2J`), open("working")
		defer send(`{` + idle + `,"end":true}`)
		defer send(`{` + working + `,"end":true}`)
		send(`{` + working + `}`)
		if err := shows("status -o json", `"total": 2`, `"with_lease": 1`); err != nil {
			return err
		}
		return shows("status", "\nguards that hold a lease: 1 of 2\n",
			`guards without a lease, which ask a node about every request: "idle\x1b[2J" of shop/orders at node0; check that they run`)
	})

	changes := 0
	cluster.Eventually("a guard that ignores a recall suspends its service's leases", func() error {
		send(`{` + open("hanging") + `}`)
		changes++
		w.must("service", "create", "shop/orders", "--replace", "--rule", fmt.Sprintf("web: accounts=shop/web%d", changes))
		open("next")
		return shows("status", `has delayed revocations: "next" of shop/orders at node0; the node's log names that guard`)
	})
}
