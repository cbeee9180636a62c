package cli_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

const (
	remoteNode       = "192.0.2.1:9200" // exists only in the virtual network
	plainHTTPRefusal = "http://" + remoteNode + " would get credentials without TLS: use https; if you trust the network, set JETON_ALLOW_PLAIN_HTTP=true"
)

// withRemoteNode runs a test beside a stub that serves plain HTTP beyond loopback.
func withRemoteNode(t *testing.T, test func(*testing.T, *commandtest.Stub)) {
	t.Helper()
	if testkit.RealTime {
		t.Skip("the race detector is on, so the network is real")
	}
	testkit.Virtual(t, func(t *testing.T) {
		node := new(commandtest.Stub)
		server := &http.Server{Handler: node.Handler(map[string]string{"GET /_cluster/health": commandtest.GreenHealth, "GET /readyz": "{}", "HEAD /readyz": "{}"})}
		listener := testkit.Listen(t, remoteNode)
		go func() { _ = server.Serve(listener) }()
		defer server.Close()
		test(t, node)
	})
}

func TestNoCommandSendsACredentialToARemoteNodeWithoutTLS(t *testing.T) {
	t.Parallel()
	withRemoteNode(t, func(t *testing.T, node *commandtest.Stub) {
		local := commandtest.NewOperator(t).WithAccounts("shop/web")
		dir := t.TempDir()
		tokenFile := filepath.Join(dir, "token")
		testkit.WriteFile(t, tokenFile, local.Tokens["shop/web"])
		at := commandtest.NewTerminal(t, "JETON_URL=http://"+remoteNode, "JETON_PASSWORD=secret", "JETON_LOGIN_DIR="+dir).
			Input(local.Value("token", "create", "shop/web/host", "--enroll"))
		for _, line := range []string{
			"health",
			"health --wait-for-status green",
			"health --url " + local.Node.URL() + ",http://" + remoteNode,
			"token revoke shop/web/t",
			"token renew --token-file " + tokenFile,
			"login --no-browser",
			"login shop/web --token-file " + tokenFile,
			"enroll " + filepath.Join(dir, "identity") + " --url http://" + remoteNode,
			"guard shop/web --listen 8000 --token-file " + tokenFile,
			"proxy shop/orders=8001 --token-file " + tokenFile,
		} {
			o := at.Do(line + " --detailed-exit-codes")
			if o.Code != exit.Failed || !strings.Contains(o.Stderr, plainHTTPRefusal) || len(node.Requests) > 0 {
				t.Fatalf("%s: %+v, after the requests %q", line, o, node.Requests)
			}
		}
		at.Succeeds("ready") // sends no credential
		at.With("JETON_ALLOW_PLAIN_HTTP=true").Succeeds("health", "green")
	})
}

func TestACommandSendsNoCredentialToAPlainAddressThatANodeNames(t *testing.T) {
	t.Parallel()
	withRemoteNode(t, func(t *testing.T, node *commandtest.Stub) {
		tunnel := commandtest.NewStub(t, map[string]string{"GET /_jeton/nodes": `{"nodes":[{"name":"far","http_address":"` + remoteNode + `","state":"leader"}]}`})
		o := tunnel.Run(t, "token", "inspect", "shop/web", "--all-nodes")
		if o.Code == exit.OK || !strings.Contains(o.Stdout+o.Stderr, plainHTTPRefusal) || len(node.Requests) > 0 {
			t.Errorf("%+v, after the requests %q", o, node.Requests)
		}
	})
}
