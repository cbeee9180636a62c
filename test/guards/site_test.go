package guards

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"testing"
	"time"

	"google.golang.org/grpc"

	"jeton/client"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// patience bounds each wait. It is far longer than a guard needs, so that busy machines do not fail.
const patience = 20 * time.Second

var program string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "jeton-program-")
	if err == nil {
		program, err = programtest.Build(dir)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	testkit.Main(m)
	_ = os.RemoveAll(dir)
}

// must turns the error of a step that has to succeed into a panic.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func await[T any](t *testing.T, what string, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(patience):
		t.Fatalf("still waiting for %s", what)
		panic("unreachable")
	}
}

// site is one service with its guard, and the accounts of its namespace.
type site struct {
	t            *testing.T
	cluster      *nodetest.Cluster
	namespace    string
	process, tls bool

	address, url string
	roots        *x509.CertPool
}

// behindEachGuard runs a story behind the middleware and the program, with and without TLS.
func behindEachGuard(t *testing.T, story func(*testing.T, *site)) {
	t.Parallel()
	cluster := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"xpack.security.authc.token.enabled=true"}})
	for i, name := range []string{"middleware", "program", "middleware-tls", "program-tls"} {
		t.Run(name, func(t *testing.T) {
			s := &site{t: t, cluster: cluster, namespace: name, process: i&1 != 0, tls: i&2 != 0, address: testkit.FreeAddress(t)}
			if s.url = "http://" + s.address; s.tls {
				s.url = "https://" + s.address
			}
			story(t, s)
		})
	}
}

func (s *site) administer(method, path, body string) nodetest.Answer {
	s.t.Helper()
	answer := s.cluster.Leader().Do(method, path, body)
	if answer.Status/100 != 2 {
		s.t.Fatalf("%s %s: %d %s", method, path, answer.Status, answer.Body)
	}
	return answer
}

type account struct{ name, token string }

func (a account) path() string      { return "/_security/service/" + a.name }
func (a account) tokenPath() string { return a.path() + "/credential/token/main" }

func (a account) header() http.Header { return http.Header{"Authorization": {"Bearer " + a.token}} }

func (s *site) account(name string) account {
	a := account{name: s.namespace + "/" + name}
	s.administer(http.MethodPut, a.path(), `{"roles":[]}`)
	a.token = s.administer(http.MethodPost, a.tokenPath(), "").JSON(s.t)["token"].(map[string]any)["value"].(string)
	return a
}

func (s *site) revoke(a account) { s.administer(http.MethodDelete, a.tokenPath(), "") }

// setURL writes the service's record, which admits the accounts of its namespace.
func (s *site) setURL(url string) {
	s.administer(http.MethodPut, "/_jeton/service/"+s.namespace+"/service", fmt.Sprintf(`{"url":%q,"allow":{"all":{"accounts":["%s/*"]}}}`, url, s.namespace))
}

// serve returns the guard's account once the handler is behind a guard that is ready. The service's url ends
// with path.
func (s *site) serve(path string, handler http.Handler) account {
	own := s.account("service")
	s.setURL(s.url + path)
	s.startGuard(own, handler)
	return own
}

func (s *site) startGuard(own account, handler http.Handler) {
	t, node := s.t, s.cluster.Leader().URL()
	certificate := s.certificate()
	if s.process {
		s.startProgram(own, node, s.startUpstream(handler), certificate)
		return
	}
	jeton := must(client.New(client.Config{URL: node, Token: client.Static(own.token)}))
	guard := must(jeton.Guard(own.name, handler, client.GuardOptions{Logger: slog.New(slog.NewTextHandler(t.Output(), nil))}))
	t.Cleanup(guard.Close)
	server := &http.Server{Handler: guard, ConnContext: client.ConnContext, Protocols: allProtocols()}
	t.Cleanup(func() { server.Close() })
	if listener := must(net.Listen("tcp", s.address)); s.tls {
		server.TLSConfig = &tls.Config{Certificates: []tls.Certificate{certificate}}
		go func() { _ = server.ServeTLS(listener, "", "") }()
	} else {
		go func() { _ = server.Serve(listener) }()
	}
	testkit.Eventually(t, "the guard is ready", func() bool { return guard.Status().Err == nil })
}

func allProtocols() *http.Protocols {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	return protocols
}

// certificate borrows that of httptest, which is valid for 127.0.0.1, and makes the site's clients trust it.
func (s *site) certificate() tls.Certificate {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	s.roots = x509.NewCertPool()
	s.roots.AddCert(server.Certificate())
	return server.TLS.Certificates[0]
}

// startUpstream returns the URL of a server without a guard. gRPC uses its own transport there.
func (s *site) startUpstream(handler http.Handler) string {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	if server, ok := handler.(*grpc.Server); ok {
		go func() { _ = server.Serve(listener) }()
		s.t.Cleanup(server.Stop)
	} else {
		server := &http.Server{Handler: handler}
		go func() { _ = server.Serve(listener) }()
		s.t.Cleanup(func() { server.Close() })
	}
	return "http://" + listener.Addr().String()
}

func (s *site) startProgram(own account, node, upstream string, certificate tls.Certificate) {
	t, admin := s.t, testkit.FreeAddress(s.t)
	cmd := exec.Command(program, "guard", own.name, "--url", node, "--listen", s.address, "--admin-listen", admin, "--upstream", upstream)
	if s.tls {
		cmd.Args = append(cmd.Args,
			"--tls-cert", writePEM(t, "CERTIFICATE", certificate.Certificate[0]),
			"--tls-key", writePEM(t, "PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(certificate.PrivateKey))))
	}
	cmd.Env, cmd.Stderr = []string{"JETON_TOKEN=" + own.token}, t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(os.Interrupt)
		defer time.AfterFunc(patience, func() { _ = cmd.Process.Kill() }).Stop()
		if err := cmd.Wait(); err != nil {
			t.Errorf("the guard ends with %v", err)
		}
	})
	testkit.Eventually(t, "the guard is ready", func() bool {
		response, err := http.Get("http://" + admin + "/readyz")
		return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
	})
}

func writePEM(t *testing.T, kind string, der []byte) string {
	return testkit.TempFile(t, string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
}

// transport speaks only HTTP/1.1, or only HTTP/2.
func (s *site) transport(http2 bool) *http.Transport {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(!http2)
	protocols.SetHTTP2(http2)
	protocols.SetUnencryptedHTTP2(http2)
	transport := &http.Transport{Protocols: protocols, TLSClientConfig: &tls.Config{RootCAs: s.roots}}
	s.t.Cleanup(transport.CloseIdleConnections)
	return transport
}
