//go:build unix

// Stories of jeton proxy, with processes for the proxy, the node and the guard.
package proxy_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"jeton/cmd/internal/cli/program"
	"jeton/internal/testing/programtest"
	"jeton/internal/testing/testkit"
)

func TestMain(m *testing.M) {
	programtest.Main(m, func() { program.Main("dev") })
}

const tokenService = "xpack.security.authc.token.enabled=true"

// shop is a node with the account shop/web.
type shop struct {
	*testing.T
	node      *programtest.Process
	url       string
	tokenFile string
	names     *atomic.Int32
}

func newShop(t *testing.T, flags ...string) shop {
	s := shop{T: t, node: programtest.NewProcess(t, "node0"), names: new(atomic.Int32)}
	s.node.Start(append(flags, "--bootstrap", "-E", tokenService)...)
	s.url = s.node.Ready()
	s.jeton("account", "create", "shop/web")
	s.tokenFile = s.newToken("shop/web", "main")
	return s
}

// tell runs stories that share the node.
func (s shop) tell(stories map[string]func(shop)) {
	for name, story := range stories {
		s.Run(name, func(t *testing.T) {
			t.Parallel()
			own := s
			own.T = t
			story(own)
		})
	}
}

func (s shop) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s shop) jeton(args ...string) string {
	s.Helper()
	return programtest.MustClient(s.T, s.url, args...)
}

func (s shop) put(path, body string) {
	s.Helper()
	status, answer, err := programtest.SendAs(http.MethodPut, s.url+path, "elastic", programtest.Password, body)
	if err != nil || status != http.StatusOK {
		s.Fatalf("PUT %s: %d %s %v", path, status, answer, err)
	}
}

func (s shop) newToken(account, name string, flags ...string) (file string) {
	s.Helper()
	file = filepath.Join(s.TempDir(), name+".token")
	s.jeton(append([]string{"token", "create", account, name, "--output-file", file}, flags...)...)
	return file
}

func (s shop) read(file string) string {
	s.Helper()
	data, err := os.ReadFile(file)
	s.must(err)
	return strings.TrimSpace(string(data))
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
	listener, err := new(net.ListenConfig).Listen(s.Context(), "tcp", testkit.FreeAddress(s.T)) // no earlier service has this url
	s.must(err)
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler, ReadHeaderTimeout: programtest.Patience}}
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	s.Cleanup(server.Close)
	return server.URL
}

// describe responds with the request.
func describe(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	fmt.Fprintf(w, "%s http://%s%s\n", r.Method, r.Host, r.RequestURI)
	_ = r.Header.Write(w)
	fmt.Fprint(w, len(body), " bytes")
}

// command is jeton proxy in an administrator's terminal. Later flags replace earlier ones.
func (s shop) command(args ...string) *exec.Cmd {
	cmd := programtest.Command(s.T, slices.Concat([]string{"proxy", "--account", "shop/web"}, args)...)
	cmd.Env = append(cmd.Env, "JETON_URL="+s.url, "JETON_USER=elastic", "JETON_PASSWORD="+programtest.Password)
	return cmd
}

func (s shop) start(args ...string) *programtest.Process {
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
	s.jeton("account", "create", name)
	guard := programtest.NewProcess(s.T, "guard")
	guard.Run(programtest.Command(s.T, "guard", name, "--url", s.url, "--token-file", s.newToken(name, "guard"),
		"--listen", address, "--admin-listen", admin, "--upstream", s.serve(handler)))
	guard.Ready()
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
	return s.callWith(http.DefaultTransport, method, url, body, headers...)
}

func (s shop) callWith(transport http.RoundTripper, method, url string, body io.Reader, headers ...string) reply {
	s.Helper()
	req, err := http.NewRequestWithContext(testkit.Within(s, programtest.Patience), method, url, body)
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
