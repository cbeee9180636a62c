package testkit

import "testing"

func TestFreePortsStayReservedWhileNobodyListens(t *testing.T) {
	Virtual(t, func(t *testing.T) {
		const n = 4
		first := FreePorts(t, n)

		// Another process may begin its search at the same port.
		portsTried.Add(-n)
		second := FreePorts(t, n)
		if second > first-n && second < first+n {
			t.Errorf("the %d ports from %d overlap those from %d", n, second, first)
		}
		for i := range n {
			Listen(t, loopback(first+i))
			Listen(t, loopback(second+i))
		}
	})
}
