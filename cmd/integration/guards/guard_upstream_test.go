package guards_test

import (
	"bufio"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

func TestAGuardCompletesAResponseWhileTheCallerStillUploads(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		picky := testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_ = http.NewResponseController(w).EnableFullDuplex()
			_, _ = bufio.NewReader(r.Body).ReadString('\n')
			http.Error(w, "a bad line", http.StatusUnprocessableEntity)
		}))
		for upstream, want := range map[string]int{picky.URL: http.StatusUnprocessableEntity, "http://" + testkit.FreeAddress(t): http.StatusBadGateway} {
			w := s.guard("--upstream", upstream).dial()
			fmt.Fprintf(w, "POST / HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer %s\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nx\n\r\n", s.web)
			response, err := http.ReadResponse(w.in, nil)
			if err != nil {
				t.Fatalf("no response with status %d: %v", want, err)
			}
			if _, err := io.ReadAll(response.Body); err != nil || response.StatusCode != want {
				t.Errorf("status %d, want %d; its body ends with %v", response.StatusCode, want, err)
			}
			_ = response.Body.Close()
		}
	})
}

// Like gunicorn, this service closes the connection as soon as it has responded.
func TestAGuardPassesOnTheServicesRefusalOfALargeUpload(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		abrupt := testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			conn, _, _ := http.NewResponseController(w).Hijack()
			defer conn.Close()
			fmt.Fprint(conn, "HTTP/1.1 413 Content Too Large\r\nConnection: close\r\nContent-Length: 2\r\n\r\nno")
		}))
		g, large := s.guard("--upstream", abrupt.URL), strings.Repeat("x", 4<<20)
		for range 10 {
			if status, body := g.dial().ask(t, "POST /", s.web, fmt.Sprintf("Content-Length: %d\n\n%s", len(large)+2, large)); body != "no" {
				t.Fatalf("the upload gets %d %s", status, body)
			}
		}
	})
}

func TestAGuardKeepsTheConnectionOfAnUploadAndBlamesABrokenOneOnItsCaller(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		w := s.guard().dial()
		for range 2 {
			if status, _ := w.ask(t, "POST /", s.web, "Transfer-Encoding: chunked\n\n1\nx\n0\n"); status != http.StatusOK {
				t.Errorf("a complete upload: %d", status)
			}
		}
		if status, _ := w.ask(t, "POST /", s.web, "Transfer-Encoding: chunked\n\nzz"); status != http.StatusBadRequest {
			t.Errorf("a malformed chunk: %d", status)
		}
	})
}

// The record names the guard if a gateway stands in front of it.
func TestAGuardDoesNotFollowItsRecordToItself(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		g := s.guard()
		s.admin().Must("service", "update", "shop/orders", "--upstream", "http://"+strings.Replace(g.address, "127.0.0.1", "localhost", 1))
		answers(t, "http://"+g.address, s.web, http.StatusBadGateway, "")
		g.WaitLogged("the guard's own address: give that of the service with --upstream")
	})
}

func TestAGuardVerifiesAnUpstreamWithTLS(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only on Linux can a test replace the system's CAs")
	}
	t.Parallel()
	s := newShop(t)
	secure := httptest.NewTLSServer(http.HandlerFunc(serveOrders))
	t.Cleanup(secure.Close)
	g := s.guardProcess(nil, "--upstream", secure.URL)
	answers(t, "http://"+g.address, s.web, http.StatusBadGateway, "")
	g.WaitLogged("put the service's CA into the file of --upstream-cacert")

	ca := filepath.Join(t.TempDir(), "ca.pem")
	testkit.WriteFile(t, ca, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})))
	trusting := s.guardProcess([]string{"SSL_CERT_FILE=" + ca}, "--upstream", secure.URL)
	answers(t, "http://"+trusting.address, s.web, http.StatusOK, "Remote-User: shop/web")
}

func TestAGuardLeadsItsOperatorToTheFlagsForAnHTTPSService(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s, files := newShop(t), testkit.CompanyCertificate(t, "orders.example")
		pair, err := tls.LoadX509KeyPair(files.Certificate, files.Key)
		if err != nil {
			t.Fatal(err)
		}
		secure := testkit.Server(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.TLS.ServerName, " ", r.Host) }))
		secure.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
		secure.StartTLS()

		g := s.guard("--upstream", "http://"+secure.Listener.Addr().String())
		for range 3 {
			answers(t, "http://"+g.address, s.web, http.StatusBadRequest, "Client sent an HTTP request to an HTTPS server.")
		}
		g.WaitLogged("it expects TLS")
		if n := g.Stderr.Count("it expects TLS; change the upstream to " + secure.URL); n < 1 || n > 2 { // a new second may begin
			t.Errorf("the advice was logged %d times for three requests", n)
		}

		s.admin().Must("service", "update", "shop/orders", "--upstream", secure.URL)
		for _, mistake := range []struct {
			flags  []string
			advice string
		}{
			{nil, "certificate with --upstream-server-name"},
			{[]string{"--upstream-server-name", "stock.example"}, "valid for orders.example, not stock.example; give a name"},
			{[]string{"--upstream-server-name", "orders.example", "--upstream-cacert", testkit.CompanyCertificate(t, "orders.example").CA}, "the file of --upstream-cacert"},
		} {
			g = s.guard(append([]string{"--upstream-cacert", files.CA}, mistake.flags...)...)
			answers(t, "http://"+g.address, s.web, http.StatusBadGateway, "")
			g.WaitLogged(mistake.advice)
		}
		g = s.guard("--upstream-server-name", "orders.example", "--upstream-cacert", files.CA)
		answers(t, "http://"+g.address, s.web, http.StatusOK, "orders.example "+g.address)

		s.admin().Must("service", "update", "shop/orders", "--upstream", s.upstream)
		g.WaitLogged("keeps the previous upstream")
		answers(t, "http://"+g.address, s.web, http.StatusOK, "orders.example "+g.address)
	})
}

func TestAGuardSuggestsTheOtherSchemeOnlyWhereItCouldHelp(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		responding := func(response string) string {
			return testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				conn, _, _ := http.NewResponseController(w).Hijack()
				defer conn.Close()
				fmt.Fprint(conn, response)
			})).URL
		}
		const badRequest = "HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n"
		for name, c := range map[string]struct {
			upstream  string
			status    int
			suggested string
		}{
			"nginx's page":              {responding(badRequest + "<title>400 The plain HTTP request was sent to HTTPS port</title>"), 400, "https"},
			"Node's closed connection":  {responding(""), 502, "https"},
			"Java's alert":              {responding("\x15\x03\x03\x00\x02\x02\x0a"), 502, "https"},
			"a plain service":           {strings.Replace(s.upstream, "http", "https", 1), 502, "http"},
			"a service awaiting a line": {"https://" + testkit.Listen(t, "127.0.0.1:0").Addr().String(), 502, "http"},
			"an ordinary 400":           {responding(badRequest + "the callback must use HTTPS"), 400, ""},
			"a stopped service":         {"http://" + testkit.FreeAddress(t), 502, ""},
		} {
			g := s.guard("--upstream", c.upstream)
			answers(t, "http://"+g.address, s.web, c.status, "")
			g.Stop() // the log is written in the background, and is complete only now
			_, advice, _ := strings.Cut(g.Stderr.String(), "change the upstream to ")
			if scheme, _, _ := strings.Cut(advice, ":"); scheme != c.suggested {
				t.Errorf("%s: the guard suggests %q, want %q:\n%s", name, scheme, c.suggested, g.Stderr.String())
			}
		}
	})
}

func TestAGuardDoubtsOnlyASchemeThatHasNeverWorked(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		crashing := testkit.Serve(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/crash" {
				panic(http.ErrAbortHandler)
			}
		})).URL
		s.admin().Must("service", "update", "shop/orders", "--upstream", crashing)
		g := s.guard()
		answers(t, "http://"+g.address, s.web, http.StatusOK, "")
		answers(t, "http://"+g.address+"/crash", s.web, http.StatusBadGateway, "")
		if g.Stderr.Count("change the upstream") > 0 {
			t.Error("the guard takes a crash for a wrong scheme")
		}

		s.admin().Must("service", "update", "shop/orders", "--upstream", strings.Replace(crashing, "http", "https", 1))
		testkit.Eventually(t, "the advice", func() bool {
			_, _, _ = testkit.Get(t, "http://"+g.address, s.web)
			return g.Stderr.Count("change the upstream to "+crashing) > 0
		})
	})
}

func TestAGuardRefusesASenselessServerName(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		for flags, says := range map[string]string{
			"https://orders.example":             "must be one host name",
			"orders.example:8443":                "must be one host name",
			"*.example":                          "must be one host name",
			"a.example,b.example":                "must be one host name",
			"--upstream-cacert":                  "must be one host name",
			"orders.example":                     "but the upstream is " + s.upstream, // from the record
			"::1 --upstream " + s.upstream:       "needs an https upstream",
			"orders --upstream unix:orders.sock": "needs an https upstream",
		} {
			o := commandtest.Jeton(t, s.environment("JETON_TOKEN="+s.guardToken), "", strings.Fields("guard shop/orders --listen 0 --upstream-server-name "+flags)...)
			if o.Code != exit.Usage || !strings.Contains(o.Stderr, says) {
				t.Errorf("%s: %+v", flags, o)
			}
		}
	})
}
