package gateways

import (
	"fmt"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"jeton/internal/testing/testkit"
	generator "jeton/model/gateway"
)

// The controller needs Kubernetes. What it copies from the two ConfigMaps into nginx's
// configuration does not.
func TestNginxRunsTheConfigMapsForIngressNginx(t *testing.T) {
	slow(t)
	need(t, "nginx")
	s := newSite(t, 1, withTLS)
	config, err := generator.Generate("ingress-nginx", s.complete(generator.Options{Service: "http://orders.shop.svc:8080", CAFile: "/etc/nginx/jeton-ca.crt", TokenHeader: "X-API-Key", Bearer: true}))
	if err != nil {
		t.Fatal(err)
	}
	address, balancer := testkit.FreeAddress(t), testkit.FreeAddress(t)
	var controller, headers struct{ Data map[string]string }
	documents := yaml.NewDecoder(strings.NewReader(strings.ReplaceAll(config.Text, "127.0.0.1:9199", balancer)))
	if err := documents.Decode(&controller); err != nil {
		t.Fatal(err)
	}
	if err := documents.Decode(&headers); err != nil {
		t.Fatal(err)
	}
	_, authURL, _ := strings.Cut(config.Text, "/auth-url: ")
	authURL, _, _ = strings.Cut(authURL, "\n")
	check := "proxy_pass " + strings.ReplaceAll(authURL, "127.0.0.1:9199", balancer) + ";"
	for name, value := range headers.Data {
		check += fmt.Sprintf("proxy_set_header '%s' '%s';", name, value)
	}
	g := nginx.run(t, address, fmt.Sprintf("%s server { listen %s; location / { %s } }", controller.Data["http-snippet"], address, check), "", s.CACert())
	if r := g.ask("GET", "/", "", "X-API-Key", s.ci); r.status != 200 || r.header.Get("Remote-User") != "apps/ci" {
		t.Errorf("%+v", r)
	}
	g.ask("GET", "/", "", "X-API-Key", s.ci, "Upgrade", "WebSocket").has(t, "a WebSocket", 200)
	g.ask("GET", "/", "", "X-API-Key", s.ci, "Upgrade", "h2c", "X-Jeton-Upgrade", "websocket").has(t, "another upgrade", 403)
	g.ask("GET", "/", "", "X-API-Key", s.cron, "X-Jeton-Require", "account=*").has(t, "another account", 403)
}
