//go:build unix

package callers_test

import (
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node"
	"jeton/node/nodetest"
)

// shop is a node with the account shop/web.
type shop struct {
	*testing.T
	cluster   *nodetest.Cluster
	node      *nodetest.Node
	caFile    string
	url       string
	transport *http.Transport
	tokenFile string
	names     *atomic.Int32
	ahead     *atomic.Int64 // how far the node's clock is ahead
}

func newShop(t *testing.T, settings ...string) shop {
	s := shop{T: t, transport: testkit.Transport(t), names: new(atomic.Int32), ahead: new(atomic.Int64)}
	now := func() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) }
	s.cluster = nodetest.StartWith(t, 1, nodetest.Options{
		Settings: append(settings, story.TokenServiceOn),
		Tune:     func(_ string, o *node.Options) { o.Now = now },
	})
	s.node, s.caFile = s.cluster.Nodes[0], filepath.Join(t.TempDir(), "ca.crt")
	testkit.WriteFile(t, s.caFile, string(s.cluster.CACert()))
	s.cluster.Trust(s.cluster.CACert())
	s.url = s.node.URL()
	s.admin().Must("account", "create", "shop/web")
	s.tokenFile = s.newToken("shop/web", "main")
	return s
}

// tellEach runs each story with its own shop, within testkit.Virtual or onTheRealClock.
func tellEach(t *testing.T, within func(*testing.T, func(*testing.T)), stories map[string]func(shop)) {
	for name, play := range stories {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			within(t, func(t *testing.T) { play(newShop(t)) })
		})
	}
}

func onTheRealClock(t *testing.T, play func(*testing.T)) { play(t) }

func (s shop) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s shop) admin() commandtest.Terminal {
	return commandtest.Admin(s.T, s.url).With("JETON_CACERT=" + s.caFile)
}

func (s shop) put(path, body string) {
	s.Helper()
	story.Must(s.T, s.node, http.MethodPut, path, body)
}

func (s shop) newToken(account, name string, flags ...string) (file string) {
	s.Helper()
	file = filepath.Join(s.TempDir(), name+".token")
	s.admin().Must(append([]string{"token", "create", account + "/" + name, "--output-file", file}, flags...)...)
	return file
}

// record creates a service that admits shop/web. more is empty, or further keys that begin with a comma.
func (s shop) record(url, more string) (name string) {
	s.Helper()
	name = fmt.Sprint("shop/s", s.names.Add(1))
	s.put("/_jeton/service/"+name, fmt.Sprintf(`{"url":%q,"allow":{"web":{"accounts":["shop/web"]}}%s}`, url, more))
	return name
}

// serve starts a server without a guard, which therefore sees the proxy's token.
func (s shop) serve(handler http.HandlerFunc) (url string) {
	server := testkit.Server(s.T, handler)
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	return server.URL
}

// describe responds with the request.
func describe(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	fmt.Fprintf(w, "%s http://%s%s\n", r.Method, r.Host, r.RequestURI)
	_ = r.Header.Write(w)
	fmt.Fprint(w, len(body), " bytes")
}

// proxyArgs is the command line of shop/web's proxy. Later flags replace earlier ones.
func proxyArgs(args []string) []string {
	return slices.Concat([]string{"proxy", "--account", "shop/web"}, args)
}

// start starts a proxy in the process of the test.
func (s shop) start(args ...string) *commandtest.Server {
	return commandtest.Start(s.T, s.admin().Env, proxyArgs(args)...)
}

// command is a proxy with its own process.
func (s shop) command(args ...string) *exec.Cmd {
	cmd := programtest.Command(s.T, proxyArgs(args)...)
	cmd.Env = append(cmd.Env, s.admin().Env...)
	return cmd
}

// spawn starts a command.
func (s shop) spawn(args ...string) *programtest.Process {
	p := programtest.NewProcess(s.T, "proxy")
	p.Run(s.command(args...))
	return p
}

// proxy returns the URL of a proxy that is ready.
func (s shop) proxy(service string, flags ...string) string {
	s.Helper()
	return s.start(append([]string{service + "=0", "--token-file", s.tokenFile}, flags...)...).Ready()
}

// guarded creates a service with a guard, and returns its name and the URL of the guard's metrics.
func (s shop) guarded(handler http.HandlerFunc, more string) (name, metrics string) {
	s.Helper()
	address, admin := testkit.FreeAddress(s.T), testkit.FreeAddress(s.T)
	name = s.record("http://"+address, more)
	s.admin().Must("account", "create", name)
	commandtest.Start(s.T, nil, "guard", name, "--url", s.url, "--token-file", s.newToken(name, "guard"),
		"--listen", address, "--admin-listen", admin, "--upstream", s.serve(handler)).Ready()
	return name, "http://" + admin + "/metrics"
}

type reply struct {
	shop
	status int
	header http.Header
	body   string
}

// call follows no redirect. headers are names and values in turn.
func (s shop) call(method, url string, body io.Reader, headers ...string) reply {
	s.Helper()
	return s.callWith(s.transport, method, url, body, headers...)
}

func (s shop) callWith(transport http.RoundTripper, method, url string, body io.Reader, headers ...string) reply {
	s.Helper()
	req, err := http.NewRequestWithContext(testkit.Within(s, testkit.Patience), method, url, body)
	s.must(err)
	for header := range slices.Chunk(headers, 2) {
		req.Header.Set(header[0], header[1])
	}
	req.Host = req.Header.Get("Host")
	response, err := transport.RoundTrip(req)
	s.must(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	s.must(err)
	return reply{s, response.StatusCode, response.Header, string(text)}
}

func (s shop) get(url string, headers ...string) reply {
	s.Helper()
	return s.call(http.MethodGet, url, nil, headers...)
}

// want checks the status, the cause of one of the proxy's own errors or "", and parts of the body.
func (r reply) want(status int, cause string, parts ...string) reply {
	r.Helper()
	if got := r.header.Get("X-Jeton-Proxy-Error"); r.status != status || got != cause || strings.HasPrefix(r.body, "jeton proxy: ") != (cause != "") ||
		slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(r.body, part) }) {
		r.Fatalf("%d %q %s\nwant %d %q with %q", r.status, got, r.body, status, cause, parts)
	}
	return r
}

// sent returns a header from a response of describe.
func (r reply) sent(name string) string {
	_, rest, _ := strings.Cut(r.body, "\n"+name+": ")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}
