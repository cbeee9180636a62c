package signin

import (
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"jeton/internal/testing/signintest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

// forwardedPort is one address that leads to different servers over time. It counts the requests, and
// those with a token.
type forwardedPort struct {
	target           atomic.Pointer[url.URL]
	requests, tokens atomic.Int32
	transport        *http.Transport
}

func (f *forwardedPort) to(address string) { f.target.Store(must(url.Parse(address))) }

func (f *forwardedPort) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	defer f.requests.Add(1)
	if strings.HasPrefix(r.Header.Get("Authorization"), "Bearer") {
		f.tokens.Add(1)
	}
	proxy := httputil.NewSingleHostReverseProxy(f.target.Load())
	proxy.Transport = f.transport
	proxy.ServeHTTP(w, r)
}

func TestALocalUserSignsInWithoutProviderOrConsole(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 1, nodetest.Options{Settings: []string{"console.enabled=false", "login.lifetime=1m"}})
		n, port := c.Nodes[0], &forwardedPort{transport: testkit.Transport(t)}
		port.to(n.URL())
		server := testkit.Serve(t, port)
		story.Must(t, n, http.MethodPut, "/_security/user/kim", `{"password":"kim's password","roles":["superuser"]}`)
		kim, b := newLaptop(t, server.URL), signintest.NewProvider(t).NewBrowser(t, public, n)

		kim.start(t, "login").ends(t, 64, "no code was pasted")
		kim.start(t, "login", "--role", "x").ends(t, 64, "--role needs an account")
		kim.start(t, "login", "apps/ci", "--no-browser").ends(t, 64, "leave out the account")

		login := kim.with("BROWSER=no-such-browser").start(t, "login", "-o", "json")
		address := login.address(t)
		if page := b.Open(address); page.Status != http.StatusOK || strings.Contains(page.Text(), "Sign in with") {
			t.Errorf("%d %s", page.Status, page.Text())
		}
		wantIn(t, b.Open(public+"/_jeton/login/static/1/console.css").Header.Get("Content-Type"), "text/css")
		wantIn(t, b.Submit(address, url.Values{"username": {"kim"}, "password": {"guess"}}).Text(), "The username or the password is wrong.")
		login.paste(t, b.Submit(address, url.Values{"username": {"kim"}, "password": {"kim's password"}}).Code(t))
		login.ends(t, 0, "cannot open a browser", `"kim"`, `"expiration"`)
		kim.start(t, "user", "list").ends(t, 0, "kim")

		port.tokens.Store(0)
		kim.with("JETON_USER=kim", "JETON_PASSWORD=guess").start(t, "user", "list").ends(t, 1, "check the credentials")
		kim.start(t, "user", "list", "--user", "elastic").ends(t, 64, "password of elastic is missing")
		kim.start(t, "proxy", "shop/orders=1", "--account", "shop/web").ends(t, 64, "token")
		kim.start(t, "guard", "shop/orders", "--listen", testkit.FreeAddress(t), "--upstream", server.URL).ends(t, 64, "token")
		kim.start(t, "token", "renew").ends(t, 64, "file")
		port.to(nodetest.Start(t, 1).Nodes[0].URL())
		kim.start(t, "user", "list").ends(t, 1, "a different cluster", "jeton login")
		kim.start(t, "health", "--wait-for-status", "green").ends(t, 1, "a different cluster")
		if sent := port.tokens.Load(); sent != 0 {
			t.Errorf("the token was sent %d times", sent)
		}

		port.to("http://" + testkit.FreeAddress(t)) // her node restarts
		port.requests.Store(0)
		waiting := kim.start(t, "health", "--wait-for-status", "green")
		testkit.Eventually(t, "jeton health asks again", func() bool { return port.requests.Load() > 1 || len(waiting.code) > 0 })
		port.to(n.URL())
		waiting.ends(t, 0, "green")

		copied := nodetest.Bearer(kim.storedToken(t))
		story.Must(t, n, http.MethodPut, "/_security/user/kim/_disable", "")
		kim.start(t, "user", "list").ends(t, 1, "has ended, or you were disabled", "jeton login")
		kim.start(t, "logout").ends(t, 0, "Signed out")
		story.Must(t, n, http.MethodPut, "/_security/user/kim/_enable", "")
		story.WantStatus(t, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", copied), "a copy of her session, once she is enabled again")
		if kim.storedToken(t) != "" {
			t.Error("the token is still stored")
		}
	})
}

func TestLoginAdvisesToUpgradeAnEarlierRelease(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		for want, response := range map[string]struct {
			status int
			body   string
		}{
			"upgrade the nodes": {http.StatusBadRequest, `{"error":"no handler found for uri [/_jeton/login/info] and method [GET]"}`},
			"upgrade all nodes": {http.StatusOK, `{"cluster_uuid":"x","available":false}`},
		} {
			old := testkit.Serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				w.WriteHeader(response.status)
				_, _ = w.Write([]byte(response.body))
			}))
			newLaptop(t, old.URL).start(t, "login").ends(t, 1, want)
		}
	})
}
