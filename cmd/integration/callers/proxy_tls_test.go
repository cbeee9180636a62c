//go:build unix

package callers_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"jeton/client"
	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/testkit"
)

func TestCallsWithAutomaticTLS(t *testing.T) {
	t.Parallel()
	tellEach(t, testkit.Virtual, map[string]func(shop){
		"callers follow a new root, and streams stay open":  newRoot,
		"the name in the url is verified at any address":    otherAddress,
		"callers learn that tls was set, and later removed": tlsSetAndRemoved,
		"a service moves to guards on a second port":        secondPort,
		"a proxy follows a switch to TLS on the same port":  samePort,
		"a proxy follows a service back to plain HTTP":      backToPlain,
		"a guard without a certificate is explained":        noCertificate,
	})
}

const autoTLS = `,"tls":"auto"`

// guardable creates a service and its account, and returns the file with a token for its guards.
func (s shop) guardable(url, more string) (service, tokenFile string) {
	service = s.record(url, more)
	s.admin().Must("account", "create", service)
	return service, s.newToken(service, "guard")
}

// guardAt starts a guard in front of echoStreams.
func (s shop) guardAt(address, service, tokenFile string, flags ...string) *commandtest.Server {
	args := []string{"guard", service, "--url", s.url, "--token-file", tokenFile, "--listen", address, "--upstream", s.serve(echoStreams)}
	guard := commandtest.Start(s.T, nil, append(args, flags...)...)
	guard.Ready()
	return guard
}

// echoStreams returns each byte of a WebSocket or a gRPC stream, and describes other requests.
func echoStreams(w http.ResponseWriter, r *http.Request) {
	switch control := http.NewResponseController(w); {
	case r.Header.Get("Upgrade") != "":
		if conn, _, err := control.Hijack(); err == nil {
			defer conn.Close()
			_, _ = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
			_, _ = io.Copy(conn, conn)
		}
	case r.Header.Get("Content-Type") == "application/grpc":
		for control.Flush() == nil {
			if _, err := io.CopyN(w, r.Body, 1); err != nil {
				return
			}
		}
	default:
		describe(w, r)
	}
}

// A caller is a program of shop/web that uses a proxy or the Go transport.
type caller struct {
	shop
	name, url  string
	http, grpc http.RoundTripper
}

func (s shop) viaProxy(service string, flags ...string) caller {
	return caller{s, "the proxy", s.proxy(service, flags...), s.transport, s.http2Only()}
}

// viaGo returns a program that requests url. Its base transport trusts the CAs in caFile.
func (s shop) viaGo(service, url, caFile string) caller {
	jeton, err := client.New(client.Config{URL: s.url, Dialer: testkit.Machine(s.T)})
	s.must(err)
	base := testkit.TLSTransport(s.T, s.trusting(caFile))
	base.ForceAttemptHTTP2 = true
	transport := jeton.Transport(client.Login{Account: "shop/web", Token: client.File(s.tokenFile), Service: service}, base)
	s.Cleanup((&http.Client{Transport: transport}).CloseIdleConnections)
	return caller{s, "the Go transport", url, transport, transport}
}

// callers returns a caller of each kind. Without tls: auto, both trust the CAs in caFile.
func (s shop) callers(service, url, caFile string) []caller {
	return []caller{s.viaProxy(service, "--upstream-cacert", caFile), s.viaGo(service, url, caFile)}
}

// post returns the body of the response, or else the error.
func (c caller) post() string {
	response, err := (&http.Client{Transport: c.http, Timeout: testkit.Patience}).Post(c.url, "text/plain", strings.NewReader("order"))
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

// delivered is in the response to a post that has reached the service.
const delivered = "5 bytes"

// allGet checks the result of the next request of each caller.
func allGet(want string, callers ...caller) {
	for _, c := range callers {
		c.Helper()
		var got string
		testkit.Eventually(c.T, want, func() bool {
			got = c.post()
			return strings.Contains(got, want) || !testkit.RealTime // a real login may take longer than a request waits for it
		})
		if !strings.Contains(got, want) || strings.Contains(got, "has tls: auto") && strings.Contains(got, "--upstream-cacert") {
			c.Fatalf("%s gets: %s\nwant: %s", c.name, got, want)
		}
	}
}

// upgrades reports whether a WebSocket opens.
func (c caller) upgrades() bool {
	req, err := http.NewRequestWithContext(c.Context(), http.MethodGet, c.url, nil)
	c.must(err)
	req.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"websocket"}}
	response, err := c.http.RoundTrip(req)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusSwitchingProtocols
}

// openStream opens a gRPC stream or a WebSocket, and returns a function that checks it.
func (c caller) openStream(kind string) (check func()) {
	req, err := http.NewRequestWithContext(c.Context(), http.MethodGet, c.url, nil)
	c.must(err)
	var upload io.WriteCloser
	transport := c.http
	if kind == "gRPC" {
		req.Body, upload = io.Pipe()
		req.Method, req.Header, transport = http.MethodPost, http.Header{"Content-Type": {"application/grpc"}}, c.grpc
	} else {
		req.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"websocket"}}
	}
	response, err := transport.RoundTrip(req)
	c.must(err)
	if response.StatusCode > http.StatusOK {
		c.Fatalf("%s through %s: %s", kind, c.name, response.Status)
	}
	if upload == nil {
		upload = response.Body.(io.WriteCloser)
	}
	c.Cleanup(func() { _, _ = upload.Close(), response.Body.Close() })
	return func() {
		_, err := io.WriteString(upload, "x")
		if err == nil {
			_, err = io.ReadFull(response.Body, make([]byte, 1))
		}
		if err != nil {
			c.Errorf("%s through %s: %v", kind, c.name, err)
		}
	}
}

// rotateRoots waits until the guard at the address has a certificate from the new root.
func (s shop) rotateRoots(service, address string) {
	s.admin().Must("service", "rotate-roots", "--yes")
	file := s.TempDir() + "/root.crt"
	testkit.WriteFile(s.T, file, s.admin().Jeton("service", "cert", service).Stdout)
	config := s.trusting(file)
	config.ServerName = "127.0.0.1"
	testkit.Eventually(s.T, "the guard's new certificate", func() bool {
		conn, err := testkit.DialTLS(s.T, address, config)
		return err == nil && conn.Close() == nil
	})
}

func newRoot(s shop) {
	address := testkit.FreeAddress(s.T)
	service, token := s.guardable("https://"+address, autoTLS)
	s.guardAt(address, service, token, "--tls", "auto")
	callers := s.callers(service, "https://"+address, s.caFile)
	var streams []func()
	for range 3 {
		for _, c := range callers {
			if testkit.RealTime { // a real login may take longer than a request waits for it
				testkit.Eventually(s.T, "a new connection", c.upgrades)
			}
			// A WebSocket needs a new connection, so its handshake meets the new root.
			streams = append(streams, c.openStream("WebSocket"), c.openStream("gRPC"))
		}
		allGet(delivered, callers...)
		s.rotateRoots(service, address)
	}
	for _, check := range streams {
		check()
	}
}

func otherAddress(s shop) {
	address, plain := testkit.FreeAddress(s.T), s.serve(s.getsNothing)
	service, token := s.guardable("https://orders.example", autoTLS)
	s.guardAt(address, service, token, "--tls", "auto")
	allGet(delivered, s.viaProxy(service, "--to", service+"=https://"+address), s.viaGo(service, "https://"+address, s.caFile))

	allGet("no token over http", s.viaGo(service, plain, s.caFile))
	s.admin().Jeton("proxy", service+"=0", "--token-file", s.tokenFile, "--to", service+"="+plain, "--allow-plain-http").Expect(s.T, 1, "", "no token over http")
}

func tlsSetAndRemoved(s shop) {
	address, own := testkit.FreeAddress(s.T), testkit.CompanyCertificate(s.T, "127.0.0.1")
	service, token := s.guardable("https://"+address, "")
	guard := s.guardAt(address, service, token, "--tls", "auto")
	callers := s.callers(service, "https://"+address, own.CA)
	allGet("'jeton service update --tls auto'", callers...)
	s.admin().Must("service", "update", service, "--tls", "auto")
	time.Sleep(time.Second) // the pause after a login that has found nothing new
	allGet(delivered, callers...)

	guard.Stop()
	s.guardAt(address, service, token, "--tls-cert", own.Certificate, "--tls-key", own.Key)
	allGet(wrongServer, callers...)
	s.move(service, "https://"+address)
	time.Sleep(time.Second)
	allGet(delivered, callers...)
}

func secondPort(s shop) {
	first, second := testkit.FreeAddress(s.T), testkit.FreeAddress(s.T)
	service, token := s.guardable("http://"+first, "")
	old := s.guardAt(first, service, token)
	proxy, program := s.viaProxy(service), s.viaGo(service, "http://"+first, s.caFile)
	s.guardAt(second, service, token, "--tls", "auto")
	allGet(delivered, proxy, program)
	s.admin().Must("service", "update", service, "--service-url", "https://"+second, "--tls", "auto")
	allGet(delivered, proxy, program)

	old.Stop()
	program.url = "https://" + second // a Go program chooses its address
	allGet(delivered, proxy, program)
	program.url = "http://" + first
	allGet("as in its url https://"+second, program)
}

func samePort(s shop) {
	address := testkit.FreeAddress(s.T)
	service, token := s.guardable("http://"+address, "")
	local := s.proxy(service)
	s.admin().Must("service", "update", service, "--service-url", "https://"+address, "--tls", "auto")
	s.guardAt(address, service, token, "--tls", "auto")
	s.awaitStatus(local, http.StatusOK)
}

func noCertificate(s shop) {
	address := testkit.FreeAddress(s.T)
	service, token := s.guardable("https://"+address, autoTLS)
	noNode := "http://" + testkit.FreeAddress(s.T)
	commandtest.Start(s.T, nil, "guard", service, "--url", noNode, "--token-file", token, "--listen", address, "--tls", "auto", "--upstream", s.serve(s.getsNothing))
	for _, c := range s.callers(service, "https://"+address, s.caFile) {
		testkit.Eventually(s.T, "advice from "+c.name, func() bool { return strings.Contains(c.post(), "may have no valid certificate") })
	}
}

func backToPlain(s shop) {
	address := testkit.FreeAddress(s.T)
	service, token := s.guardable("https://"+address, autoTLS)
	proxy := s.viaProxy(service)
	s.guardAt(address, service, token)
	s.move(service, "http://"+address)
	allGet(delivered, proxy)
}
