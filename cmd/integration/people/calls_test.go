package people_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

func inShop(t *testing.T, nodes int, play func(*shop), settings ...string) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) { play(openShop(t, nodes, settings...)) })
}

func TestAPersonCallsAServiceUnderTheirOwnName(t *testing.T) {
	inShop(t, 1, func(s *shop) {
		ann := s.laptop()
		testkit.WantIn(s.T, ann.Printed(1, "login", "--service", orders, "--url", s.cluster.Nodes[0].URL()), "you are not signed in", "run: jeton login --url")
		ann.signIn("ann", "oncall", "staff")
		token := ann.token()
		seen := s.get(s.guard, "/orders/7", http.StatusOK, token)
		testkit.WantIn(s.T, seen, "Remote-User: oidc:ann@example.com#", "Remote-Groups: employee,shop-oncall")
		if strings.Contains(seen, "Authorization") {
			s.Errorf("the service gets the token: %s", seen)
		}
		s.get(s.guard, "/admin", http.StatusForbidden, token)

		callers := s.admin.Printed(0, "service", "callers", orders)
		if !story.LineWith(callers, "oidc:ann@example.com#", "allowed", "oncall") || !story.LineWith(callers, "oidc:ann@example.com#", "refused", "/admin", "no_rule") {
			s.Errorf("the callers are:\n%s", callers)
		}
		story.InAudit(s.cluster, s.T, s.cluster.Nodes[0], "access_granted", `"user.name":"oidc:ann@example.com#`, `"shop/orders"`, `"oncall"`)
		testkit.WantIn(s.T, s.admin.Printed(0, "audit", "--service", orders), "ann@example.com")
		testkit.WantIn(s.T, story.Must(s.T, s.cluster.Nodes[0], http.MethodGet, "/_jeton/guards", "").Body, `"has_lease":true`, `"cached_credentials":0`)
	})
}

func TestOnlyARuleWithPeopleAdmitsAPersonAndNobodyElse(t *testing.T) {
	inShop(t, 1, func(s *shop) {
		n := s.cluster.Nodes[0]
		s.admin.Must("service", "create", "shop/stock", "--rule", "all: accounts=*/*", "--rule", "role: roles=shop-oncall")
		s.admin.Must("service", "create", "shop/admin", "--rule", "oncall: people=shop-oncall")
		ann, bob := s.laptop(), s.laptop()
		ann.signIn("ann", "oncall")
		bob.signIn("bob", "staff")
		session := nodetest.Bearer(s.provider.Token(s.T, n, testissuer.Claims{"sub": "cy", "groups": "oncall"}))
		story.Must(s.T, n, http.MethodPut, "/_security/user/kim", `{"password":"a-long-password","roles":["shop-oncall"]}`)
		kim := nodetest.Bearer(story.PairOf(s.T, n.Do(http.MethodPost, story.OAuth, story.PasswordGrant("kim", "a-long-password"))).Access)
		tokenFor := func(l employee, service string) nodetest.Option {
			return nodetest.Bearer(l.Value("login", "--service", service))
		}

		story.Must(s.T, n, http.MethodGet, "/_jeton/check/shop/admin/", "", tokenFor(ann, "shop/admin"))
		for what, try := range map[string]struct {
			path string
			with nodetest.Option
		}{
			"a person, by the rules for accounts": {"/_jeton/check/shop/stock/", tokenFor(ann, "shop/stock")},
			"a person without the role":           {"/_jeton/check/shop/admin/", tokenFor(bob, "shop/admin")},
			"a token for another service":         {"/_jeton/check/shop/admin/", ann.token()},
			"the session itself":                  {"/_jeton/check/shop/admin/", session},
			"an account with the role":            {"/_jeton/check/shop/admin/", nodetest.Bearer(s.web)},
			"a local user with the role":          {"/_jeton/check/shop/admin/", kim},
			"a gateway that admits users":         {"/_jeton/auth?users=true&role=shop-oncall", ann.token()},
		} {
			story.WantStatus(s.T, http.StatusForbidden, n.Do(http.MethodGet, try.path, "", try.with), what)
		}
		story.WantStatus(s.T, http.StatusUnauthorized, n.Do(http.MethodGet, story.WhoAmI, "", ann.token()), "the token at Jeton's API")
		if callers := s.admin.Printed(0, "service", "callers", "shop/admin"); strings.Count(callers, "oidc:") != 2 {
			s.Errorf("a service must learn only of the people who have asked for a token for it:\n%s", callers)
		}

		exchange := func(with nodetest.Option, form string) string {
			return n.Do(http.MethodPost, "/oauth2/token", "grant_type=client_credentials"+form, with, nodetest.Header("Content-Type", "application/x-www-form-urlencoded")).Body
		}
		testkit.WantIn(s.T, exchange(session, ""), "invalid_client")
		testkit.WantIn(s.T, exchange(session, "&service=orders"), "invalid_target")
		testkit.WantIn(s.T, exchange(session, "&service=shop/admin&scope=shop-oncall"), "leave out scope")
		testkit.WantIn(s.T, exchange(ann.token(), "&service=shop/admin"), "invalid_client")
		testkit.WantIn(s.T, exchange(kim, "&service=shop/admin"), "invalid_client")
	})
}

func TestAStreamOutlastsItsTokenButNotItsSession(t *testing.T) {
	inShop(t, 1, func(s *shop) {
		testkit.Long(s.T)
		ann := s.laptop()
		ann.signIn("ann", "oncall")
		token := ann.token()
		stream := s.guard.Stream(http.MethodGet, "/orders", token)
		stream.StaysOpen(s.T, 150*time.Second) // long enough for the leader to purge expired tokens
		s.get(s.guard, "/orders", http.StatusUnauthorized, token)
		time.Sleep(25 * time.Second)
		last := ann.token()
		time.Sleep(5 * time.Second)
		stream.IsAborted(s.T)
		s.get(s.guard, "/orders", http.StatusUnauthorized, last)
		testkit.WantIn(s.T, ann.Printed(1, "login", "--service", orders), "has ended", "run: jeton login")
	}, "login.lifetime=3m", "xpack.security.authc.token.timeout=30s")
}

func TestAnOutageTimeAdmitsAccountsButNoPerson(t *testing.T) {
	inShop(t, 3, func(s *shop) {
		testkit.Long(s.T)
		s.admin.Must("service", "update", orders, "--outage", "1h")
		ann, web := s.laptop(), nodetest.Bearer(s.web)
		ann.signIn("ann", "oncall")
		token := ann.token()
		time.Sleep(3 * time.Second) // until the guard and the nodes have the outage time
		hers, its := s.guard.Stream(http.MethodGet, "/orders", token), s.guard.Stream(http.MethodGet, "/orders", web)
		time.Sleep(time.Second)

		survivor := s.cluster.Follower()
		for _, n := range s.cluster.Nodes {
			if n != survivor {
				n.Drop()
			}
		}
		hers.IsAborted(s.T)
		its.StaysOpen(s.T, 10*time.Second)
		s.get(s.guard, "/orders", http.StatusOK, web)
		s.get(s.guard, "/orders", http.StatusServiceUnavailable, token)
		story.Must(s.T, survivor, http.MethodGet, "/_jeton/check/shop/orders/orders", "", web)
		if a, err := survivor.Try(http.MethodGet, "/_jeton/check/shop/orders/orders", "", token); err != nil || a.Status != http.StatusServiceUnavailable {
			s.Errorf("a person at a node without a lease: %d %v", a.Status, err)
		}
	})
}

func TestTheLossOfANodeClosesNoStreamAndDisablingWarnsAboutNothing(t *testing.T) {
	inShop(t, 3, func(s *shop) {
		testkit.Long(s.T)
		s.admin.Must("service", "update", orders, "--outage", "1h")
		ann := s.laptop()
		ann.signIn("ann", "oncall")
		token := ann.token()
		stream := s.guard.Stream(http.MethodGet, "/orders", token)
		time.Sleep(3 * time.Second) // until the nodes have the outage time
		s.cluster.Leader().Drop()
		stream.StaysOpen(s.T, 15*time.Second)

		if out := s.admin.Printed(0, "user", "disable", "ann@example.com"); strings.Contains(out, "may admit") {
			s.Errorf("no outage time admits a person, but: %s", out)
		}
		s.get(s.guard, "/orders", http.StatusUnauthorized, token)
		select {
		case err := <-stream:
			if err == nil {
				s.Error("the stream has ended like a complete response")
			}
		case <-time.After(guardtest.SeveralRechecks):
			s.Error("the stream is open a second after the revocation")
		}
		if callers := s.admin.Printed(1, "service", "callers", orders); !story.LineWith(callers, "oidc:ann@example.com#", "account_disabled") {
			s.Errorf("the callers are:\n%s", callers)
		}
	})
}

func TestTheOwnerOfAServiceSeesWhatARuleForPeopleDoes(t *testing.T) {
	inShop(t, 1, func(s *shop) {
		ann, bob := s.laptop(), s.laptop()
		ann.signIn("ann", "oncall")
		bob.signIn("bob", "staff")
		s.get(s.guard, "/orders", http.StatusOK, ann.token())
		s.get(s.guard, "/orders", http.StatusForbidden, bob.token())
		s.get(s.guard, "/orders", http.StatusOK, nodetest.Bearer(s.web))

		if shown := s.admin.Printed(0, "service", "show", orders); !story.LineWith(shown, "oncall", "(none)", "GET", "shop-oncall") {
			s.Errorf("the service is shown as:\n%s", shown)
		}
		testkit.WantIn(s.T, s.admin.Printed(0, "service", "explain", orders, "--people", "shop-oncall", "--path", "/orders"), "The rule [oncall] admits")
		testkit.WantIn(s.T, s.admin.Printed(1, "service", "explain", orders, "--people", "employee"), "admits only people with one of the roles [shop-oncall]")
		testkit.WantIn(s.T, s.admin.Printed(1, "service", "explain", orders, "--people", "employee", "--account", "shop/web"), "leave out [account]")

		file := filepath.Join(s.TempDir(), "orders.yml")
		for _, command := range [][]string{{"export"}, {"service", "suggest", orders}} {
			testkit.WriteFile(s.T, file, s.admin.Value(command...))
			testkit.WantIn(s.T, testkit.ReadFile(s.T, file), "people: [shop-oncall]")
			s.admin.Must("apply", "-f", file, "--check")
		}
		testkit.WantIn(s.T, testkit.ReadFile(s.T, file), "get no new rule: oidc:bob@example.com#")

		plan := func(wantCode int, rule string) string {
			testkit.WriteFile(s.T, file, "services: {shop/orders: {url: '"+s.guard.URL+"', allow: {web: {accounts: [shop/web]}, oncall: "+rule+"}}}")
			return s.admin.Printed(wantCode, "apply", "-f", file, "--dry-run")
		}
		testkit.WantIn(s.T, plan(0, "{roles: [shop-oncall]}"), "now admits service accounts instead of people", "oidc:ann@example.com#", "would be refused")
		testkit.WantIn(s.T, plan(1, "{people: [ann@example.com]}"), "lists roles, not names")
		testkit.WantIn(s.T, plan(0, "{people: [shop-other]}"), "may be refused")
		testkit.WantIn(s.T, plan(1, "{people: [shop-oncall], accounts: [shop/web]}"), "give the accounts a separate rule")
		testkit.WantIn(s.T, plan(1, "{people: []}"), "[people] is empty")
		if out := plan(0, "{people: [shop-oncall, employee]}"); strings.Contains(out, "be refused") {
			s.Errorf("a further role cuts off nobody, but: %s", out)
		}
	})
}

func TestAServiceThatAdmitsEverybodyGetsNeitherASessionNorAToken(t *testing.T) {
	inShop(t, 1, func(s *shop) {
		s.admin.Must("service", "update", orders, "--mode", "observe", "--forward-keys")
		ann, bob := s.laptop(), s.laptop()
		ann.signIn("ann", "oncall")
		bob.signIn("bob", "staff")
		for _, caller := range []struct {
			value string
			named bool
		}{
			{ann.Value("login", "--service", orders), true},
			{bob.Value("login", "--service", orders), false},
			{s.provider.Token(s.T, s.cluster.Nodes[0], testissuer.Claims{"sub": "cy", "groups": "oncall"}), false},
		} {
			seen := s.get(s.guard, "/orders", http.StatusOK, nodetest.Bearer(caller.value))
			if strings.Contains(seen, caller.value) || strings.Contains(seen, "Remote-User: oidc:") != caller.named {
				s.Errorf("the service gets the credential, or the wrong name (%t):\n%s", caller.named, seen)
			}
		}
	})
}
