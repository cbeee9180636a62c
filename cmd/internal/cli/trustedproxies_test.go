package cli

import (
	"net/netip"
	"strings"
	"testing"
)

func TestTrustedProxiesAreNetworksOrAddresses(t *testing.T) {
	var proxies TrustedProxies
	for _, list := range []string{"10.1.2.3/8, 192.0.2.7,", "", "fd00::/8 ::ffff:198.51.100.0/120,10.0.0.0/8"} {
		if err := proxies.Set(list); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := proxies.String(), "10.0.0.0/8,192.0.2.7/32,fd00::/8,198.51.100.0/24"; got != want {
		t.Errorf("the proxies are %s, want %s", got, want)
	}
	for address, want := range map[string]bool{"10.9.9.9": true, "::ffff:192.0.2.7": true, "fd00::1%eth0": true, "192.0.2.8": false, "::1": false} {
		if proxies.Contains(netip.MustParseAddr(address)) != want {
			t.Errorf("%s is trusted: %t", address, !want)
		}
	}
	for _, entry := range []string{"balancer.example", "10.0.0.0/33", "10.0.0.1:80", "*"} {
		if err := proxies.Set(entry); err == nil || !strings.Contains(err.Error(), "such as 10.0.0.0/8") {
			t.Errorf("%s: %v", entry, err)
		}
	}
}
