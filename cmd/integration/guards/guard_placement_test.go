package guards_test

import (
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/testkit"
)

// awaitInFile returns the content of a file once it has the text.
func awaitInFile(t *testing.T, file, text string) (content string) {
	t.Helper()
	testkit.Eventually(t, text+" in "+file, func() error {
		data, err := os.ReadFile(file)
		if content = string(data); err == nil && !strings.Contains(content, text) {
			err = fmt.Errorf("it has\n%s", content)
		}
		return err
	})
	return content
}

func TestAGuardBelievesOnlyTrustedProxies(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		s.admin().Must("service", "update", "shop/orders", "--service-url", "https://orders.example", "--upstream", s.upstream, "--rule", "web: accounts=shop/web")
		const claims = "X-Forwarded-For: 192.0.2.1, 192.0.2.7:4711\nX-Forwarded-For: 10.0.0.9\nX-Forwarded-Host: shop.example\nX-Forwarded-Proto: http\n"
		const own = "X-Forwarded-For: 127.0.0.1\nX-Forwarded-Host: orders.example\nX-Forwarded-Proto: https\n"
		log := filepath.Join(t.TempDir(), "access.log")
		direct, balanced := s.guard(), s.guard("--trusted-proxies", "127.0.0.1,10.0.0.0/8", "--access-log", log)
		for name, c := range map[string]struct {
			guard      guardCommand
			sent, want string
		}{
			"a stranger's claims": {direct, claims, own},
			"a silent proxy":      {balanced, "", own},
			"an unknown scheme":   {balanced, "X-Forwarded-Proto: gopher\nX_Forwarded_Proto: http\n", own},
			"a proxy's claims":    {balanced, claims, "X-Forwarded-For: 192.0.2.1, 192.0.2.7:4711, 10.0.0.9, 127.0.0.1\nX-Forwarded-Host: shop.example\nX-Forwarded-Proto: http\n"},
		} {
			if _, body := c.guard.dial().ask(t, "GET /", s.web, c.sent); !strings.HasSuffix(body, "shop/web\n"+c.want+"X-Jeton-Token: a\n") {
				t.Errorf("%s: the service receives\n%s", name, body)
			}
		}
		awaitInFile(t, log, `"address":"192.0.2.7"`)

		balanced.dial().ask(t, "GET /", "wrong", claims)
		testkit.Eventually(t, "the node knows the caller's address", func() bool {
			return strings.Contains(s.admin().Value("service", "callers", "shop/orders", "-o", "json"), `"192.0.2.7"`)
		})
	})
}

func TestAGuardReachesItsServiceThroughAUnixSocket(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	dir, err := os.MkdirTemp("", "socket") // the path of t.TempDir can be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	socket := filepath.Join(dir, "orders 1.sock")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(serveOrders), Protocols: new(http.Protocols)}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })

	for _, upstream := range []string{"unix:" + socket, "unix://" + socket} {
		g := s.guard("--upstream", upstream)
		if _, body := g.dial().ask(t, "GET /a", s.web, ""); !strings.HasPrefix(body, "orders.example /a\nRemote-User: shop/web") {
			t.Errorf("%s receives\n%s", upstream, body)
		}
		if !g.webSocket(s.web).echoes() || !g.echo(newTransport(t, 2), "/echo", s.web, "application/grpc").echoes() {
			t.Errorf("%s carries no stream", upstream)
		}
	}
}

func TestSIGHUPReopensTheAccessLogOfAGuard(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	file := filepath.Join(t.TempDir(), "access.log")
	logging, quiet := s.guardProcess(nil, "--access-log", file), s.guardProcess(nil)
	answers(t, "http://"+logging.address+"/before", s.web, http.StatusOK, "")
	awaitInFile(t, file, "/before")
	if err := os.Rename(file, file+".1"); err != nil {
		t.Fatal(err)
	}
	for line, g := range map[string]guardProcess{"reopened the access log": logging, "SIGHUP ignored": quiet} {
		if err := g.Cmd.Process.Signal(syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
		g.WaitLogged(line)
		answers(t, "http://"+g.address+"/after", s.web, http.StatusOK, "")
	}
	if log := awaitInFile(t, file, "/after"); strings.Contains(log, "/before") {
		t.Errorf("the new file has\n%s", log)
	}
}

func TestAGuardDoesNotBlameItsUpstreamForACaller(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s, waiting := newShop(t), make(chan struct{})
		slow := testkit.Serve(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/wait" {
				waiting <- struct{}{}
				<-r.Context().Done()
			}
		}))
		file := filepath.Join(t.TempDir(), "access.log")
		g := s.guard("--upstream", slow.URL, "--access-log", file)
		if status, _ := g.dial().ask(t, "GET /", s.web, "Connection: Upgrade\nUpgrade: café\n"); status != http.StatusOK {
			t.Errorf("a malformed upgrade gets %d", status)
		}
		wait := func() wire {
			w := g.dial()
			fmt.Fprintf(w, "GET /wait HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer %s\r\n\r\n", s.web)
			<-waiting
			return w
		}
		_ = wait().Close()
		awaitInFile(t, file, `"status":499,"aborted":true`)
		wait()
		s.admin().Must("token", "revoke", "shop/web", "a")
		awaitInFile(t, file, `"status":403,"aborted":true`)
	})
}

func TestTheLogsOfAGuardHaveNoCredentialThatIsInAPath(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		const key = "k7/Qm+2xW9-pL4zR8vB1nT6yH3"
		file := filepath.Join(t.TempDir(), "access.log")
		g := s.guard("--access-log", file)
		escaped := func(text, percent string) (all string) {
			for _, b := range []byte(text) {
				all += fmt.Sprintf("%s%02x", percent, b)
			}
			return all
		}
		basic := base64.StdEncoding.EncodeToString([]byte("git:" + key))
		for name, c := range map[string]struct{ line, header, want string }{
			"a token":           {"GET /a/" + s.guardToken, "", "/a/[redacted]"},
			"an escaped one":    {"GET /b/" + escaped(s.guardToken, "%"), "", "/b/[redacted]"},
			"one escaped twice": {"GET /c/" + escaped(s.guardToken, "%25"), "", "/c/[redacted]"},
			"a parameter":       {"GET /d%3Fapi_key=anything", "", "/d?api_key=[redacted]"},
			"its own key":       {"GET /e/" + key + "/x", "Authorization: Bearer " + key, "/e/[redacted]/x"},
			"its API key":       {"GET /f/" + escaped(key, "%"), "X-API-Key: " + key, "/f/[redacted]"},
			"its password":      {"GET /g/" + key, "Authorization: Basic " + basic, "/g/[redacted]"},
			"its key in base64": {"GET /h/" + base64.RawURLEncoding.EncodeToString([]byte(key)), "X-API-Key: " + key, "/h/[redacted]"},
			"a method":          {"k7Qm2xW9pL4zR8vB1nT6yH3 /i", "X-API-Key: k7Qm2xW9pL4zR8vB1nT6yH3", `"method":"[redacted]","path":"/i`},
			"no secret":         {"GET /j/a%2Fb/export", "Authorization: Bearer " + s.web + "\r\nX-API-Key: a%2Fb/export", "/j/a%2Fb/export"},
		} {
			testkit.Case(t, name, func(t *testing.T) {
				w := g.dial()
				fmt.Fprintf(w, "%s HTTP/1.1\r\nHost: a\r\n%s\r\n\r\n", c.line, c.header)
				awaitInFile(t, file, c.want+`",`)
				_ = w.Close()
			})
		}

		s.admin().Must("service", "update", "shop/orders", "--token-header", "X-Shop-Key")
		g.dial().ask(t, "GET /k/"+key, "of-an-end-user", "X-Shop-Key: "+key+"\n")
		awaitInFile(t, file, `/k/[redacted]"`)
	})
}

func TestAGuardReadsATokenFileAsOtherCommandsDo(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		file := filepath.Join(t.TempDir(), "guard.token")
		for name, save := range testkit.WaysToSave() {
			testkit.Case(t, name, func(*testing.T) {
				testkit.WriteFile(t, file, save("# for the guard\n\n  "+s.guardToken+" # until May\n"))
				s.guard("--token-file", file).Stop()
			})
		}
		for content, cause := range map[string]string{
			"# put the token here\n":           "guard.token is empty",
			"put the token here\n":             "one line of base64",
			"“" + s.guardToken:                 "quote",
			s.guardToken + "\n" + s.guardToken: "more than one line",
			"TOKEN\n":                          "does not accept the guard's credential",
		} {
			testkit.WriteFile(t, file, content)
			o := commandtest.Jeton(t, s.environment(), "", "guard", "shop/orders", "--listen", "0", "--token-file", file)
			if o.Code == exit.OK || !strings.Contains(o.Stderr, cause) || strings.Contains(o.Stderr, s.guardToken) {
				t.Errorf("%q: %+v", content, o)
			}
		}
		if o := commandtest.Jeton(t, s.environment(), "", "guard", "shop/orders", "--listen", "0", "--token-file", file+".missing"); o.Code != exit.Failed || !strings.Contains(o.Stderr, "guard.token.missing") {
			t.Errorf("a missing file: %+v", o)
		}
	})
}
