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

func TestFreePortsOmitThePortsThatBrowsersRefuse(t *testing.T) {
	const highestRefused = 10_080
	Virtual(t, func(t *testing.T) {
		portsTried.Store(int64(portCount - portOffset%portCount)) // the search begins at the lowest port
		if port := FreePorts(t, 1); port <= highestRefused {
			t.Errorf("got the port %d, want one above %d", port, highestRefused)
		}
	})
}
