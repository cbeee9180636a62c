package services_test

import (
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestGatewayCarriesNoTokenBeyondLoopbackWithoutTLS(t *testing.T) {
	t.Parallel()
	const (
		site  = " --require service=shop/orders --upstream http://orders.shop.svc:8080"
		nodes = " --node https://a.example:9200"
	)
	at := commandtest.NewTerminal(t)
	for line, remedy := range map[string]string{
		"nginx" + nodes:                 "--certificate",
		"haproxy --listen 8000" + nodes: "--listen 127.0.0.1:8000",
		"caddy --listen 443" + nodes:    "--certificate",
		"envoy --listen 192.0.2.1:8000 --trusted-proxies 192.0.2.0/24" + nodes:          "--certificate",
		"nginx --certificate /a.pem --node http://127.0.0.1:9200,http://b.example:9200": "http://b.example:9200 would",
		"gateway-api --node http://jeton.jeton.svc:9200":                                "use https",
		"ingress-nginx --node http://jeton.jeton.svc:9200":                              "use https",
	} {
		if o := at.Do("gateway " + line + site); o.Code != exit.Usage || o.Stdout != "" || !strings.Contains(o.Stderr, remedy) {
			t.Errorf("%s: want a refusal with %q, got %d:\n%s", line, remedy, o.Code, o.Stderr)
			continue
		}
		at.Succeeds("gateway " + line + site + " --allow-plain-http")
		at.With("JETON_ALLOW_PLAIN_HTTP=true").Succeeds("gateway " + line + site)
	}
	for _, line := range []string{
		"nginx --listen 127.0.0.1:8000 --node http://localhost:9200", "nginx --listen [::1]:8000" + nodes, "nginx --certificate /a.pem" + nodes,
		"gateway-api" + nodes, "ingress-nginx" + nodes,
	} {
		at.Succeeds("gateway " + line + site)
	}
}

func TestGatewayPrintsNothingForAMistakeThatTheClusterReveals(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		admin.Succeeds("service create shop/orders --service-url https://orders.example --upstream http://127.0.0.1:8080")
		admin.Succeeds("service create shop/stock --service-url http://stock.example --upstream http://127.0.0.1:8081")
		admin.Do("gateway nginx --services shop/*").Expect(t, exit.Usage, "", "shop/stock")
		admin.Do("gateway nginx --services shop/orders --services biling/*").Expect(t, exit.Failed, "", "biling/* matches no service")
		admin.Do("gateway gateway-api --services shop/orders").Expect(t, exit.Failed, "", "cannot reach a service on loopback")
		admin.Succeeds("gateway nginx --services shop/orders")
		admin.Succeeds("gateway nginx --services shop/* --certificate /a.pem --listen 443")

		plain := commandtest.NewStub(t, map[string]string{"GET /_jeton/nodes": gatewayMembers})
		plain.Run(t, gatewayArgs()...).Expect(t, exit.Usage, "", "http://a.example:9200 would")
	})
}

func TestGatewayRefusesAConfigurationThatCannotWork(t *testing.T) {
	t.Parallel()
	at := commandtest.NewTerminal(t)
	at.Jeton(gatewayArgs("--node", "https://a.example:9200", "--require", "account=apps/cron")...).Expect(t, exit.Usage, "", "separated by commas")
	at.Do("gateway ingress-nginx --node https://a.example:9200 --require account=apps/ci --upstream http://127.0.0.1:8080").
		Expect(t, exit.Usage, "", "cannot reach a service on loopback")
}
