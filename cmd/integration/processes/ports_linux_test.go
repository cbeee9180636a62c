package processes_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"jeton/node/nodetest"
	"jeton/node/settings"
)

// By default, Linux gives a listener on port 0 this port or a higher one.
const firstEphemeralPort = 32768

func TestNoOtherTestGetsThePortsOfAStoppedNode(t *testing.T) {
	t.Parallel()
	check := func(node string, http, transport int) {
		if max(http, transport) >= firstEphemeralPort {
			t.Errorf("%s has the ports %d and %d, which the system may give away", node, http, transport)
		}
	}

	dev := startDev(t, t.TempDir(), "", "--nodes", "1")
	for i := range 2 { // the second node is that of the join command
		s, _, err := settings.Read(dev.config(i), nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		check(fmt.Sprintf("node%d of jeton dev", i), s.HTTPPort, s.TransportPort)
	}

	n := nodetest.Start(t, 1).Leader()
	port := func(address string) int { return int(netip.MustParseAddrPort(address).Port()) }
	check("a node of nodetest", port(strings.TrimPrefix(n.URL(), "http://")), port(n.TransportAddress()))
}
