package guards_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"jeton/client"
	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testissuer"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
)

const (
	outlastsAnHour = `{"outage":"1h","public":["/healthz"],"allow":{"shop":{"accounts":["shop/*"]}}}`
	pendingHeader  = "X-Jeton-Pending"
	allNodes       = 0b111
	revokeByValue  = "/_jeton/token/_revoke"
)

// wantPending makes a change, and checks the services that its response names.
func wantPending(t *testing.T, n *nodetest.Node, method, path, body string, services ...string) (until time.Time) {
	t.Helper()
	a := n.Do(method, path, body)
	var named []string
	for entry := range strings.FieldsSeq(strings.ReplaceAll(a.Header.Get(pendingHeader), ",", "")) {
		service, rest, _ := strings.Cut(entry, ";")
		var at int64
		if _, err := fmt.Sscanf(rest, "until=%d", &at); err != nil {
			t.Fatalf("%s is %q", pendingHeader, a.Header.Get(pendingHeader))
		}
		named, until = append(named, service), time.UnixMilli(at)
	}
	if fmt.Sprint(named) != fmt.Sprint(services) {
		t.Errorf("%s %s: status %d and a warning about %v, want %v", method, path, a.Status, named, services)
	}
	return until
}

// awaitNoWarning repeats a revocation until it holds everywhere.
func awaitNoWarning(c *nodetest.Cluster, path string) {
	c.Eventually("a revocation without a warning", func() error {
		if pending := c.Leader().Do(http.MethodDelete, path, "").Header.Get(pendingHeader); pending != "" {
			return fmt.Errorf("it warns about %s", pending)
		}
		return nil
	})
}

func (g *guarded) awaitOutage() {
	g.t.Helper()
	g.await("begun its outage time", func(s client.GuardStatus) bool { return s.Outage > 0 && s.Node == "" })
}

func (g *guarded) awaitLease() {
	g.t.Helper()
	g.await("a lease", func(s client.GuardStatus) bool { return s.Lease })
}

func atGateway(n *nodetest.Node, service string, options ...nodetest.Option) int {
	a, _ := n.Try(http.MethodGet, "/_jeton/check/"+service+"/orders", "", options...)
	return a.Status
}

func TestAGuardKeepsItsCallersAndStreamsWhileTheNodesDieOneAfterAnother(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 3, outlastsAnHour)
		story.Must(t, c.Leader(), http.MethodPut, "/_jeton/service/pay/ledger", admitsEveryAccount)
		unseen := nodetest.Bearer(accountToken(t, c, "shop/batch", "t"))
		first := c.Follower()
		g, strict := startGuard(t, c, guardedName, c.Nodes...), startGuard(t, c, "pay/ledger", c.Nodes...)
		g.learn(http.MethodGet, "/", web)
		strict.learn(http.MethodGet, "/", web)
		open, strictlyOpen := g.Stream(http.MethodGet, "", web), strict.Stream(http.MethodGet, "", web)

		for _, n := range c.Nodes {
			if n.URL() == g.Status().Node {
				first = n
			}
		}
		lost := first.URL()
		first.Drop()
		g.await("a lease from another node", func(s client.GuardStatus) bool { return s.Lease && s.Node != lost })
		c.Running()[0].Drop()
		last := c.Running()[0]
		strictlyOpen.IsAborted(t)
		g.awaitOutage()
		g.wantStatus(http.StatusOK, "/", unseen)
		if known, ofStrict := atGateway(last, guardedName, unseen), atGateway(last, "pay/ledger", unseen); known != http.StatusOK || ofStrict != http.StatusServiceUnavailable {
			t.Errorf("the last node answers %d for the service with an outage time, and %d for the strict one", known, ofStrict)
		}
		if status := atGateway(last, guardedName, nodetest.Bearer("unknown")); status != http.StatusServiceUnavailable {
			t.Errorf("the last node answers %d for an unknown credential", status)
		}

		last.Drop()
		g.wantStatus(http.StatusOK, "/", web)
		g.wantStatus(http.StatusOK, "/healthz")
		g.wantStatus(http.StatusServiceUnavailable, "/", unseen)
		strict.wantStatus(http.StatusServiceUnavailable, "/", web)
		open.StaysOpen(t, 5*time.Second+guardtest.SeveralRechecks) // auth.lease
		if status := g.Status(); status.Err != nil || status.Outage < 50*time.Minute {
			t.Errorf("the guard has %+v", status)
		}
	})
}

func TestARevocationNamesTheServiceOfAGuardThatIsCutOff(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, outlastsAnHour)
		n := c.Nodes[0]
		kept := nodetest.Bearer(accountToken(t, c, "shop/web", "kept"))
		accountToken(t, c, "billing/api", "t")
		g := startGuard(t, c, guardedName, n)
		g.learn(http.MethodGet, "/", web)
		g.learn(http.MethodGet, "/", kept)
		ofRevoked, ofKept := g.Stream(http.MethodGet, "", web), g.Stream(http.MethodGet, "", kept)
		wantPending(t, n, http.MethodDelete, tokenPathOf("shop/web", "never-created"), "")

		g.cut.Store(allNodes)
		until := wantPending(t, n, http.MethodDelete, tokenPathOf("shop/web", "t"), "", guardedName)
		if left := time.Until(until); left < 50*time.Minute || left > time.Hour {
			t.Errorf("the warning lasts for %s", left)
		}
		g.awaitOutage()
		g.wantStatus(http.StatusOK, "/", web)
		wantPending(t, n, http.MethodDelete, tokenPathOf("billing/api", "t"), "") // no rule names it

		n.Drop()
		n.RestartAtSameAddress()
		wantPending(t, n, http.MethodDelete, tokenPathOf("shop/web", "t"), "", guardedName)

		// What the guard could learn now stays revoked in the next outage.
		g.cut.Store(0)
		g.awaitLease()
		ofRevoked.IsAborted(t)
		awaitNoWarning(c, tokenPathOf("shop/web", "t"))
		g.cut.Store(allNodes)
		g.awaitOutage()
		g.wantStatus(http.StatusOK, "/", kept)
		g.wantStatus(http.StatusServiceUnavailable, "/", web)
		ofKept.StaysOpen(t, guardtest.SeveralRechecks)
	})
}

func TestAGuardCarriesAllJWTsOfOneTrustToItsNextSession(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const audience = "https://jeton.example"
		c, _ := withService(t, 1, outlastsAnHour)
		n, issuer := c.Nodes[0], testissuer.Offline("https://kubernetes.example", "ES256")
		story.Must(t, n, http.MethodPut, story.ClusterSettings, `{"persistent":{"oauth.issuer":"`+audience+`"}}`)
		story.Must(t, n, http.MethodPut, "/_jeton/issuer/pods", fmt.Sprintf(`{"url":%q,"jwks":%s}`, issuer.URL, issuer.JWKS()))
		story.Must(t, n, http.MethodPut, "/_security/service/shop/web/credential/trust/pods", `{"issuer":"pods","claims":{"sub":"system:serviceaccount:shop:web"}}`)
		g := startGuard(t, c, guardedName, n)
		var pods []nodetest.Option
		for i := range 10 {
			pods = append(pods, nodetest.Bearer(issuer.Sign(issuer.Kubernetes(audience, "shop", "web").With("jti", fmt.Sprint(i)))))
			g.learn(http.MethodGet, "/", pods[i])
		}

		g.cut.Store(allNodes)
		g.awaitOutage()
		g.cut.Store(0)
		g.awaitLease()
		n.Drop()
		g.awaitOutage()
		for _, pod := range pods {
			g.wantStatus(http.StatusOK, "/", pod)
		}
	})
}

func TestInModeAvailableARevocationWarnsAboutANodeThatIsCutOff(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := story.WithGates(t, time.Second)
		story.Must(t, c.Leader(), http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.consistency":"available"}}`)
		value := fmt.Sprintf(`{"value":%q}`, accountToken(t, c, "shop/web", "t"))
		leader := c.CutOff(c.Follower())
		for range 2 { // the second time, it finds nothing
			wantPending(t, leader, http.MethodPost, revokeByValue, value, "*")
		}
		c.Heal()
	})
}

func TestAHealthyClusterDoesNotWarn(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 3, outlastsAnHour)
		g := startGuard(t, c, guardedName, c.Nodes...)
		g.learn(http.MethodGet, "/", web)

		wantPending(t, c.Follower(), http.MethodPut, guardedPath, strings.Replace(outlastsAnHour, "1h", "30m", 1))
		g.learn(http.MethodGet, "/", web)
		wantPending(t, c.Follower(), http.MethodDelete, tokenPathOf("shop/web", "t"), "")
		g.Close()
		c.Follower().Stop()
		wantPending(t, c.Leader(), http.MethodDelete, "/_security/service/shop/web", "")
	})
}

func TestANodeThatIsCutOffKeepsTheOutageTimeThatWasLowered(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := story.WithGates(t, time.Second)
		story.Must(t, c.Leader(), http.MethodPut, guardedPath, outlastsAnHour)
		web, cut := nodetest.Bearer(accountToken(t, c, "shop/web", "t")), c.Follower()
		startGuard(t, c, guardedName, cut).Close() // so the node has written its row
		leader := c.CutOff(cut)

		if until := wantPending(t, leader, http.MethodPut, guardedPath, admitsEveryAccount, guardedName); time.Until(until) < 50*time.Minute {
			t.Errorf("the warning ends at %s", until)
		}
		wantPending(t, leader, http.MethodDelete, tokenPathOf("shop/web", "t"), "", guardedName)
		if status := atGateway(cut, guardedName, web); status != http.StatusOK {
			t.Errorf("the node answers %d", status)
		}
		for who, index := range map[string]string{"a guard that has learned of the revocation": "1000000", "a guard that states no floor": ""} {
			if status := atGateway(cut, guardedName, web, nodetest.Header("X-Jeton-Guard", "none"), nodetest.Header("X-Jeton-Guard-Floor", index)); status != http.StatusServiceUnavailable {
				t.Errorf("the node answers %d to %s", status, who)
			}
		}
		if a, _ := cut.Try(http.MethodGet, "/_security/_authenticate", "", web); a.Status != http.StatusServiceUnavailable {
			t.Errorf("the node's own API answers %d", a.Status)
		}

		c.Heal()
		awaitNoWarning(c, tokenPathOf("shop/web", "t"))
	})
}

func TestTheOutageTimeEnds(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, strings.Replace(outlastsAnHour, "1h", "6s", 1))
		g := startGuard(t, c, guardedName, c.Nodes...)
		g.learn(http.MethodGet, "/", web)
		open := g.Stream(http.MethodGet, "", web)

		g.cut.Store(allNodes)
		awaitNoWarning(c, tokenPathOf("shop/web", "t"))
		g.wantStatus(http.StatusServiceUnavailable, "/", web)
		open.IsAborted(t)
		g.await("become unready", func(s client.GuardStatus) bool { return s.Err != nil && s.Outage == 0 })
	})
}

func TestARefusalOfTheGuardsOwnTokenIsNoOutage(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, outlastsAnHour)
		g := startGuard(t, c, guardedName, c.Nodes...)
		g.learn(http.MethodGet, "/", web)

		story.Must(t, c.Leader(), http.MethodPut, "/_security/service/"+guardedName, `{"roles":[],"enabled":false}`)
		g.await("become unready", func(s client.GuardStatus) bool { return s.Err != nil && s.Outage == 0 })
		awaitNoWarning(c, tokenPathOf("shop/web", "t"))
		g.wantStatus(http.StatusUnauthorized, "/", web)
	})
}

func TestAnAccessTokenThatWasValidWhenTheOutageBeganStaysValid(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.StartWith(t, 2, nodetest.Options{Settings: []string{story.TokenServiceOn, "xpack.security.authc.token.timeout=10s"}})
		story.Must(t, c.Leader(), http.MethodPut, guardedPath, outlastsAnHour)
		web, last := nodetest.Bearer(accountToken(t, c, "shop/web", "t")), c.Nodes[0]
		g := startGuard(t, c, guardedName, last)
		login := story.Form(t, last, "/oauth2/token", web, "grant_type", "client_credentials")
		expired := time.After(11 * time.Second)
		access := nodetest.Bearer(login.JSON(t)["access_token"].(string))
		g.learn(http.MethodGet, "/", access)

		c.Nodes[1].Drop()
		<-expired
		if status := atGateway(last, guardedName, access); status != http.StatusOK {
			t.Errorf("the last node answers %d", status)
		}
		last.Drop()
		g.wantStatus(http.StatusOK, "/", access)
	})
}

func TestAGuardBecomesReadyAtANodeWithoutAMajority(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.OnlyVirtual(t, "auth.timeout is longer than a guard waits")
	for name, choose := range map[string]func(*testing.T, *nodetest.Node){
		"outage": func(t *testing.T, n *nodetest.Node) { story.Must(t, n, http.MethodPut, guardedPath, outlastsAnHour) },
		"available": func(t *testing.T, n *nodetest.Node) {
			story.Must(t, n, http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.consistency":"available"}}`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				c, web := withService(t, 2, admitsEveryAccount)
				last := c.Nodes[0]
				choose(t, last)
				cluster := newClient(t, client.Config{URL: last.URL(), Token: client.Static(accountToken(t, c, guardedName, "late"))})
				before := startGuard(t, c, guardedName, last)
				before.learn(http.MethodGet, "/", web)
				story.Leased(t, c)
				brief := story.BearerOf(t, story.Must(t, last, http.MethodPost, tokenPathOf("shop/web", "brief"), `{"expiration":"8s"}`))
				ofBrief := before.Stream(http.MethodGet, "", nodetest.Bearer(brief))

				c.Nodes[1].Drop()
				before.await("no lease", func(s client.GuardStatus) bool { return !s.Lease })
				g := guardWith(t, c, cluster, guardedName)
				g.await("become ready", func(s client.GuardStatus) bool { return s.Err == nil })
				ofOther, ofOtherBefore := g.Stream(http.MethodGet, "", web), before.Stream(http.MethodGet, "", web)
				ofBrief.IsAborted(t)
				ofOther.StaysOpen(t, guardtest.SeveralRechecks)
				ofOtherBefore.StaysOpen(t, guardtest.SeveralRechecks)
			})
		})
	}
}

func TestAnObservedServiceAdmitsEverybodyInAnOutage(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, `{"outage":"1h","mode":"observe","allow":{"shop":{"accounts":["shop/*"]}}}`)
		g := startGuard(t, c, guardedName, c.Nodes...)
		g.learn(http.MethodGet, "/", web)

		c.Nodes[0].Drop()
		g.awaitOutage()
		g.wantStatus(http.StatusOK, "/")
		g.wantStatus(http.StatusOK, "/", nodetest.Bearer("an old key"))
	})
}

// git sends its credential only after a challenge.
func TestAGuardStillChallengesInAnOutage(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, `{"outage":"1h","challenge":"basic","allow":{"shop":{"accounts":["shop/*"]}}}`)
		g := startGuard(t, c, guardedName, c.Nodes...)
		g.learn(http.MethodGet, "/", web)

		c.Nodes[0].Drop()
		g.awaitOutage()
		response, err := testkit.Client(t).Get(g.URL)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		if challenge := response.Header.Get("WWW-Authenticate"); response.StatusCode != http.StatusUnauthorized || !strings.HasPrefix(challenge, "Basic ") {
			t.Errorf("a request without a credential gets status %d and the challenge %q", response.StatusCode, challenge)
		}
		g.wantStatus(http.StatusOK, "/", web)
		g.wantStatus(http.StatusServiceUnavailable, "/", nodetest.Bearer("a-key-that-nobody-has-seen"))
	})
}
