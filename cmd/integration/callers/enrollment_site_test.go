//go:build unix

package callers_test

import (
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// site is a cluster with TLS, the accounts shop/web and shop/orders, and the user ann of their team.
type site struct {
	*testing.T
	cluster    *nodetest.Cluster
	caFile     string
	admin, ann commandtest.Terminal
	proxyURL   string // serve sets it
}

func tell(t *testing.T, nodes int, play func(*site)) {
	inVirtualTime(t, func(t *testing.T) { play(tlsSite(t, nodes)) })
}

func inVirtualTime(t *testing.T, play func(*testing.T)) {
	t.Parallel()
	if testkit.RealTime {
		t.Skip("the race detector is on, so its waits would really take minutes or hours")
	}
	testkit.Virtual(t, play)
}

// Access tokens expire sooner than by default, because waiting takes processor time even in virtual time.
const loginLifetime = 4 * time.Minute

var shortLogins = fmt.Sprintf("xpack.security.authc.token.timeout=%.0fs", loginLifetime.Seconds())

func tlsSite(t *testing.T, nodes int) *site {
	return newSite(t, nodetest.StartWith(t, nodes, nodetest.Options{Settings: []string{story.TokenServiceOn, story.AuditOn, shortLogins, "xpack.security.http.ssl.enabled=true"}}))
}

func newSite(t *testing.T, c *nodetest.Cluster) *site {
	s := &site{T: t, cluster: c, caFile: filepath.Join(t.TempDir(), "ca.crt")}
	s.trust(string(c.CACert()))
	s.furnish(c.Nodes[0].URL())
	return s
}

func (s *site) furnish(url string) {
	environ := []string{"JETON_URL=" + url, "JETON_CACERT=" + s.caFile, "JETON_PASSWORD=" + nodetest.Password}
	s.admin, s.ann = commandtest.NewTerminal(s.T, environ...).Input(nodetest.Password), commandtest.NewTerminal(s.T, append([]string{"JETON_USER=ann"}, environ...)...)
	s.admin.Succeeds("jeton role create shop --manage shop/* --may-grant shop")
	s.admin.Succeeds("jeton user create ann --role shop --new-password-file -")
	s.ann.Succeeds("jeton account create shop/web")
	s.ann.Succeeds("jeton account create shop/orders")
}

// trust gives the people, and the test's own requests, these CAs.
func (s *site) trust(cas string) {
	testkit.WriteFile(s.T, s.caFile, cas)
	s.cluster.Trust([]byte(cas))
}

// machine returns the terminal of a new machine, into which somebody pastes the text.
func (s *site) machine(text string) commandtest.Terminal {
	return commandtest.Terminal{T: s.T, Stdin: text}
}

func (s *site) newDirectory() string { return filepath.Join(s.TempDir(), "lib", "identity") }

// enroll creates a token, and returns the directory of its machine.
func (s *site) enroll(token string) string {
	s.Helper()
	dir := s.newDirectory()
	s.machine(s.ann.Succeeds("jeton token create --enroll " + token).Stdout).Succeeds("jeton enroll " + dir)
	return dir
}

func (s *site) file(dir, name string) string {
	s.Helper()
	return strings.TrimSpace(testkit.ReadFile(s.T, filepath.Join(dir, name)))
}

func (s *site) wantStatus(want int, token string) {
	s.Helper()
	story.WantStatus(s.T, want, s.cluster.Leader().Do(http.MethodGet, story.WhoAmI, "", nodetest.Bearer(token)), "the token")
}

// serve starts a guard of shop/orders and a proxy of shop/web from their directories, and returns a function that
// calls the service through both.
func (s *site) serve(guardDir, proxyDir string) (call func(), stop func()) {
	s.Helper()
	service := testkit.Serve(s.T, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.Header.Get("Remote-User")) }))
	guard := commandtest.Start(s.T, nil, "guard", "shop/orders", "--identity", guardDir, "--listen", testkit.FreeAddress(s.T), "--upstream", service.URL)
	proxy := commandtest.Start(s.T, nil, "proxy", "shop/orders=0", "--identity", proxyDir, "--to", "shop/orders="+guard.Ready())
	s.proxyURL = proxy.Ready()
	return func() {
		s.Helper()
		if status, body, err := testkit.Get(s.T, s.proxyURL, ""); err != nil || body != "shop/web" {
			s.Fatalf("the service answers %d %s, %v", status, body, err)
		}
	}, func() { proxy.Stop(); guard.Stop() }
}

const createService = "jeton service create shop/orders --rule web:accounts=shop/web"
