package people_test

import (
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const (
	orders    = "shop/orders"
	publicURL = "https://jeton.example"
)

// shop is a cluster with the service shop/orders behind a guard. The group oncall has the role shop-oncall, with
// which people may read orders. The group staff has a role that no rule names.
type shop struct {
	*testing.T
	cluster  *nodetest.Cluster
	provider *signintest.Provider
	admin    terminal
	guard    guardtest.Site
	web      string // a token of the account shop/web, which may call the service
}

func openShop(t *testing.T, nodes int, settings ...string) *shop {
	s := &shop{T: t, provider: signintest.NewProvider(t)}
	s.cluster = nodetest.StartWith(t, nodes, nodetest.Options{Settings: slices.Concat(s.provider.Settings, settings, []string{story.TokenServiceOn, story.AuditOn})})
	var urls []string
	for _, n := range s.cluster.Nodes {
		urls = append(urls, n.URL())
	}
	cluster := "JETON_URL=" + strings.Join(urls, ",")
	s.admin = terminal{s, []string{cluster, "JETON_USER=elastic", "JETON_PASSWORD=" + nodetest.Password}}
	address := testkit.FreeAddress(t)
	for _, line := range []string{
		"settings set oauth.issuer=" + publicURL, "role create shop-oncall", "role create employee", "account create shop/orders", "account create shop/web --role shop-oncall",
		"role-mapping create oncall --group oncall --role shop-oncall", "role-mapping create staff --group staff --role employee",
		"service create shop/orders --service-url http://" + address,
	} {
		s.admin.run(0, strings.Fields(line)...)
	}
	s.admin.run(0, "service", "update", orders, "--rule", "web: accounts=shop/web", "--rule", "oncall: people=shop-oncall methods=GET paths=/orders")
	s.web = s.admin.value("token", "create", "shop/web", "main")

	over := make(chan struct{})
	upstream := testkit.Serve(t, guardtest.Service(over))
	commandtest.Start(t, []string{cluster, "JETON_TOKEN=" + s.admin.value("token", "create", orders, "guard")}, "guard", orders, "--listen", address, "--upstream", upstream.URL).Ready()
	t.Cleanup(func() { close(over) }) // before the guard stops, because it waits for open streams
	s.guard = guardtest.Site{T: t, URL: "http://" + address}
	return s
}

// get checks the status of a request, and returns the headers that the service has seen, or else the error.
func (s *shop) get(at guardtest.Site, path string, status int, options ...nodetest.Option) string {
	s.Helper()
	response := at.Send(http.MethodGet, path, options...)
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	if response.StatusCode != status {
		s.Fatalf("GET %s: %d %s, want %d", path, response.StatusCode, body, status)
	}
	return string(body)
}

// terminal runs commands with an environment.
type terminal struct {
	*shop
	environ []string
}

// laptop has a configuration directory, and no variable of Jeton.
func (s *shop) laptop() terminal { return terminal{s, []string{"XDG_CONFIG_HOME=" + s.TempDir()}} }

func (l terminal) try(stdin io.Reader, stdout, stderr io.Writer, args ...string) int {
	return commandtest.Run(l.T, append([]string{"jeton"}, args...), stdin, stdout, stderr, l.environ)
}

// run checks the exit code of a command, and returns all that it prints.
func (l terminal) run(wantCode int, args ...string) string {
	l.Helper()
	var out testkit.Log
	if code := l.try(strings.NewReader(""), &out, &out, args...); code != wantCode {
		l.Fatalf("jeton %s exits with %d: %s", args, code, &out)
	}
	return out.String()
}

// value returns the standard output of a command that must succeed.
func (l terminal) value(args ...string) string {
	l.Helper()
	var stdout, stderr testkit.Log
	if code := l.try(strings.NewReader(""), &stdout, &stderr, args...); code != 0 {
		l.Fatalf("jeton %s exits with %d: %s", args, code, &stderr)
	}
	return strings.TrimSpace(stdout.String())
}

// signIn runs `jeton login` at the first node, for NAME@example.com in these groups.
func (l terminal) signIn(name string, groups ...string) {
	l.Helper()
	l.signInAt(l.cluster.Nodes[0].URL(), l.shop, name, groups...)
}

// signInAt is signIn at an address that leads to a shop's cluster.
func (l terminal) signInAt(url string, at *shop, name string, groups ...string) {
	l.Helper()
	stdin, typed := io.Pipe()
	defer typed.Close()
	var out testkit.Log
	code := make(chan int, 1)
	go func() { code <- l.try(stdin, &out, &out, "login", "--no-browser", "--url", url) }()
	challenge := regexp.MustCompile(`challenge=\S+\n`)
	testkit.Eventually(l.T, "the address of the sign-in", func() bool { return challenge.MatchString(out.String()) })
	at.provider.Set(testissuer.Behavior{IDToken: testissuer.Claims{"sub": name, "email": name + "@example.com", "email_verified": true, "groups": groups}})
	page := at.provider.NewBrowser(l.T, publicURL, at.cluster.Nodes[0]).Open(publicURL + "/_jeton/login/start?" + strings.TrimSpace(challenge.FindString(out.String())))
	if _, err := io.WriteString(typed, page.Code(l.T)+"\n"); err != nil || typed.Close() != nil || <-code != 0 {
		l.Fatalf("%s cannot sign in: %v %s", name, err, &out)
	}
}

// token returns the person's token for shop/orders.
func (l terminal) token() nodetest.Option {
	l.Helper()
	return nodetest.Bearer(l.value("login", "--service", orders))
}

// proxy starts a proxy for shop/orders, and returns its port.
func (l terminal) proxy(flags ...string) guardtest.Site {
	l.Helper()
	return guardtest.Site{T: l.T, URL: commandtest.Start(l.T, l.environ, append([]string{"proxy", orders + "=0"}, flags...)...).Ready()}
}
