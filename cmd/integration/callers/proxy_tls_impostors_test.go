//go:build unix

package callers_test

import (
	"crypto/tls"
	"io"
	"log"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/testkit"
)

func TestWhoGetsNoTokenWithAutomaticTLS(t *testing.T) {
	t.Parallel()
	tellEach(t, testkit.Virtual, map[string]func(shop){
		"another service's guard at the same address":     otherGuard,
		"a node's certificate":                            nodeCertificate,
		"a trusted CA's certificate, even without a rule": trustedCA,
		"the service's certificate for a different host":  otherHost,
		"an expired certificate, on an open connection":   expiredCertificate,
		"a replaced root, on an open connection":          replacedRoot,
		"a plain HTTP listener":                           plainListener,
		"an http address that worked before tls was set":  plainBeforeTLS,
	})
}

const wrongServer = "its own guard listens at this address with --tls auto"

func (s shop) getsNothing(http.ResponseWriter, *http.Request) {
	s.Error("a request has reached the wrong server")
}

func (s shop) trusting(caFile string) *tls.Config {
	return &tls.Config{RootCAs: testkit.CertPool(testkit.ReadFile(s.T, caFile))}
}

// serveTLS starts a server without a guard.
func (s shop) serveTLS(certificate tls.Certificate, handler http.HandlerFunc) (url string) {
	server := testkit.Server(s.T, handler)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
	server.EnableHTTP2, server.Config.ErrorLog = true, log.New(io.Discard, "", 0)
	server.StartTLS()
	return server.URL
}

// withKeptCertificate creates a service whose server keeps a certificate that a node has issued for host.
func (s shop) withKeptCertificate(host string, handler http.HandlerFunc) (service, url string) {
	service, token := s.guardable("https://"+host, autoTLS)
	jeton, err := client.New(client.Config{URL: s.url, Token: client.File(token), Dialer: testkit.Machine(s.T)})
	s.must(err)
	guard, err := jeton.Guard(service, handler, client.GuardOptions{AutoTLS: true, Clock: testkit.Machine(s.T).Clock})
	s.must(err)
	defer guard.Close()
	testkit.Eventually(s.T, "a certificate", func() error { return guard.Status().Err })
	certificate, err := guard.GetCertificate(new(tls.ClientHelloInfo))
	s.must(err)
	url = s.serveTLS(*certificate, handler)
	s.admin().Must("service", "update", service, "--service-url", url)
	return service, url
}

func otherGuard(s shop) {
	address := testkit.FreeAddress(s.T)
	other, token := s.guardable("https://"+testkit.FreeAddress(s.T), autoTLS)
	s.guardAt(address, other, token, "--tls", "auto")
	allGet(delivered, s.viaGo(other, "https://"+address, s.caFile))
	allGet(wrongServer, s.callers(s.record("https://"+address, autoTLS), "https://"+address, s.caFile)...)
}

func nodeCertificate(s shop) {
	dir := filepath.Join(s.node.Dir, "data")
	certificate, err := tls.LoadX509KeyPair(filepath.Join(dir, "node.crt"), filepath.Join(dir, "node.key"))
	s.must(err)
	url := s.serveTLS(certificate, s.getsNothing)
	// The record has the node's name, so that only the root makes the difference.
	service := s.record("https://"+certificate.Leaf.DNSNames[0], autoTLS)
	allGet("unknown authority", s.viaProxy(service, "--to", service+"="+url, "--upstream-cacert", s.caFile), s.viaGo(service, url, s.caFile))
}

func trustedCA(s shop) {
	files := testkit.CompanyCertificate(s.T, "127.0.0.1")
	certificate, err := tls.LoadX509KeyPair(files.Certificate, files.Key)
	s.must(err)
	url := s.serveTLS(certificate, s.getsNothing)
	service := s.record(url, autoTLS)
	callers := append(s.callers(service, url, files.CA), s.viaProxy(service, "--to", service+"="+url, "--upstream-cacert", files.CA))
	allGet(wrongServer, callers...)

	s.put("/_jeton/service/"+service, `{"url":"`+url+`"`+autoTLS+`}`) // logins no longer name a url or a root
	time.Sleep(time.Second)
	allGet(wrongServer, callers...)
	allGet(wrongServer, callers...)
}

func otherHost(s shop) {
	service, url := s.withKeptCertificate("orders.example", s.getsNothing)
	allGet(wrongServer, s.callers(service, url, s.caFile)...)
}

func expiredCertificate(s shop) {
	if testkit.RealTime {
		s.Skip("the race detector is on, so the certificate would really last an hour")
	}
	service, url := s.withKeptCertificate("127.0.0.1", echoStreams)
	callers := s.callers(service, url, s.caFile)
	streams := []func(){callers[0].openStream("gRPC"), callers[1].openStream("gRPC")}
	s.node.Stop() // callers keep sending their last token
	time.Sleep(59 * time.Minute)
	allGet(delivered, callers...)
	for range 40 { // no connection reaches its idle timeout
		time.Sleep(3 * time.Second)
		callers[0].post()
	}
	allGet("check this machine's clock", callers...)
	for _, check := range streams {
		check()
	}
}

func replacedRoot(s shop) {
	s = newShop(s.T, "xpack.security.authc.token.timeout=2s")
	service, url := s.withKeptCertificate("127.0.0.1", describe)
	callers := s.callers(service, url, s.caFile)
	allGet(delivered, callers...)
	s.admin().Must("service", "rotate-roots", "--yes")
	time.Sleep(3 * time.Second) // the tokens expire, but the connections stay open
	allGet(wrongServer, callers...)
}

func plainListener(s shop) {
	url := "https://" + testkit.Serve(s.T, http.HandlerFunc(s.getsNothing)).Listener.Addr().String()
	service := s.record(url, autoTLS)
	allGet(wrongServer, s.viaProxy(service, "--allow-plain-http"), s.viaGo(service, url, s.caFile))
}

func plainBeforeTLS(s shop) {
	s = newShop(s.T, "xpack.security.authc.token.timeout=10s")
	service, plain := s.record("https://orders.example", ""), s.serve(describe)
	callers := []caller{s.viaProxy(service, "--to", service+"="+plain), s.viaGo(service, plain, s.caFile)}
	allGet(delivered, callers...)
	s.admin().Must("service", "update", service, "--tls", "auto")
	time.Sleep(7 * time.Second) // a login is due, and the first tokens are still valid
	allGet("no token over http", callers...)
}
