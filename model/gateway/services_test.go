package gateway

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func withServices(services ...Service) Options {
	return Options{Nodes: documented().Nodes, Pattern: "*/*", Services: services, AllowPlainHTTP: true}
}

func testService(name, url, upstream string) Service {
	return Service{Name: name, URL: url, Upstream: upstream}
}

var orders = testService("shop/orders", "https://orders.example", "http://127.0.0.1:8080")

func TestAServiceThatCannotBeServedChangesNoOtherEntry(t *testing.T) {
	const upstream = "http://127.0.0.1:8081"
	for _, c := range []struct {
		service     Service
		listen, why string
	}{
		{testService("a/a", "", upstream), "", "has no url;"},
		{testService("a/a", "https://a.example", ""), "", "has no upstream;"},
		{testService("a/a", "http://a.example:443", upstream), "", "other services use port 443 for https"},
		{testService("a/a", "http://a.example:8081", upstream), "", "would both listen on port 8081"},
		{testService("a/a", "http://a.example:8080", upstream), "", "would both listen on port 8080"},
		{testService("a/a", "https://a.example", "http://127.0.0.1:443"), "", "would both listen on port 443"},
		{testService("a/a", "https://[::1]", upstream), "", "a host name or an IPv4 address"},
		{testService("a/a", "https://a..example", upstream), "", "a host name or an IPv4 address"},
		{testService("a/a", "https://a.example", "https://10.0.0.1"), "", "IP address"},
		{testService("a/a", "https://a.example", "http://"+strings.Repeat("long.", 60)), "", "at most 253 characters"},
		{Service{Name: "a/a", URL: "https://a.example", Upstream: upstream, TokenHeader: "Host"}, "", "its token_header"},
		{testService("a/a", "https://ORDERS.example.:8443/", upstream), "8000", "shop/orders has the same host and path"},
	} {
		for _, name := range []string{"nginx", "haproxy", "caddy", "apache", "traefik", "envoy"} {
			alone, both := withServices(orders), withServices(c.service, orders)
			alone.Listen, both.Listen = c.listen, c.listen
			config, err := Generate(name, both)
			if err != nil || config.Text != generate(t, name, alone) || len(config.Skipped) != 1 || !strings.Contains(config.Skipped[0], c.why) {
				t.Errorf("%s, %v: %v, %q", name, c.service, err, config.Skipped)
			}
		}
	}
}

func TestNoServiceCanChangeTheSyntaxOfAConfiguration(t *testing.T) {
	for _, c := range "\n\r\x00 \t\"'`;$#%{}[]()<>|\\!&,=*é\u2028" {
		odd := "a" + string(c) + "zz"
		config, err := Generate("nginx", withServices(
			testService(orders.Name+odd, orders.URL, orders.Upstream),
			testService(orders.Name, orders.URL+odd, orders.Upstream),
			testService(orders.Name, orders.URL+"/"+odd, orders.Upstream),
			testService(orders.Name, orders.URL, "http://"+odd),
			Service{Name: orders.Name, URL: orders.URL, Upstream: orders.Upstream, TokenHeader: odd},
		))
		if !errors.Is(err, ErrNoServices) || len(config.Skipped) != 5 {
			t.Errorf("%q: %v, %q", odd, err, config.Skipped)
		}
	}
}

// Caddy would send the service the text of a placeholder that it does not know.
func TestCaddyFindsATokenHeaderInAnyCase(t *testing.T) {
	keyed := orders
	keyed.TokenHeader = "X-API-Key"
	if text := generate(t, "caddy", withServices(keyed)); !strings.Contains(text, " X-API-Key {rp.header.X-Api-Key}\n") {
		t.Errorf("the header is not taken from the node's response:\n%s", text)
	}
}

func TestTheStepsSayWhatAConfigurationNeeds(t *testing.T) {
	named, behindBalancer := withServices(testService("shop/stock", "http://stock.example", "http://stock.internal")), withServices(orders)
	withResolver := named
	withResolver.Resolver.Servers, behindBalancer.Listen = []netip.AddrPort{netip.MustParseAddrPort("192.0.2.53:53")}, "8000"
	for _, c := range []struct {
		gateway string
		options Options
		step    string
		want    bool
	}{
		{"nginx", named, "nginx refuses all its sites", true},
		{"nginx", withResolver, "nginx refuses all its sites", false},
		{"nginx", withResolver, "nginx asks 192.0.2.53:53", true},
		{"nginx", documented(), "resolves names only when it loads", true},
		{"haproxy", documented(), "resolves names only when it loads", true},
		{"nginx", withServices(orders), "/etc/nginx/jeton.pem", true},
		{"nginx", behindBalancer, "jeton.pem", false},
	} {
		config, err := Generate(c.gateway, c.options)
		if err != nil || slices.ContainsFunc(config.Steps, func(step string) bool { return strings.Contains(step, c.step) }) != c.want {
			t.Errorf("%s, %q: %v, %q", c.gateway, c.step, err, config.Steps)
		}
	}
}

func TestRoutesCanAskTheNodesThatAreNotReady(t *testing.T) {
	o := withServices(testService("shop/orders", "https://orders.example", "http://orders.shop.svc:8080"))
	o.Nodes = []string{"https://jeton-nodes.auth.svc:9200"}
	routes := generate(t, GatewayAPI, o)
	for _, want := range []string{`backendRef: {name: "jeton-nodes", namespace: "auth"`, `kind: ConfigMap, name: "jeton-ca"`} {
		if !strings.Contains(routes, want) {
			t.Errorf("%s is not in\n%s", want, routes)
		}
	}
}

func TestNginxKeepsMoreIdleConnectionsIfNoOtherOutputNeedsRoom(t *testing.T) {
	for _, c := range []struct {
		pattern         string
		upstreams, idle int
	}{{"*/*", 1, 128}, {"*", 4, 80}, {"*/*", 40, 8}, {"*/*", 80, 4}, {"shop/*", 4, 8}, {"shop/*", 80, 4}} {
		o := withServices()
		o.Pattern = c.pattern
		for i := range c.upstreams {
			o.Services = append(o.Services, testService(fmt.Sprint("shop/s", i), fmt.Sprintf("http://s%d.example", i), fmt.Sprintf("http://s%d.internal", i)))
		}
		if n := strings.Count(generate(t, "nginx", o), fmt.Sprintf(".internal:80;\n    keepalive %d;", c.idle)); n != c.upstreams {
			t.Errorf("%+v: %d upstreams keep that many", c, n)
		}
	}
}

func BenchmarkGenerateForAThousandServices(b *testing.B) {
	o := withServices()
	for i := range 1000 {
		o.Services = append(o.Services, testService(fmt.Sprint("shop/s", i), fmt.Sprintf("https://s%d.example", i), fmt.Sprintf("http://s%d.internal", i)))
	}
	for b.Loop() {
		if _, err := Generate("nginx", o); err != nil {
			b.Fatal(err)
		}
	}
}
