package gateway

import (
	"fmt"
	"net"
	"slices"
	"testing"
)

func TestNginxIsGivenTheNamesThatTheSystemWouldResolve(t *testing.T) {
	system := parseSystemDNS(
		"# generated\r\nnameserver 192.0.2.53\r\nnameserver fe80::1%eth0\nnameserver 2001:db8::53 # second\ndomain old.example\nsearch svc.example. corp.example\noptions edns0 ndots:2",
		"192.0.2.7\tLedger ledger.corp.example # stock\n",
	)
	if got, want := fmt.Sprint(system.servers), "[192.0.2.53:53 [2001:db8::53]:53]"; got != want {
		t.Errorf("the servers are %s, want %s", got, want)
	}
	known := []string{"stock.corp.example", "stock.old.example", "orders.shop", "orders.shop.svc.example", "a.b.example", "a.b.example.svc.example"}
	lookup := func(name string) error {
		if slices.Contains(known, name) {
			return nil
		}
		return &net.DNSError{IsNotFound: name != "slow.svc.example"}
	}
	for host, want := range map[string]string{
		"ledger":       "", // only /etc/hosts has it
		"slow":         "", // the search failed
		"stock":        "stock.corp.example",
		"orders.shop":  "orders.shop.svc.example",
		"orders.shop.": "orders.shop.",
		"a.b.example":  "a.b.example",
		"gone.example": "gone.example",
	} {
		if got := system.fullName(host, lookup); got != want {
			t.Errorf("%s is looked up as %q, want %q", host, got, want)
		}
	}
}

func TestTheFlagResolverTakesAddressesOrNone(t *testing.T) {
	r, err := parseResolver([]string{"127.0.0.53", " [::1]:5353"})
	if got := fmt.Sprint(r.Servers); err != nil || got != "[127.0.0.53:53 [::1]:5353]" {
		t.Errorf("%s, %v", got, err)
	}
	if r, err := parseResolver([]string{"none"}); err != nil || r.Servers != nil {
		t.Errorf("none: %v, %v", r.Servers, err)
	}
	if _, err := parseResolver([]string{"dns.example"}); err == nil {
		t.Error("a name is accepted")
	}
}
