package processes_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest/exit"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/signintest"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
)

// machinesVariable names the machines, for the copy of the test that runs on the first of them.
const machinesVariable = "JETON_TEST_MACHINES"

// onFirstMachine runs the story on the first of n machines, where it can serve an identity provider to a node.
func onFirstMachine(t *testing.T, n int, story func(*machines)) {
	t.Helper()
	if prefix := os.Getenv(machinesVariable); prefix != "" {
		story(&machines{t, prefix})
		return
	}
	m := newMachines(t, n)
	cmd := exec.CommandContext(t.Context(), "ip", "netns", "exec", m.name(1), os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.timeout", "5m", "-test.v")
	cmd.Env = append(os.Environ(), machinesVariable+"="+m.prefix)
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS: "+t.Name()) {
		t.Fatalf("%v\n%s", err, out)
	}
}

// host is a machine with a separate home directory, on which nothing but Jeton is installed.
type host struct {
	*machines
	number int
	env    []string
}

func (m *machines) host(number int, env ...string) host {
	return host{m, number, append(env, "HOME="+m.t.TempDir(), "XDG_CONFIG_HOME=")}
}

func (h host) command(args ...string) *exec.Cmd {
	cmd := programtest.CommandWithin(h.t, h.on(h.number), args...)
	cmd.Env = append(cmd.Env, h.env...)
	return cmd
}

// jeton runs a command that must succeed, and returns its stdout.
func (h host) jeton(stdin string, args ...string) string {
	h.t.Helper()
	cmd := h.command(args...)
	cmd.Stdin = strings.NewReader(stdin)
	o := programtest.Finish(h.t, cmd)
	if o.Code != exit.OK {
		h.t.Fatalf("jeton %s on machine %d: %s", strings.Join(args, " "), h.number, o.Stderr)
	}
	return o.Stdout
}

// start runs a command until the test ends, and returns once its output matches.
func (h host) start(until *regexp.Regexp, args ...string) (cmd *exec.Cmd, stdin io.Writer, match string) {
	h.t.Helper()
	var out testkit.Log
	cmd = h.command(args...)
	cmd.Stdout, cmd.Stderr = &out, &out
	stdin, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		if _ = cmd.Wait(); h.t.Failed() {
			testkit.ShowLog(h.t, args[0], out.String())
		}
	})
	testkit.Eventually(h.t, "jeton "+args[0]+" prints "+until.String(), func() bool { return until.MatchString(out.String()) })
	return cmd, stdin, until.FindString(out.String())
}

// proxy starts one at a Unix socket, which the test can reach from its own machine, and returns a client for it.
func (h host) proxy(flags ...string) *http.Client {
	h.t.Helper()
	socket := filepath.Join(shortTempDir(h.t), "proxy")
	h.start(regexp.MustCompile(`ready`), append([]string{"proxy", "shop/orders=unix:" + socket}, flags...)...)
	return &http.Client{Timeout: testkit.Patience, Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}}}
}

// shortTempDir leaves room in the path of a Unix socket.
func shortTempDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "j") //nolint:usetesting // that of t has the test's long name
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// signIn plays the browser for `jeton login`, and pastes its code.
func (h host) signIn(provider *signintest.Provider, url, caFile string) {
	h.t.Helper()
	login, stdin, address := h.start(regexp.MustCompile(`(?m)^https\S+\n`), "login", "--no-browser", "--url", url, "--cacert", caFile)
	roots := testkit.CertPool(provider.CA() + testkit.ReadFile(h.t, caFile))
	jar, _ := cookiejar.New(nil) // fails only with options
	browser := &http.Client{Jar: jar, Transport: testkit.TLSTransport(h.t, &tls.Config{RootCAs: roots})}
	open := func(address string) signintest.Page {
		resp, err := browser.Get(strings.TrimSpace(address))
		if err != nil {
			h.t.Fatal(err)
		}
		defer resp.Body.Close()
		html, _ := io.ReadAll(resp.Body) // a part lacks what the test looks for
		return signintest.Page{Response: resp, Status: resp.StatusCode, HTML: string(html)}
	}
	fmt.Fprintln(stdin, open(open(address).ProviderLink(h.t)).Code(h.t))
	if err := login.Wait(); err != nil {
		h.t.Fatal("jeton login:", err)
	}
}

// greeter serves the caller's name at a Unix socket, and keeps /stream open.
func greeter(t *testing.T) (socket string) {
	t.Helper()
	socket = filepath.Join(shortTempDir(t), "service")
	l, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{ReadHeaderTimeout: testkit.Patience, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintln(w, r.Header.Get("Remote-User"))
		if r.URL.Path == "/stream" {
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		}
	})}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
	return socket
}

// call returns the open response of the service, after it has greeted the caller.
func call(t *testing.T, proxy *http.Client, path, caller string) io.Reader {
	t.Helper()
	resp, err := proxy.Get("http://localhost" + path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = resp.Body.Close() })
	var greeted string
	if _, err := fmt.Fscanln(resp.Body, &greeted); err != nil || !strings.HasPrefix(greeted, caller) {
		t.Fatalf("the service answers %s with %d %q, %v", caller, resp.StatusCode, greeted, err)
	}
	return resp.Body
}

// This follows docs/call/enrollment.md. Machine 1 has the node, 2 the service, 3 its caller, and 4 is Pat's laptop.
func TestANewTeamMemberConnectsTwoMachinesAndLeaves(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	onFirstMachine(t, 4, func(m *machines) {
		t, provider, node := m.t, signintest.NewProvider(m.t), programtest.NewProcess(m.t, "node1")
		node.Ports = []string{"-E", "network.host=" + m.address(1)}
		for _, setting := range provider.Settings {
			node.Ports = append(node.Ports, "-E", setting)
		}
		node.Start("--bootstrap")
		url, caFile := node.Ready(), filepath.Join(node.Dir, "data", "ca.crt")
		platform := m.host(1, "JETON_URL="+url, "JETON_CACERT="+caFile, "JETON_PASSWORD="+programtest.Password)
		platform.jeton("", "settings", "set", "oauth.issuer="+url)
		platform.jeton("", "role", "create", "shop-team", "--manage", "shop/*")
		platform.jeton("", "role-mapping", "create", "shop", "--group", "shop", "--role", "shop-team")
		provider.Set(testissuer.Behavior{IDToken: testissuer.Claims{"sub": "1", "email": "pat@example.com", "email_verified": true, "groups": []string{"shop"}}})

		server, caller, laptop := m.host(2), m.host(3), m.host(4)
		laptop.signIn(provider, url, caFile)
		laptop.jeton("", "account", "create", "shop/orders")
		laptop.jeton("", "account", "create", "shop/web")
		laptop.jeton("", "service", "create", "shop/orders", "--rule", "web: accounts=shop/web", "--rule", "team: people=shop-team")
		platform.jeton("", "service", "update", "shop/orders", "--service-url", "https://"+m.address(2)+":8443", "--tls", "auto")

		dir := filepath.Join(t.TempDir(), "shop-orders")
		server.jeton(laptop.jeton("", "token", "create", "shop/orders/api1", "--enroll"), "enroll", dir)
		server.start(regexp.MustCompile(`ready`), "guard", "shop/orders", "--identity", dir, "--listen", "0.0.0.0:8443", "--tls", "auto", "--upstream", "unix:"+greeter(t))

		dir = filepath.Join(t.TempDir(), "shop-web")
		caller.jeton(laptop.jeton("", "token", "create", "shop/web/web1", "--enroll"), "enroll", dir)
		web := caller.proxy("--identity", dir)
		call(t, web, "/", "shop/web")

		stream := call(t, laptop.proxy("--as-me"), "/stream", "oidc:pat@example.com#")
		left := programtest.Finish(t, platform.command("user", "disable", "pat@example.com")).Stderr
		if _, err := io.Copy(io.Discard, stream); err == nil || os.IsTimeout(err) {
			t.Errorf("the stream was not aborted: %v", err)
		}
		call(t, web, "/", "shop/web")
		for _, enrolled := range []string{"shop/orders/api1 (enrolled from " + m.address(2), "shop/web/web1 (enrolled from " + m.address(3)} {
			if !strings.Contains(left, enrolled) {
				t.Errorf("%q is not in the list of what Pat leaves behind:\n%s", enrolled, left)
			}
		}
	})
}
