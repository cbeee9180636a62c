package guards_test

import (
	"bufio"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/system/machine"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// shop is a node with the service shop/orders, which shop/web may call.
type shop struct {
	t               *testing.T
	node            *nodetest.Node
	url, upstream   string
	web, guardToken string
}

func newShop(t *testing.T, settings ...string) *shop {
	t.Helper()
	upstream := testkit.Server(t, http.HandlerFunc(serveOrders))
	upstream.Config.Protocols = new(http.Protocols)
	upstream.Config.Protocols.SetHTTP1(true)
	upstream.Config.Protocols.SetUnencryptedHTTP2(true)
	upstream.Start()
	n := nodetest.StartWith(t, 1, nodetest.Options{Settings: settings}).Nodes[0]
	s := &shop{t: t, node: n, url: n.URL(), upstream: upstream.URL}
	s.admin().Must("account", "create", "shop/web")
	s.admin().Must("account", "create", "shop/orders")
	s.admin().Must("service", "create", "shop/orders", "--upstream", s.upstream, "--rule", "web: accounts=shop/web", "--public", "/public")
	s.web, s.guardToken = s.admin().Value("token", "create", "shop/web/a"), s.admin().Value("token", "create", "shop/orders/guard")
	return s
}

// environment is that of an administrator's terminal.
func (s *shop) admin() commandtest.Terminal { return commandtest.NewTerminal(s.t, s.environment()...) }

func (s *shop) environment(more ...string) []string {
	return append(slices.Clone(more), "JETON_URL="+s.url, "JETON_USER=elastic", "JETON_PASSWORD="+nodetest.Password)
}

// serveOrders is the upstream. Below /echo it returns the body while it arrives, and else describes the request.
func serveOrders(w http.ResponseWriter, r *http.Request) {
	control := http.NewResponseController(w)
	switch {
	case r.Header.Get("Upgrade") == "websocket":
		conn, _, _ := control.Hijack()
		defer conn.Close()
		fmt.Fprint(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		_, _ = io.Copy(conn, conn)
	case strings.HasSuffix(r.URL.Path, "/echo"):
		_ = control.EnableFullDuplex()
		for lines := bufio.NewScanner(r.Body); control.Flush() == nil && lines.Scan(); {
			fmt.Fprintln(w, lines.Text())
		}
		w.Header().Set(http.TrailerPrefix+"Protocol", r.Proto)
	default:
		_, _ = io.Copy(io.Discard, r.Body)
		var seen strings.Builder
		_ = r.Header.Write(&seen)
		for name := range r.Trailer {
			fmt.Fprintln(&seen, "the trailer", name)
		}
		fmt.Fprintf(w, "%s %s\n%s", r.Host, r.RequestURI, strings.ReplaceAll(seen.String(), "\r", ""))
	}
}

// guardPorts are the addresses of a `jeton guard`.
type guardPorts struct {
	t              *testing.T
	address, admin string
}

func newGuardPorts(t *testing.T) guardPorts {
	return guardPorts{t, testkit.FreeAddress(t), "http://" + testkit.FreeAddress(t)}
}

// args returns the command line of a guard at these ports.
func (g guardPorts) args(flags ...string) []string {
	return append([]string{"guard", "shop/orders", "--listen", g.address, "--admin-listen", strings.TrimPrefix(g.admin, "http://127.0.0.1:")}, flags...)
}

// guardCommand runs `jeton guard` in this process.
type guardCommand struct {
	*commandtest.Server
	guardPorts
}

// startGuard starts a guard in an administrator's terminal, and does not wait for it.
func (s *shop) startGuard(flags ...string) guardCommand {
	ports := newGuardPorts(s.t)
	return guardCommand{commandtest.Start(s.t, s.environment("JETON_TOKEN="+s.guardToken), ports.args(flags...)...), ports}
}

func (s *shop) guard(flags ...string) guardCommand {
	s.t.Helper()
	g := s.startGuard(flags...)
	g.WaitLogged(`"msg":"ready"`)
	return g
}

// guardProcess runs `jeton guard` as a process, on the real network.
type guardProcess struct {
	*programtest.Process
	guardPorts
}

// guardProcess starts a guard with further variables in its environment, and waits until it is ready.
func (s *shop) guardProcess(variables []string, flags ...string) guardProcess {
	s.t.Helper()
	g := guardProcess{programtest.NewProcess(s.t, "guard"), newGuardPorts(s.t)}
	cmd := programtest.Command(s.t, g.args(flags...)...)
	cmd.Env = slices.Concat(cmd.Env, variables, s.environment("JETON_TOKEN="+s.guardToken))
	g.Run(cmd)
	g.Ready()
	return g
}

// answers waits until a GET has the status, and a body with the text.
func answers(t *testing.T, url, bearer string, want int, text string) {
	t.Helper()
	testkit.Eventually(t, fmt.Sprintf("%d with %q from %s", want, text, url), func() error {
		status, body, err := testkit.Get(t, url, bearer)
		if err == nil && (status != want || !strings.Contains(body, text)) {
			err = fmt.Errorf("%d %s", status, body)
		}
		return err
	})
}

// wire is a connection on which a test writes its own requests.
type wire struct {
	net.Conn
	in *bufio.Reader
}

func (g guardPorts) dial() wire {
	g.t.Helper()
	conn := testkit.Dial(g.t, g.address)
	_ = conn.SetDeadline(time.Now().Add(testkit.Patience))
	return wire{conn, bufio.NewReader(conn)}
}

// ask sends a request whose first line and further lines are given, and returns the status and the body.
func (w wire) ask(t *testing.T, target, token, rest string) (int, string) {
	t.Helper()
	fmt.Fprint(w, strings.ReplaceAll(target+" HTTP/1.1\nHost: orders.example\nAuthorization: Bearer "+token+"\n"+rest+"\n", "\n", "\r\n"))
	response, err := http.ReadResponse(w.in, nil)
	if err != nil {
		t.Fatalf("%s: %v", target, err)
	}
	body, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(body)
}

// stream is an open request whose lines come back.
type stream struct {
	out      io.WriteCloser
	in       *bufio.Reader
	response *http.Response
}

func (s stream) echoes() bool {
	fmt.Fprintln(s.out, "ping")
	line, _ := s.in.ReadString('\n')
	return line == "ping\n"
}

func (g guardPorts) webSocket(token string) stream {
	g.t.Helper()
	w := g.dial()
	if status, body := w.ask(g.t, "GET /", token, "Connection: Upgrade\nUpgrade: websocket\n"); status != http.StatusSwitchingProtocols {
		g.t.Fatalf("no upgrade: %d %s", status, body)
	}
	return stream{out: w, in: w.in}
}

// newTransport returns one that speaks only HTTP/1.1, or only HTTP/2 with prior knowledge.
func newTransport(t *testing.T, major int) *http.Transport {
	transport := testkit.Transport(t)
	transport.Protocols = new(http.Protocols)
	transport.Protocols.SetHTTP1(major == 1)
	transport.Protocols.SetUnencryptedHTTP2(major == 2)
	return transport
}

func (g guardPorts) echo(transport *http.Transport, path, token, contentType string) stream {
	g.t.Helper()
	body, out := io.Pipe()
	g.t.Cleanup(func() { _ = out.Close() })
	defer time.AfterFunc(testkit.Patience, func() { _ = out.Close() }).Stop()
	request, _ := http.NewRequestWithContext(testkit.Within(g.t, testkit.Patience), http.MethodPost, "http://"+g.address+path, body)
	request.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {contentType}}
	response, err := transport.RoundTrip(request)
	if err != nil || response.StatusCode != http.StatusOK {
		g.t.Fatalf("no stream: %v, %v", response, err)
	}
	g.t.Cleanup(func() { _ = response.Body.Close() })
	return stream{out, bufio.NewReader(response.Body), response}
}

func TestAGuardPassesOnWhatItHasJudged(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		g := s.guard()
		const seen = "Remote-User: shop/web\nX-Forwarded-For: 127.0.0.1\nX-Forwarded-Host: orders.example\nX-Forwarded-Proto: http\nX-Jeton-Token: a\n"
		forged := "Connection: Remote-User, X-Forwarded-For\n"
		for _, name := range []string{"Remote-User", "remote-groups", "REMOTE_USER", "Remote.User", "remote!groups", "X-Jeton_Token", "X-Jeton-Trust", "x.jeton.subject",
			"Forwarded", "X-Forwarded-For", "X_Forwarded_For", "x.forwarded.host", "X-Forwarded-Prefix", "X-Real-IP"} {
			forged += name + ": admin\n"
		}
		for name, c := range map[string]struct{ method, target, rest, want string }{
			"forged headers":    {"GET", "/", forged, seen},
			"a forged trailer":  {"POST", "/", "Transfer-Encoding: chunked\nTrailer: Remote-Groups\n\n1\nx\n0\nRemote-Groups: admin\n", seen},
			"an upgrade to h2c": {"GET", "/", "Connection: Upgrade, HTTP2-Settings\nUpgrade: h2c\nHTTP2-Settings: AAMAAABk\n", seen},
			"two upgrades":      {"GET", "/", "Connection: Upgrade\nUpgrade: websocket, h2c\n", seen},
			"an unusual query":  {"GET", "/a?b=1;c=%zz&a", "", seen},
			"an encoded slash":  {"GET", "/a%2Fb/{c}", "", seen},
			"dots and slashes":  {"GET", "//a/../%62?", "", seen},
		} {
			if status, body := g.dial().ask(t, c.method+" "+c.target, s.web, c.rest); body != "orders.example "+c.target+"\n"+c.want {
				t.Errorf("%s: %d\n%s", name, status, body)
			}
		}
		for target, want := range map[string]int{"CONNECT " + strings.TrimPrefix(s.upstream, "http://"): 405, "GET a:b": 400, "GET //a%2F{": 400} {
			if status, _ := g.dial().ask(t, target, s.web, ""); status != want {
				t.Errorf("%s: %d, want %d", target, status, want)
			}
		}
		answers(t, "http://"+g.address, s.guardToken, http.StatusForbidden, "")
		answers(t, "http://"+g.address+"/public", "wrong", http.StatusOK, "/public")

		for _, c := range []struct {
			major                 int
			contentType, upstream string
		}{{1, "text/plain", "HTTP/1.1"}, {2, "text/plain", "HTTP/1.1"}, {2, "application/grpc+proto", "HTTP/2.0"}, {2, "application/grpc-web", "HTTP/1.1"}} {
			stream := g.echo(newTransport(t, c.major), "/echo", s.web, c.contentType)
			first, second := stream.echoes(), stream.echoes()
			both := first && second
			_ = stream.out.Close()
			if _, err := io.ReadAll(stream.in); !both || err != nil || stream.response.Trailer.Get("Protocol") != c.upstream {
				t.Errorf("%+v: echoes: %t, error: %v, trailer: %v", c, both, err, stream.response.Trailer)
			}
		}
	})
}

func TestAGuardThatIsRefusedSaysWhatToDoAndExits(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		s.admin().Must("account", "create", "shop/stock")
		s.admin().Must("service", "create", "shop/stock")
		s.admin().Must("account", "create", "ops/admin", "--role", "superuser")
		stock, administrator := s.admin().Value("token", "create", "shop/stock/guard"), s.admin().Value("token", "create", "ops/admin/a")
		const advice = "run 'jeton token create shop/orders --output-file guard.token', and give --token-file guard.token"
		for name, c := range map[string]struct {
			args []string
			code int
			says string
		}{
			"only a password":          {[]string{"shop/orders"}, exit.Usage, "never with a user's password; " + advice},
			"an administrator's token": {[]string{"shop/orders", "--token", administrator}, exit.Failed, "check the service's name, or else " + advice},
			"another account":          {[]string{"shop/orders", "--token", s.web}, exit.Failed, "shop/web may not do this, because a guard must log in as the service account [shop/orders]"},
			"its own address":          {[]string{"shop/stock", "--listen", "8000", "--upstream", "http://127.0.0.1:8000"}, exit.Usage, "the guard's own address"},
			"a wrong token":            {[]string{"shop/orders", "--token", "wrong"}, exit.Failed, "does not accept the guard's credential"},
			"no service":               {[]string{"shop/web", "--token", s.web}, exit.Failed, "the service shop/web does not exist"},
			"no upstream":              {[]string{"shop/stock", "--token-file", "-"}, exit.Failed, "has no upstream: give --upstream"},
			"an upstream with a path":  {[]string{"shop/stock", "--token", stock, "--upstream", s.upstream + "/api"}, exit.Usage, "only a scheme, a host and a port"},
			"a port in use":            {[]string{"shop/stock", "--token", stock, "--listen", strings.TrimPrefix(s.url, "http://")}, exit.Failed, "--listen: "},
			"no port":                  {[]string{"shop/stock", "--listen", "localhost"}, exit.Usage, "like 8000"},
			"half of TLS":              {[]string{"shop/stock", "--tls-key", "key.pem"}, exit.Usage, "both --tls-cert and --tls-key"},
		} {
			o := commandtest.Jeton(t, s.environment(), stock, append([]string{"guard", "--listen", "0"}, c.args...)...)
			if o.Code != c.code || !strings.HasPrefix(o.Stderr, "jeton: ") || !strings.Contains(o.Stderr, c.says) {
				t.Errorf("%s: %+v", name, o)
			}
		}
	})
}

func TestAGuardWaitsForJetonAndFollowsItsTokenAndItsUpstream(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		s.node.Stop()
		file := filepath.Join(t.TempDir(), "token")
		testkit.WriteFile(t, file, s.guardToken+"\n")
		g := s.startGuard("--token-file", file)
		service := "http://" + g.address
		answers(t, g.admin+"/livez", "", http.StatusOK, "")
		answers(t, g.admin+"/readyz", "", http.StatusServiceUnavailable, "no node accepts")
		answers(t, service, s.web, http.StatusServiceUnavailable, "")
		g.WaitLogged("the node is down, or its address in --url")

		s.node.RestartAtSameAddress()
		answers(t, g.admin+"/readyz", "", http.StatusOK, "")
		answers(t, service, s.web, http.StatusOK, "shop/web")

		s.admin().Must("token", "revoke", "shop/orders", "guard")
		answers(t, g.admin+"/readyz", "", http.StatusServiceUnavailable, "")
		g.WaitLogged("does not accept the guard's credential")
		testkit.WriteFile(t, file, s.admin().Value("token", "create", "shop/orders/second"))
		answers(t, g.admin+"/readyz", "", http.StatusOK, "")

		s.admin().Must("service", "update", "shop/orders", "--upstream", "http://"+testkit.FreeAddress(t))
		answers(t, service, s.web, http.StatusBadGateway, "")
		w := g.dial()
		for range 3 { // nobody reads these bodies, and the connection stays usable
			if status, _ := w.ask(t, "POST /", s.web, "Content-Length: 3\n\nx"); status != http.StatusBadGateway {
				t.Errorf("without an upstream: %d", status)
			}
		}
	})
}

func TestAGuardCountsAndLogsRequestsWithoutSecrets(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		file := filepath.Join(t.TempDir(), "access.log")
		g := s.guard("--access-log", file)
		answers(t, "http://"+g.address+"/a?key=hidden", "hidden", http.StatusUnauthorized, "")
		testkit.Eventually(t, "a decision without a node", func() error {
			answers(t, "http://"+g.address+"/b?key=hidden", s.web, http.StatusOK, "")
			if _, metrics, _ := testkit.Get(t, g.admin+"/metrics", ""); strings.Contains(metrics, `{result="local"} 0`) {
				return errors.New(metrics)
			}
			return nil
		})
		socket := g.webSocket(s.web)
		for _, line := range []string{"ready 1", "has_lease 1", "cached_credentials 1", "open_requests 1", `requests_total{result="refused"} 1`} {
			answers(t, g.admin+"/metrics", "", http.StatusOK, "\njeton_guard_"+line+"\n")
		}
		s.admin().Must("token", "revoke", "shop/web", "a")
		if _, err := socket.in.ReadByte(); !errors.Is(err, machine.ECONNRESET) {
			t.Errorf("after the revocation: %v", err)
		}
		answers(t, g.admin+"/metrics", "", http.StatusOK, `jeton_guard_aborted_requests_total{reason="revoked"} 1`)
		testkit.Eventually(t, "the WebSocket in the log", func() bool { return strings.Contains(testkit.ReadFile(t, file), `"status":101`) })

		var got []string
		log := testkit.ReadFile(t, file)
		for line := range strings.Lines(log) {
			var entry struct {
				Caller, Method, Path string
				Status               int
				Aborted              bool
			}
			if err := json.Unmarshal([]byte(line), &entry); err != nil {
				t.Fatal(err)
			}
			got = append(got, fmt.Sprint(entry))
		}
		slices.Sort(got)
		want := []string{"{ GET /a 401 false}", "{shop/web GET / 101 true}", "{shop/web GET /b 200 false}"}
		if !slices.Equal(slices.Compact(got), want) || strings.Contains(log, "hidden") || strings.Contains(log, s.web) {
			t.Errorf("the access log:\n%s", log)
		}
	})
}

func TestAGuardThatStopsFinishesRequestsAndStillEndsRevokedOnes(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		file := filepath.Join(t.TempDir(), "access.log")
		g := s.guard("--access-log", file)
		honest, stolen := g.webSocket(s.web), g.webSocket(s.admin().Value("token", "create", "shop/web/stolen"))
		go g.Stop()
		answers(t, g.admin+"/readyz", "", http.StatusServiceUnavailable, "stopping")
		s.admin().Must("token", "revoke", "shop/web", "stolen")
		if _, err := stolen.in.ReadByte(); err == nil || !honest.echoes() {
			t.Errorf("the revoked stream must end (%v), and the other one continue", err)
		}
		if !testing.Short() { // the guard ends a stream that outlasts its patience
			if _, err := honest.in.ReadByte(); errors.Is(err, os.ErrDeadlineExceeded) {
				t.Fatal("the guard does not stop")
			}
		}
		_ = honest.out.Close()
		if code := g.Wait(); code != exit.OK {
			t.Errorf("the guard ended with exit code %d", code)
		}
		if log := testkit.ReadFile(t, file); strings.Count(log, `"status":101`) != 2 {
			t.Errorf("the access log lacks a stream:\n%s", log)
		}
	})
}

func TestSIGTERMStopsAGuardGracefully(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	g := s.guardProcess(nil)
	socket := g.webSocket(s.web)
	if err := g.Cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	answers(t, g.admin+"/readyz", "", http.StatusServiceUnavailable, "stopping")
	_ = socket.out.Close()
	if <-g.Gone; g.Cmd.ProcessState.ExitCode() != exit.OK {
		t.Errorf("the guard ended with %s", g.Cmd.ProcessState)
	}
}

func TestStrangersPushOutOnlyEachOtherAtAGuard(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const limit = 1024
		s := newShop(t)
		g := s.guard()
		shared := newTransport(t, 2) // as a load balancer's, for callers and strangers
		socket, call := g.webSocket(s.web), g.echo(shared, "/echo", s.web, "application/grpc")

		first := g.dial()
		for range limit {
			g.dial()
		}
		_ = first.SetDeadline(time.Now().Add(5 * time.Second)) // before the header's timeout
		if _, err := first.in.ReadByte(); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Error("the oldest connection of a stranger stays open")
		}
		oldest := g.echo(shared, "/public/echo", "none", "application/grpc")
		for range limit {
			g.echo(shared, "/public/echo", "none", "application/grpc")
		}
		testkit.Eventually(t, "the end of the oldest request of a stranger", func() bool { return !oldest.echoes() })

		if status, _ := g.dial().ask(t, "GET /", s.web, "Cookie: "+strings.Repeat("x", 40<<10)+"\n"); status != http.StatusRequestHeaderFieldsTooLarge {
			t.Errorf("a large header: %d", status)
		}
		if !socket.echoes() || !call.echoes() {
			t.Error("a caller's stream has ended")
		}
		answers(t, "http://"+g.address, s.web, http.StatusOK, "shop/web")
	})
}

func TestAGuardServesTLSAndFollowsItsCertificate(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		s := newShop(t)
		certFile, keyFile := filepath.Join(t.TempDir(), "cert.pem"), filepath.Join(t.TempDir(), "key.pem")
		// issue writes a new pair, and returns a request that trusts only this certificate.
		issue := func() func(url string) error {
			public, private, _ := ed25519.GenerateKey(nil)
			template := &x509.Certificate{Subject: pkix.Name{CommonName: "orders"}, IPAddresses: []net.IP{{127, 0, 0, 1}}, NotAfter: time.Now().Add(time.Hour)}
			der, _ := x509.CreateCertificate(rand.Reader, template, template, public, private)
			key, _ := x509.MarshalPKCS8PrivateKey(private)
			certificate, roots := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), x509.NewCertPool()
			roots.AppendCertsFromPEM(certificate)
			testkit.WriteFile(t, certFile, string(certificate))
			testkit.WriteFile(t, keyFile, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
			return func(url string) error {
				transport := testkit.Transport(t)
				transport.TLSClientConfig, transport.ForceAttemptHTTP2, transport.DisableKeepAlives = &tls.Config{RootCAs: roots}, true, true
				response, err := (&http.Client{Transport: transport, Timeout: testkit.Patience}).Get(url + "/public")
				if err != nil {
					return err
				}
				defer response.Body.Close()
				if body, _ := io.ReadAll(response.Body); response.ProtoMajor != 2 || !strings.Contains(string(body), "X-Forwarded-Proto: https") {
					return fmt.Errorf("%s %s", response.Proto, body)
				}
				return nil
			}
		}
		first := issue()
		g := s.guard("--tls-cert", certFile, "--tls-key", keyFile)
		url := "https://" + g.address
		g.WaitLogged(`"url":"` + url + `"`)
		answers(t, "http://"+g.address, "", http.StatusBadRequest, "HTTP request to an HTTPS server")
		testkit.WriteFile(t, keyFile, "damaged")
		g.WaitLogged("the previous certificate stays in use")
		if err := first(url); err != nil {
			t.Error(err)
		}
		second := issue()
		testkit.Eventually(t, "the new certificate", func() error { return second(url) })

		secure := tls.Client(g.dial().Conn, &tls.Config{InsecureSkipVerify: true}) // the certificate was checked above
		socket := wire{secure, bufio.NewReader(secure)}
		socket.ask(t, "GET /", s.web, "Connection: Upgrade\nUpgrade: websocket\n")
		open := stream{out: socket, in: socket.in}
		if !open.echoes() {
			t.Fatal("a WebSocket does not work")
		}
		s.admin().Must("token", "revoke", "shop/web/a")
		testkit.Eventually(t, "the end of the revoked WebSocket", func() bool { return !open.echoes() })
	})
}
