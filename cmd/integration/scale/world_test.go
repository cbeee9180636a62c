package scale_test

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// world is a filled cluster of one node, with an operator who reaches it through a proxy that counts bytes.
type world struct {
	node, proxy string // URLs
	dir         string // has the files that rows name
	jeton       runner
	browser     *http.Client
	bytes       atomic.Int64
}

// runner runs a command of the program.
type runner func(environ, args []string) commandtest.Outcome

// nodeSettings are those that a world needs of its node.
func nodeSettings(provider *signintest.Provider) []string {
	return append([]string{story.TokenServiceOn}, provider.Settings...)
}

func newWorld(t testing.TB, node string, provider *signintest.Provider, s size, jeton runner) *world {
	w := &world{node: node, dir: t.TempDir(), jeton: jeton}
	forward := testkit.ReverseProxy(t, node)
	w.proxy = testkit.Serve(t, http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		w.bytes.Add(max(0, r.ContentLength))
		forward.ServeHTTP(countingWriter{response, &w.bytes}, r)
	})).URL
	jar, err := cookiejar.New(nil)
	must(t, err)
	transport := testkit.TLSTransport(t, &tls.Config{RootCAs: testkit.CertPool(provider.CA())})
	transport.MaxIdleConnsPerHost = writers
	w.browser = &http.Client{Jar: jar, Transport: transport}

	w.fill(t, s)
	w.writePruneFile(t, s)
	for file, line := range map[string]string{"all.yml": "export", "shop.yml": "export shop"} {
		must(t, os.WriteFile(filepath.Join(w.dir, file), []byte(w.command(t, line)), 0o600))
	}
	provider.Set(testissuer.Behavior{IDToken: testissuer.Claims{"sub": "carol", "preferred_username": "carol", "groups": []string{"shop"}}})
	_, err = bodyOf(w.browser.Get(w.proxy + "/_jeton/login/start"))
	must(t, err)
	w.signIn(t)
	return w
}

func (w *world) signIn(t testing.TB) {
	_, err := bodyOf(w.browser.PostForm(w.proxy+"/_console/sign-in", url.Values{"username": {"elastic"}, "password": {nodetest.Password}, "next": {"/_console/whoami"}}))
	must(t, err)
}

// run runs a row, and returns the bytes in the bodies of its requests and responses.
func (w *world) run(t testing.TB, r row) float64 {
	output := w.command
	if r.isPage() {
		output = w.page
	}
	w.bytes.Store(0)
	if got := output(t, r.line); !strings.Contains(got, r.shows) {
		t.Errorf("%s does not show %q:\n%.300s", r.line, r.shows, got)
	}
	return float64(w.bytes.Load())
}

func (w *world) command(t testing.TB, line string) string {
	args := strings.Fields(line)
	for i, arg := range args {
		if slices.Contains([]string{".yml", ".csv", ".backup"}, filepath.Ext(arg)) {
			args[i] = filepath.Join(w.dir, arg)
		}
	}
	o := w.jeton([]string{"JETON_URL=" + w.proxy, "JETON_USER=elastic", "JETON_PASSWORD=" + nodetest.Password}, args)
	if o.Code != 0 {
		t.Errorf("jeton %s: exit code %d: %.300s", line, o.Code, o.Stderr)
	}
	return o.Stdout
}

func (w *world) page(t testing.TB, path string) string {
	page, err := bodyOf(w.browser.Get(w.proxy + "/_console" + path))
	if err != nil {
		t.Error(err)
	} else if !strings.Contains(page, "sign-out") {
		t.Errorf("%s: the session has ended", path)
	}
	return page
}

// bodyOf returns an error unless the status is 200.
func bodyOf(response *http.Response, err error) (string, error) {
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s: %.300s", response.Request.URL, response.Status, body)
	}
	return string(body), err
}

type countingWriter struct {
	http.ResponseWriter
	bytes *atomic.Int64
}

func (w countingWriter) Write(p []byte) (int, error) {
	w.bytes.Add(int64(len(p)))
	return w.ResponseWriter.Write(p)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
