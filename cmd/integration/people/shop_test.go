package people_test

import (
	"io"
	"net/http"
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
	admin    commandtest.Terminal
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
	s.admin = commandtest.Admin(t, strings.Join(urls, ","))
	address := testkit.FreeAddress(t)
	for _, line := range []string{
		"settings set oauth.issuer=" + publicURL, "role create shop-oncall", "role create employee", "account create shop/orders", "account create shop/web --role shop-oncall",
		"role-mapping create oncall --group oncall --role shop-oncall", "role-mapping create staff --group staff --role employee",
		"service create shop/orders --service-url http://" + address,
	} {
		s.admin.Succeeds(line)
	}
	s.admin.Must("service", "update", orders, "--rule", "web: accounts=shop/web", "--rule", "oncall: people=shop-oncall methods=GET paths=/orders")
	s.web = s.admin.Value("token", "create", "shop/web/main")

	over := make(chan struct{})
	upstream := testkit.Serve(t, guardtest.Service(over))
	commandtest.Start(t, []string{cluster, "JETON_TOKEN=" + s.admin.Value("token", "create", orders+"/guard")}, "guard", orders, "--listen", address, "--upstream", upstream.URL).Ready()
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

// employee is the terminal of somebody who can sign in at a shop.
type employee struct {
	commandtest.Terminal
	shop *shop
}

// laptop has a configuration directory, and no variable of Jeton.
func (s *shop) laptop() employee {
	return employee{commandtest.NewTerminal(s.T, "XDG_CONFIG_HOME="+s.TempDir()), s}
}

// signIn runs `jeton login` at the first node, for NAME@example.com in these groups.
func (l employee) signIn(name string, groups ...string) {
	l.Helper()
	l.signInAt(l.shop.cluster.Nodes[0].URL(), l.shop, name, groups...)
}

// signInAt is signIn at an address that leads to a shop's cluster.
func (l employee) signInAt(url string, at *shop, name string, groups ...string) {
	l.Helper()
	login := l.Begin("login", "--no-browser", "--url", url)
	_, challenge, _ := strings.Cut(login.Address(), "challenge=")
	at.provider.Set(testissuer.Behavior{IDToken: testissuer.Claims{"sub": name, "email": name + "@example.com", "email_verified": true, "groups": groups}})
	page := at.provider.NewBrowser(l.T, publicURL, at.cluster.Nodes[0]).Open(publicURL + "/_jeton/login/start?challenge=" + challenge)
	login.Paste(page.Code(l.T))
	login.Ends(0)
}

// token returns the person's token for shop/orders.
func (l employee) token() nodetest.Option {
	l.Helper()
	return nodetest.Bearer(l.Value("login", "--service", orders))
}

// proxy starts a proxy for shop/orders, and returns its port.
func (l employee) proxy(flags ...string) guardtest.Site {
	l.Helper()
	return guardtest.Site{T: l.T, URL: commandtest.Start(l.T, l.Env, append([]string{"proxy", orders + "=0"}, flags...)...).Ready()}
}
