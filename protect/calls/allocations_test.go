//go:build !race

package calls

import (
	"testing"

	"jeton/fsm"
)

// The race detector makes sync.Pool drop items at random, and package regexp then allocates new ones.
func TestCountingAllocatesNothing(t *testing.T) {
	s, c := withCounter(t)
	orders := s.service("shop/orders")
	allocations := testing.AllocsPerRun(100, func() {
		c.Count(orders, fsm.CallKey{Account: "shop/web", Rule: "web"}, noon)
		c.Count(orders, fsm.CallKey{Method: Method("GET"), Path: FirstSegment("", "/orders/7?x=1"), Address: Address("192.0.2.7")}, noon)
	})
	if allocations != 0 {
		t.Errorf("%v allocations", allocations)
	}
}
