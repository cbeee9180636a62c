//go:build unix

package people_test

import (
	"net/http"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"jeton/cmd/internal/commandtest"
	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func TestAProxyFollowsItsPersonFromOneSessionToTheNext(t *testing.T) {
	inShop(t, 1, func(s *shop) {
		testkit.Long(s.T)
		ann := s.laptop()
		testkit.WantIn(s.T, ann.Printed(1, "proxy", orders+"=0", "--as-me", "--url", s.cluster.Nodes[0].URL()), "you are not signed in", "run: jeton login")
		ann.signIn("ann", "oncall")
		port := ann.proxy("--as-me")
		testkit.WantIn(s.T, s.get(port, "/orders", http.StatusOK), "Remote-User: oidc:ann@example.com#")

		stream := port.Stream(http.MethodGet, "/orders")
		ann.Must("logout")
		stream.IsAborted(s.T)
		testkit.WantIn(s.T, s.get(port, "/orders", http.StatusBadGateway), "you are not signed in", "run: jeton login --url "+s.cluster.Nodes[0].URL())
		ann.signIn("ann", "oncall")
		s.get(port, "/orders", http.StatusOK)
		ann.signIn("ann", "oncall") // which revokes the previous session
		s.get(port, "/orders", http.StatusOK)

		ann.signIn("bob", "oncall")
		testkit.WantIn(s.T, s.get(port, "/orders", http.StatusBadGateway), "somebody else has signed in")
		ann.signIn("ann", "oncall")
		testkit.WantIn(s.T, s.get(port, "/orders", http.StatusOK), "Remote-User: oidc:ann@example.com#")

		s.admin.Must("user", "disable", "ann@example.com")
		testkit.WantIn(s.T, s.get(port, "/orders", http.StatusBadGateway), "has ended, or you were disabled", "run: jeton login")
		s.admin.Must("user", "enable", "ann@example.com")
		ann.signIn("ann", "oncall")
		s.get(port, "/orders", http.StatusOK)

		time.Sleep(time.Minute) // the session's lifetime
		testkit.WantIn(s.T, s.get(port, "/orders", http.StatusBadGateway), "has ended", "run: jeton login")
		ann.signIn("ann", "oncall")
		s.get(port, "/orders", http.StatusOK)
		if fleet := s.admin.Printed(0, "fleet", "list"); strings.Contains(fleet, "proxy") {
			s.Errorf("a person's proxy is in the fleet:\n%s", fleet)
		}
	}, "login.lifetime=1m", "xpack.security.authc.token.timeout=10s")
}

func TestAProxyWorksAgainWhenItsPersonsRoleReturns(t *testing.T) {
	inShop(t, 1, func(s *shop) {
		ann := s.laptop()
		ann.signIn("ann", "oncall")
		port := ann.proxy("--as-me")
		s.admin.Must("role-mapping", "update", "oncall", "--enabled=false")
		testkit.WantIn(s.T, s.get(port, "/orders", http.StatusBadGateway), "have lost your last role")
		s.admin.Must("role-mapping", "update", "oncall", "--enabled=true")
		testkit.Eventually(s.T, "the proxy to work", func() bool { return port.Call(http.MethodGet, "/orders") == http.StatusOK })
	})
}

func TestAPersonsProxyVerifiesAServiceWithItsRoot(t *testing.T) {
	inShop(t, 1, func(s *shop) {
		address, upstream := testkit.FreeAddress(s.T), testkit.Serve(s.T, guardtest.Service(nil))
		s.admin.Must("service", "update", orders, "--service-url", "https://"+address, "--tls", "auto")
		ann := s.laptop()
		ann.signIn("ann", "oncall")
		port := ann.proxy("--as-me")
		testkit.WantIn(s.T, ann.Printed(1, "proxy", orders+"=0", "--as-me", "--to", orders+"="+s.guard.URL), "no token over http")

		s.admin.Must("service", "rotate-roots", "--yes") // so the proxy's first root is outdated
		environ := []string{"JETON_URL=" + s.cluster.Nodes[0].URL(), "JETON_TOKEN=" + s.admin.Value("token", "create", orders+"/second")}
		commandtest.Start(s.T, environ, "guard", orders, "--listen", address, "--tls", "auto", "--upstream", upstream.URL).Ready()
		testkit.WantIn(s.T, s.get(port, "/orders", http.StatusOK), "Remote-User: oidc:ann@example.com#")
	})
}

func TestAProxyStaysWithItsClusterWhenTheAddressLeadsToAnother(t *testing.T) {
	inShop(t, 1, func(staging *shop) {
		production := openShop(staging.T, 1)
		var behind atomic.Pointer[shop]
		var tokensSent atomic.Int32 // to production
		behind.Store(staging)
		forwarded := testkit.Serve(staging.T, &httputil.ReverseProxy{Transport: testkit.Transport(staging.T), Rewrite: func(r *httputil.ProxyRequest) {
			at := behind.Load()
			target, _ := url.Parse(at.cluster.Nodes[0].URL())
			if r.SetURL(target); at == production && r.In.Header.Get("Authorization") != "" {
				tokensSent.Add(1)
			}
		}})
		ann := staging.laptop()
		ann.signInAt(forwarded.URL, staging, "ann", "oncall")
		port := ann.proxy("--as-me")
		ann.signInAt(production.cluster.Nodes[0].URL(), production, "ann", "oncall")
		staging.admin.Must("user", "disable", "ann@example.com")
		testkit.WantIn(staging.T, staging.get(port, "/orders", http.StatusBadGateway), "run: jeton login --url "+forwarded.URL)
		staging.admin.Must("user", "enable", "ann@example.com")
		ann.signInAt(forwarded.URL, staging, "ann", "oncall")
		staging.get(port, "/orders", http.StatusOK)
		time.Sleep(5 * time.Second) // requests cause a login at most that often

		behind.Store(production)
		staging.admin.Must("user", "disable", "ann@example.com") // so the proxy needs a new token
		testkit.WantIn(staging.T, staging.get(port, "/orders", http.StatusBadGateway), "a different cluster at this address")
		testkit.WantIn(staging.T, ann.Printed(1, "login", "--service", orders), "your token was not sent")
		if tokensSent.Load() > 0 {
			staging.Error("the session was sent to a different cluster")
		}
		ann.signInAt(forwarded.URL, production, "ann", "oncall")
		testkit.WantIn(staging.T, staging.get(port, "/orders", http.StatusBadGateway), "a different cluster from the one with which the proxy started")
	})
}

func TestAProxyUsesASessionOnlyWhenItIsToldTo(t *testing.T) {
	inShop(t, 1, func(s *shop) {
		ann := s.laptop()
		ann.signIn("ann", "oncall")
		testkit.WantIn(s.T, ann.Printed(64, "proxy", orders+"=0"), "never as a person")
		testkit.WantIn(s.T, ann.Printed(64, "proxy", orders+"=0", "--as-me", "--account", "shop/web"), "leave out --account")
		ann.Env = append(ann.Env, "JETON_TOKEN="+s.web)
		testkit.WantIn(s.T, s.get(ann.proxy("--url", s.cluster.Nodes[0].URL()), "/orders", http.StatusOK), "Remote-User: shop/web")
		testkit.WantIn(s.T, s.get(ann.proxy("--as-me"), "/orders", http.StatusOK), "Remote-User: oidc:ann@example.com#")

		testkit.WantIn(s.T, ann.Printed(64, "login", "--service", orders), "needs an account")
		ann.Env[len(ann.Env)-1] = "JETON_TOKEN="
		testkit.WantIn(s.T, ann.Printed(1, "login", "--service", orders), "JETON_TOKEN is empty")

		bob := s.laptop()
		bob.signIn("bob", "staff")
		testkit.WantIn(s.T, bob.Printed(1, "proxy", orders+"=0", "--as-me"), "has no rule for oidc:bob@example.com#")
	})
}

func TestAServiceTokenNamesItsAccount(t *testing.T) {
	inShop(t, 1, func(s *shop) {
		host := employee{commandtest.NewTerminal(s.T, "JETON_URL="+s.cluster.Nodes[0].URL()), s}
		file := func(text string) string {
			path := filepath.Join(s.TempDir(), "secret")
			testkit.WriteFile(s.T, path, text+"\n")
			return path
		}
		testkit.WantIn(s.T, s.get(host.proxy("--token-file", file(s.web)), "/orders", http.StatusOK), "Remote-User: shop/web")
		token := host.Value("login", "--token-file", file(s.web), "--service", orders, "--role", "shop-oncall")
		testkit.WantIn(s.T, s.get(s.guard, "/orders", http.StatusOK, nodetest.Bearer(token)), "Remote-User: shop/web")

		key := file("legacy_3f9a1c7e5b2d48a6c0e1")
		testkit.WantIn(s.T, host.Printed(64, "proxy", orders+"=0", "--token-file", key), "does not name its account", "--account")
		testkit.WantIn(s.T, host.Printed(64, "proxy", orders+"=0", "--jwt-file", key), "a JWT does not name its account")
		testkit.WantIn(s.T, host.Printed(64, "proxy", orders+"=0", "--token-file", file(s.web), "--account="), "--account is empty")
		testkit.WantIn(s.T, host.Printed(64, "login", "--token-file", key), "does not name its account")
		testkit.WantIn(s.T, host.Printed(64, "login", "--jwt-file", key), "needs an account")
	})
}

// A child process needs the real clock.
func TestTheTokensOfAPersonsCommandEndWithIt(t *testing.T) {
	t.Parallel()
	s := openShop(t, 1)
	ann := s.laptop()
	ann.signIn("ann", "oncall")
	ann.Env = append(ann.Env, "JETON_TOKEN="+s.web, "KEPT=1")
	out := ann.Printed(7, "proxy", orders+"=0", "--as-me", "--", "sh", "-c", `echo "kept=$KEPT token=$JETON_TOKEN."; exit 7`)
	testkit.WantIn(t, out, "kept=1 token=.")
	story.InAudit(s.cluster, t, s.cluster.Nodes[0], "invalidate_token", "/oauth2/revoke", `"user.name":"oidc:ann@example.com#`)
	ann.Env = ann.Env[:1]
	s.get(s.guard, "/orders", http.StatusOK, ann.token()) // the session stays
}
