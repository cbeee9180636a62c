package finding

import (
	"fmt"
	"testing"

	"jeton/internal/codes"
	"jeton/internal/testing/testkit"
	"jeton/model/service"
)

func TestGuardsAndNodesAreNotBlamedForAnotherNodesLink(t *testing.T) {
	facts := Facts{
		Problems: []codes.Problem{codes.ProblemSlow.At("node1", "it is late", ""), codes.ProblemFilesUncompared.At("node2", "it did not respond", "")},
		Guards: service.Guards{MissingNodes: []string{"node2"}, Guards: []service.Guard{
			{Name: "a", Service: "shop/orders", Node: "node1", SuspendedUntil: 1},
			{Name: "b", Service: "shop/orders", Node: "node1"},
			{Name: "c", Service: "shop/cart", Node: "node1", HasLease: true},
			{Name: "d", Service: "billing/ledger", Node: "node0", SuspendedUntil: 1},
		}},
	}
	found := Assess(facts, Style{}).Findings
	if len(found) != 2 {
		t.Fatal(found)
	}
	testkit.WantIn(t, fmt.Sprint(found[0].Code, found[0].Services, found[0].Effects), "node_slow[shop/orders]", "file checks and guards of node2", "guards at node1 have no lease")
	testkit.WantIn(t, fmt.Sprint(found[1].Code, found[1].Services), "leases_suspended[billing/ledger]")
}
