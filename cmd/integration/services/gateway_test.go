package services_test

import (
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

const gatewayMembers = `{"nodes":[{"http_address":"a.example:9200","state":"leader"},{"http_address":"b.example:9200","state":"silent"},{"http_address":"c.example:9200","state":"leaving"}]}`

func gatewayArgs(more ...string) []string {
	return append([]string{"gateway", "nginx", "--require", "account=apps/ci", "--upstream", "http://127.0.0.1:8080", "--listen", "127.0.0.1:8000"}, more...)
}

func TestGatewayUsesTheMembersThatStay(t *testing.T) {
	o := commandtest.NewStub(t, map[string]string{"GET /_jeton/nodes": gatewayMembers}).Run(t, gatewayArgs("--allow-plain-http")...)
	if o.Code != exit.OK || !strings.Contains(o.Stdout, "server a.example:9200;\n    server b.example:9200;") || strings.Contains(o.Stdout, "c.example") ||
		strings.Contains(o.Stdout, "proxy_ssl") || !strings.Contains(o.Stderr, "do not use TLS") {
		t.Errorf("%+v", o)
	}
}

func TestGatewayNeedsNoClusterIfTheNodesAreNamed(t *testing.T) {
	o := commandtest.Jeton(t, []string{"JETON_URL=http://127.0.0.1:1"}, "", gatewayArgs("--node", "https://a.example:9200,https://b.example:9200")...)
	if o.Code != exit.OK || !strings.Contains(o.Stdout, "server b.example:9200;") || !strings.Contains(o.Stderr, "jeton ca cert > /etc/nginx/jeton-ca.crt") {
		t.Errorf("%+v", o)
	}
}

func TestGatewayNoticesCertificatesWithoutTheSharedName(t *testing.T) {
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, gatewayMembers) }))
	defer s.Close()
	ca := filepath.Join(t.TempDir(), "ca.crt")
	testkit.WriteFile(t, ca, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})))
	env := []string{"JETON_URL=" + s.URL, "JETON_CACERT=" + ca}
	commandtest.Jeton(t, env, "", gatewayArgs()...).Expect(t, exit.Failed, "", "give --node-name")
	if o := commandtest.Jeton(t, env, "", gatewayArgs("--node-name", "example.com")...); !strings.Contains(o.Stdout, "proxy_ssl_name example.com;") {
		t.Errorf("%+v", o)
	}
}

func TestGatewayReportsAWrongCommandLineBeforeItAsksTheCluster(t *testing.T) {
	env := []string{"JETON_URL=http://127.0.0.1:1"}
	commandtest.Jeton(t, env, "", gatewayArgs("--public", "/a b")...).Expect(t, exit.Usage, "", "--public")
	commandtest.Jeton(t, env, "", gatewayArgs("--lua")...).Expect(t, exit.Usage, "", "only for haproxy and apache")
	commandtest.Jeton(t, env, "", gatewayArgs()...).Expect(t, exit.Failed, "", "name the nodes with --node")
}

func TestGatewayPrintsTheMatchingServicesAndSaysWhichItSkips(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		for name, body := range map[string]string{
			"shop/orders":    `{"url":"https://orders.example","upstream":"http://orders.shop.svc:8080"}`,
			"shop/draft":     `{}`,
			"billing/ledger": `{"url":"http://ledger.example","upstream":"http://127.0.0.1:8081"}`,
		} {
			if a := admin.Node.Do(http.MethodPut, "/_jeton/service/"+name, body); a.Status != http.StatusOK {
				t.Fatalf("%s: %s", name, a.Body)
			}
		}
		for _, name := range []string{"nginx", "haproxy", "caddy", "apache", "traefik", "envoy", "gateway-api"} {
			o := admin.Jeton("gateway", name, "--services", "shop/*")
			if o.Code != exit.OK || !strings.Contains(o.Stdout, "shop/orders") || strings.Contains(o.Stdout, "ledger") || !strings.Contains(o.Stderr, "warning: skipped shop/draft: it has no url and no upstream") {
				t.Errorf("%s: %+v", name, o)
			}
		}
		o := admin.Jeton("gateway", "nginx", "--services", "shop/o*", "--services", "billing/*", "--node", "https://a.example:9200", "--allow-plain-http")
		if !strings.Contains(o.Stdout, "server a.example:9200;") || strings.Count(o.Stdout, "X-Jeton-Require") != 2 {
			t.Errorf("%+v", o)
		}
		admin.Jeton("gateway", "nginx", "--services", "shpo/*").Expect(t, exit.Failed, "", "shpo/* matches no service")
		if o := admin.Jeton("gateway", "nginx", "--require", "service=shop/ordres", "--listen", "127.0.0.1:8000", "--upstream", "http://127.0.0.1:8080"); !strings.Contains(o.Stderr, "did you mean shop/orders?") {
			t.Errorf("%+v", o)
		}
	})
}

func TestGatewayTakesTheTokenHeaderAndTheSchemeFromTheServicesRecord(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		admin := commandtest.NewOperator(t)
		const record = `{"url":"https://git.example","upstream":"http://git.internal:8080","token_header":"Private-Token"}`
		if a := admin.Node.Do(http.MethodPut, "/_jeton/service/shop/git", record); a.Status != http.StatusOK {
			t.Fatal(a.Body)
		}
		for _, which := range [][]string{{"--services", "shop/*"}, {"--require", "service=shop/git", "--upstream", "http://git.internal:8080"}} {
			o := admin.Jeton(append([]string{"gateway", "nginx", "--listen", "8000", "--allow-plain-http", "--trusted-proxies", "10.0.0.0/8", "--resolver", "192.0.2.53"}, which...)...)
			for _, want := range []string{`"service=shop/git&token_header=Private-Token"`, "10.0.0.0/8 trusted;", "_https;", "resolver 192.0.2.53:53;"} {
				if !strings.Contains(o.Stdout, want) {
					t.Errorf("want %s in %+v", want, o)
				}
			}
		}
	})
}

func TestGatewayTakesSeveralHostsAndBothKindsOfCredentials(t *testing.T) {
	o := commandtest.Jeton(t, nil, "", gatewayArgs("--node", "http://127.0.0.1:1", "--host", "a.example", "--host", "b.example", "--token-header", "X-API-Key,Authorization", "--idle-timeout", "10m", "--idle-connections", "64")...)
	for _, want := range []string{"server_name a.example;", "server_name b.example;", `"" "Bearer $http_x_api_key";`, "proxy_read_timeout 600s;", "keepalive 64;"} {
		if !strings.Contains(o.Stdout, want) {
			t.Errorf("want %s in %+v", want, o)
		}
	}
}
