//go:build unix

package guards_test

import (
	"encoding/pem"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/client"
	"jeton/client/dnscache"
	"jeton/internal/testing/dnstest"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

// silenceResolver first waits until every process has looked up every node.
func (f *farm) silenceResolver() {
	var dirs []string
	for _, n := range f.nodes {
		dirs = append(dirs, filepath.Join(n.Dir, "data"))
	}
	for _, a := range slices.Concat(f.guards, f.proxies) {
		dirs = append(dirs, a.identity)
	}
	for _, dir := range dirs {
		f.awaitNodesIn(filepath.Join(dir, dnscache.FileName))
	}
	f.dns.Silence()
	f.silent = true
}

func (f *farm) awaitNodesIn(file string) {
	f.Helper()
	f.await(file+" to name all nodes", func() bool {
		text, _ := os.ReadFile(file) // it may not exist yet
		return !slices.ContainsFunc(f.nodes, func(n *programtest.Process) bool { return !strings.Contains(string(text), hostOf(n)) })
	})
}

func (f *farm) revokeAt(nodes ...*programtest.Process) {
	f.Helper()
	for _, n := range nodes {
		f.Must("token", "create", f.proxies[0].account+"/laptop")
		f.Must("token", "revoke", f.proxies[0].account, "laptop", "--url", "https://"+n.HTTPAddress)
	}
}

func TestAClusterAndItsMachinesRestartWhileTheResolverIsSilent(t *testing.T) {
	testkit.OnlyIn(t, testkit.Slow)
	if testing.Short() {
		t.Skip("takes long: go test -short leaves it out")
	}
	dnstest.RunParallel(t, func(dns *dnstest.Server) {
		f := newFarm(t, dns, 0, 1)
		guard, proxy := f.guards[0], f.proxies[0]
		callPasses := func() {
			testkit.Eventually(t, "a call to pass", func() error { return passes(t.Context(), proxy, "/", discard) })
		}
		callPasses()
		f.silenceResolver()
		f.revokeAt(f.nodes...)

		f.Must("node", "transfer-leadership", f.nodes[0].Name) // so that the leader dies
		f.nodes[0].Kill()
		f.named("node0 is unreachable", "DNS resolver")
		f.revokeAt(f.nodes[1:]...)
		callPasses()

		// Everything else restarts, so only the files have the addresses.
		for _, n := range f.nodes[1:] {
			n.Kill()
			n.Start(f.settings...)
		}
		f.startNode(f.nodes[0])
		f.awaitGreen()
		f.Must("token", "renew", "--identity", proxy.identity)
		guard.Terminate()
		proxy.Terminate()
		f.launch(guard)
		f.launch(proxy)
		callPasses()

		// A command without an enrolled directory remembers nothing.
		f.refuses("the DNS resolver fails", "status", "--url", f.nodes[0].Ready()+","+f.nodes[1].Ready())
		guard.WaitLogged("the DNS resolver fails")
		f.nodes[1].WaitLogged("the DNS resolver fails")
	})
}

func TestTheGoClientUsesALastKnownAddressOnlyWithTLS(t *testing.T) {
	t.Parallel()
	dnstest.Run(t, func(dns *dnstest.Server) {
		const name = "node.example.com" // the certificate of httptest has this name
		ip, caFile := dns.Add(name), filepath.Join(t.TempDir(), "ca.crt")
		connect := func(scheme string) (call func(time.Duration) error) {
			node := testkit.Server(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Connection", "close") }))
			node.Listener = testkit.Listen(t, ip+":0")
			if scheme == "https" {
				node.StartTLS()
				testkit.WriteFile(t, caFile, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: node.Certificate().Raw})))
			} else {
				node.Start()
			}
			c, err := client.New(client.Config{URL: strings.Replace(node.URL, ip, name, 1), CAFile: caFile, AllowPlainHTTP: true})
			if err != nil {
				t.Fatal(err)
			}
			return func(limit time.Duration) error {
				req, _ := http.NewRequestWithContext(testkit.Within(t, limit), http.MethodGet, "/", nil) // the URL is valid
				resp, err := c.Do(req)
				if err != nil {
					return err
				}
				return resp.Body.Close()
			}
		}
		withTLS, withoutTLS := connect("https"), connect("http")
		if err := errors.Join(withTLS(testkit.Patience), withoutTLS(testkit.Patience)); err != nil {
			t.Fatal(err)
		}
		dns.Silence()
		if err := withTLS(testkit.Patience); err != nil {
			t.Error(err)
		}
		if withoutTLS(time.Second) == nil {
			t.Error("a request without TLS was sent to a remembered address")
		}
	})
}
