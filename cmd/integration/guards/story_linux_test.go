package guards_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"jeton/client"
	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/service"
	"jeton/node"
	"jeton/node/nodetest"
)

const guardedPath = "/_jeton/service/" + guardedName

// withService returns a cluster with the guarded service, and a token of the caller shop/web.
func withService(t *testing.T, nodes int, record string) (*nodetest.Cluster, nodetest.Option) {
	t.Helper()
	c := nodetest.Start(t, nodes)
	story.Must(t, c.Leader(), http.MethodPut, guardedPath, record)
	return c, nodetest.Bearer(accountToken(t, c, "shop/web", "t"))
}

func revokeWeb(t *testing.T, n *nodetest.Node) {
	t.Helper()
	story.Must(t, n, http.MethodDelete, tokenPathOf("shop/web", "t"), "")
}

func (g *guarded) wantStatus(want int, path string, options ...nodetest.Option) {
	g.t.Helper()
	if status := g.Call(http.MethodGet, path, options...); status != want {
		g.t.Errorf("GET %s: status %d, want %d; the guard has %+v", path, status, want, g.Status())
	}
}

func TestAGuardDecidesByItselfUntilARevocation(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 3)
		story.Must(t, c.Leader(), http.MethodPut, guardedPath, admitsEveryAccount)
		for i, lender := range []*nodetest.Node{c.Leader(), c.Follower()} {
			name := fmt.Sprint("token", i)
			revoked, kept := nodetest.Bearer(accountToken(t, c, "shop/web", name)), nodetest.Bearer(accountToken(t, c, "shop/web", name+"-kept"))
			g := startGuard(t, c, guardedName, lender)
			g.learn(http.MethodGet, "/", revoked)
			g.learn(http.MethodGet, "/", kept)
			ofRevoked, ofKept := g.Stream(http.MethodGet, "", revoked), g.Stream(http.MethodGet, "", kept)

			story.Must(t, c.Follower(), http.MethodDelete, tokenPathOf("shop/web", name), "")
			if status := g.Call(http.MethodGet, "/", revoked); status != http.StatusUnauthorized {
				t.Errorf("the revoked token gets status %d", status)
			}
			ofRevoked.IsAborted(t)
			ofKept.StaysOpen(t, guardtest.SeveralRechecks)
			if status := g.Status(); status.Revoked != 1 || status.Dropped != 0 || status.Refused != 1 {
				t.Errorf("the guard has %+v", status)
			}
		}
	})
}

func TestAGuardThatIsCutOffAdmitsNobodyAfterARevocationAndClosesItsStreams(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, admitsEveryAccount)
		other := nodetest.Bearer(accountToken(t, c, "shop/other", "t"))
		g := startGuard(t, c, guardedName, c.Nodes...)
		g.learn(http.MethodGet, "/", web)
		ofOther := g.Stream(http.MethodGet, "", other)

		g.cut.Store(1)
		revokeWeb(t, c.Nodes[0])
		g.wantStatus(http.StatusServiceUnavailable, "/", web)
		ofOther.IsAborted(t)
		if status := g.Status(); status.Dropped != 1 || status.Revoked != 0 || status.Err == nil {
			t.Errorf("the guard has %+v", status)
		}

		g.cut.Store(0)
		g.await("a session", func(s client.GuardStatus) bool { return s.Err == nil })
		g.wantStatus(http.StatusOK, "/", other)
		g.wantStatus(http.StatusUnauthorized, "/", web)
	})
}

func TestLosingTheLendingNodeClosesNoStream(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	for how, lose := range map[string]func(*guarded, *nodetest.Node){
		"it stops":      func(_ *guarded, n *nodetest.Node) { n.Stop() },
		"it crashes":    func(_ *guarded, n *nodetest.Node) { n.Drop() },
		"it is cut off": func(g *guarded, _ *nodetest.Node) { g.cut.Store(1) },
		"it is removed": func(g *guarded, n *nodetest.Node) {
			story.Must(g.t, g.c.Leader(), http.MethodDelete, "/_jeton/nodes/"+n.Name, "")
			n.Drop()
		},
	} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				c, web := withService(t, 3, admitsEveryAccount)
				lender, leader := c.Follower(), c.Leader()
				g := startGuard(t, c, guardedName, lender, leader)
				g.learn(http.MethodGet, "/", web)
				open := g.Stream(http.MethodGet, "", web)

				lose(g, lender)
				open.StaysOpen(t, 5*time.Second+guardtest.SeveralRechecks) // auth.lease
				g.await("a lease from the other node", func(s client.GuardStatus) bool { return s.Lease && s.Node == leader.URL() })
				g.learn(http.MethodGet, "/", web)
				revokeWeb(t, leader)
				g.wantStatus(http.StatusUnauthorized, "/", web)
				open.IsAborted(t)
			})
		})
	}
}

func TestANodeRemembersAcrossACrashThatItHasLent(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, admitsEveryAccount)
		n := c.Nodes[0]
		hasMark := func() bool {
			_, err := os.Stat(filepath.Join(n.Dir, "data", "lent"))
			return err == nil
		}
		if hasMark() {
			t.Error("a node without guards would delay revocations after a crash")
		}
		g := startGuard(t, c, guardedName, n)
		g.learn(http.MethodGet, "/", web)
		n.Stop()
		if hasMark() {
			t.Error("the node would delay revocations after an orderly stop")
		}

		n.RestartAtSameAddress()
		g.learn(http.MethodGet, "/", web)
		g.cut.Store(1) // so that the guard does not notice the crash
		n.Drop()
		n.RestartAtSameAddress()
		revokeWeb(t, n)
		if status := g.Status(); status.Lease {
			t.Errorf("the revocation was acknowledged while the guard has %+v", status)
		}
	})
}

func TestTheExpiryOfAnAccessTokenClosesNoStreamButEachRevocationStillDoes(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	for _, mode := range []string{"lease", "quorum"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			testkit.Virtual(t, func(t *testing.T) {
				c := nodetest.StartWith(t, 1, nodetest.Options{
					Settings: []string{"xpack.security.authc.token.enabled=true", "xpack.security.authc.token.timeout=4s"},
					Tune:     func(_ string, o *node.Options) { o.UpkeepInterval = 100 * time.Millisecond },
				})
				n := c.Nodes[0]
				story.Must(t, n, http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.consistency":"`+mode+`"}}`)
				story.Must(t, n, http.MethodPut, guardedPath, admitsEveryAccount)
				g := startGuard(t, c, guardedName, n)
				secrets := map[string]string{}
				for i := range 7 {
					account := fmt.Sprint("shop/caller", i)
					secrets[account] = accountToken(t, c, account, "t")
				}
				backup := story.Must(t, n, http.MethodGet, story.BackupPath, "").Body
				login := func(account string) string {
					return fmt.Sprint(story.Must(t, n, http.MethodPost, "/oauth2/token", "grant_type=client_credentials", asForm, nodetest.Bearer(secrets[account])).JSON(t)["access_token"])
				}
				revocations := []func(account, access string){
					func(_, access string) { story.Must(t, n, http.MethodDelete, story.OAuth, `{"token":"`+access+`"}`) },
					func(_, access string) {
						story.Must(t, n, http.MethodPost, "/oauth2/revoke", "token="+url.QueryEscape(access), asForm)
					},
					func(_, access string) {
						story.Must(t, n, http.MethodPost, "/_jeton/token/_revoke", `{"value":"`+access+`"}`)
					},
					func(account, _ string) {
						story.Must(t, n, http.MethodDelete, story.OAuth, `{"username":"`+account+`"}`)
					},
					func(account, _ string) { story.Must(t, n, http.MethodDelete, tokenPathOf(account, "t"), "") },
					func(_, _ string) {
						story.Must(t, n, http.MethodPost, story.BackupPath+"/_restore", backup, story.Confirmed)
					},
				}
				var values []string
				var streams []guardtest.Stream
				for i := range revocations {
					values = append(values, login(fmt.Sprint("shop/caller", i)))
					streams = append(streams, g.Stream(http.MethodGet, "", nodetest.Bearer(values[i])))
				}
				unused := login("shop/caller6")
				c.Eventually("the purge of a token without a stream", func() error {
					if a := n.Do(http.MethodPost, "/_jeton/token/_inspect", `{"value":"`+unused+`"}`); !strings.Contains(a.Body, `"found":false`) {
						return errors.New(a.Body)
					}
					return nil
				})
				g.wantStatus(http.StatusUnauthorized, "/", nodetest.Bearer(values[0]))
				for i, revoke := range revocations {
					streams[i].StaysOpen(t, guardtest.SeveralRechecks/2)
					revoke(fmt.Sprint("shop/caller", i), values[i])
					streams[i].IsAborted(t)
				}
			})
		})
	}
}

func TestAGuardWhoseOwnTokenIsRevokedStillConfirms(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 1, admitsEveryAccount)
		itself := nodetest.Bearer(accountToken(t, c, guardedName, "t"))
		g := startGuard(t, c, guardedName, c.Nodes...)
		g.learn(http.MethodGet, "/", itself)
		story.Must(t, c.Nodes[0], http.MethodPut, "/_security/service/"+guardedName, `{"roles":[],"enabled":false}`)
		g.wantStatus(http.StatusUnauthorized, "/", itself)

		story.Must(t, c.Nodes[0], http.MethodPut, "/_security/service/"+guardedName, `{"roles":[],"enabled":true}`)
		g.await("a session", func(s client.GuardStatus) bool { return s.Err == nil })
		if guards := story.Must(t, c.Nodes[0], http.MethodGet, "/_jeton/guards", "").Body; strings.Contains(guards, "suspended_until") {
			t.Errorf("the node has waited out the guard's lease: %s", guards)
		}
	})
}

func TestAnObservedServiceKeepsItsStreamsUntilItIsEnforced(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, `{"mode":"observe","allow":{"web":{"accounts":["shop/web"]}}}`)
		g := startGuard(t, c, guardedName, c.Nodes...)
		known, anonymous := g.Stream(http.MethodGet, "", web), g.Stream(http.MethodGet, "")
		story.Must(t, c.Nodes[0], http.MethodPut, guardedPath, `{"mode":"observe"}`)
		known.StaysOpen(t, guardtest.SeveralRechecks)
		anonymous.StaysOpen(t, guardtest.SeveralRechecks)
		story.Must(t, c.Nodes[0], http.MethodPut, guardedPath, `{}`)
		known.IsAborted(t)
		anonymous.IsAborted(t)
	})
}

func TestAGuardFollowsACallersRoles(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, admitsEveryAccount)
		n := c.Nodes[0]
		g := startGuard(t, c, guardedName, n)
		hasGroups := func(want string) {
			t.Helper()
			if seen := g.seen("/", web); !strings.Contains(seen, "Remote-Groups: "+want+"\r\n") {
				t.Errorf("the service does not see the roles %s, but %q", want, seen)
			}
		}
		g.learn(http.MethodGet, "/", web)
		before := g.Stream(http.MethodGet, "", web)

		story.Must(t, n, http.MethodPut, "/_security/service/shop/web", `{"roles":["reader","superuser"]}`)
		g.learn(http.MethodGet, "/", web)
		story.Must(t, n, http.MethodPut, "/_security/role/reader", `{}`)
		hasGroups("reader,superuser")
		after := g.Stream(http.MethodGet, "", web)

		story.Must(t, n, http.MethodDelete, "/_security/role/reader", "")
		hasGroups("superuser")
		after.IsAborted(t)
		before.StaysOpen(t, guardtest.SeveralRechecks)
	})
}

// seen returns what the service sees of a request.
func (g *guarded) seen(path string, options ...nodetest.Option) string {
	g.t.Helper()
	response := g.Send(http.MethodGet, path, options...)
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

func TestAServiceBehindAGuardSeesItsCallerButNoCredentialAndNoForgery(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, `{"public":["/healthz"],"allow":{"web":{"accounts":["shop/web"]}}}`)
		g := startGuard(t, c, guardedName, c.Nodes...)
		forged := []nodetest.Option{web}
		for _, name := range []string{"Remote-User", "Remote_User", "Remote-Groups", "X-Jeton-Trust", "X-Api-Key"} {
			forged = append(forged, nodetest.Header(name, "forged"))
		}
		for _, cached := range []bool{false, true} {
			if cached {
				g.learn(http.MethodGet, "/", web)
			}
			seen := g.seen("/orders", forged...)
			if !strings.HasPrefix(seen, "shop/web\n") || !strings.Contains(seen, "Remote-User: shop/web") || !strings.Contains(seen, "X-Jeton-Token: t") ||
				strings.Contains(seen, "forged") || strings.Contains(seen, "Bearer") {
				t.Errorf("cached %t: the service sees %q", cached, seen)
			}
			if seen := g.seen("/healthz", forged...); strings.Contains(seen, "shop/web") || strings.Contains(seen, "forged") || strings.Contains(seen, "Bearer") {
				t.Errorf("cached %t: on a public path, the service sees %q", cached, seen)
			}
		}
	})
}

func TestAnObservedServiceBehindAGuardGetsItsOldKeysButNoToken(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, `{"mode":"observe","forward_keys":true,"public":["/healthz"],"allow":{"all":{"accounts":["*/*"]}}}`)
		const imported = "an-old-key-of-the-service"
		story.Must(t, c.Nodes[0], http.MethodPost, "/_security/service/_import", fmt.Sprintf(`{"keys":[{"account":"shop/web","name":"old","sha256":"%x"}]}`, sha256.Sum256([]byte(imported))))
		g := startGuard(t, c, guardedName, c.Nodes...)
		g.learn(http.MethodGet, "/", web)
		g.learn(http.MethodGet, "/", nodetest.Header("X-Api-Key", imported))
		for _, path := range []string{"/", "/healthz"} {
			for _, key := range []string{imported, "a-key-that-jeton-does-not-know"} {
				if seen := g.seen(path, nodetest.Header("X-Api-Key", key)); !strings.Contains(seen, "X-Api-Key: "+key) {
					t.Errorf("%s: the service sees %q", path, seen)
				}
				if seen := g.seen(path, web, nodetest.Header("X-Api-Key", key)); !strings.Contains(seen, "X-Api-Key: "+key) || strings.Contains(seen, "Bearer") {
					t.Errorf("%s, beside a token: the service sees %q", path, seen)
				}
			}
		}
	})
}

func TestCallsThatAGuardDecidesCountAmongTheCallersAndAsUses(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, `{"allow":{"a-read":{"accounts":["shop/*"],"methods":["GET"]},"b-other":{"accounts":["ads/*"]},"c-write":{"accounts":["shop/web"],"paths":["/orders"]}}}`)
		g := startGuard(t, c, guardedName, c.Nodes...)
		g.await("a lease", func(s client.GuardStatus) bool { return s.Lease })
		for range 5 {
			g.Call(http.MethodHead, "/orders", web)
			g.Call(http.MethodPost, "/orders/7", web)
			g.Call(http.MethodPost, "/stock", web)
		}
		g.Close()
		var report service.Callers
		story.Decode(t, story.Must(t, c.Nodes[0], http.MethodGet, guardedPath+"/_callers", "").Body, &report)
		counts := map[string]int64{}
		for _, caller := range report.Callers {
			counts[caller.Account+" "+caller.Rule] += caller.Count
		}
		if got, want := fmt.Sprint(counts), "map[shop/web :5 shop/web a-read:5 shop/web c-write:5]"; got != want || g.Status().Local == 0 {
			t.Errorf("the calls are %s, want %s; the guard has %+v", got, want, g.Status())
		}
		g.wantStatus(http.StatusServiceUnavailable, "/orders", web)
	})
}

func TestInModeQuorumAGuardAsksAboutEveryRequest(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 1, admitsEveryAccount)
		g := startGuard(t, c, guardedName, c.Nodes...)
		g.learn(http.MethodGet, "/", web)
		story.Must(t, c.Nodes[0], http.MethodPut, story.ClusterSettings, `{"persistent":{"auth.consistency":"quorum"}}`)
		g.await("no lease", func(s client.GuardStatus) bool { return !s.Lease })
		open, before := g.Stream(http.MethodGet, "", web), g.Status()
		g.wantStatus(http.StatusOK, "/", web)
		if after := g.Status(); after.Local != before.Local || after.Err != nil {
			t.Errorf("the guard had %+v, and has %+v", before, after)
		}
		open.StaysOpen(t, guardtest.SeveralRechecks)
		revokeWeb(t, c.Nodes[0])
		open.IsAborted(t)
	})
}

func TestAGuardLearnsItsCallersThroughALoadBalancer(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, web := withService(t, 3, admitsEveryAccount)
		var turn atomic.Int32
		transport := &http.Transport{DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return testkit.Machine(t).DialContext(ctx, network, strings.TrimPrefix(c.Nodes[turn.Add(1)%3].URL(), "http://"))
		}}
		defer transport.CloseIdleConnections()
		g := startGuardWith(t, c, guardedName, client.Config{URL: c.Nodes[0].URL(), Transport: transport})
		g.learn(http.MethodGet, "/", web)
		revokeWeb(t, c.Leader())
		g.wantStatus(http.StatusUnauthorized, "/", web)
	})
}

// A guard matches plain paths itself, and must come to the same result as a node.
func TestAGuardReadsPathsAsANodeDoes(t *testing.T) {
	t.Parallel()
	c, web := withService(t, 1, `{}`)
	g := startGuard(t, c, guardedName, c.Nodes...)
	// passes is false for a target that Go's server refuses.
	passes := func(target string, options ...nodetest.Option) bool {
		u, err := url.ParseRequestURI(target)
		if err != nil || u.IsAbs() { // the server takes the path of a full URL
			return false
		}
		r, w := httptest.NewRequest(http.MethodGet, "/", nil), httptest.NewRecorder()
		r.URL = u
		for _, option := range options {
			option(r)
		}
		g.ServeHTTP(w, r)
		return w.Code == http.StatusOK
	}
	for pattern, cases := range testkit.Targets {
		for record, credential := range map[string][]nodetest.Option{
			`{"public":["%s"]}`: nil,
			`{"allow":{"web":{"accounts":["shop/web"],"paths":["%s"]}}}`: {web},
		} {
			if credential == nil && strings.Trim(pattern, "/*") == "" { // nodes refuse to make every path public
				continue
			}
			story.Must(t, c.Nodes[0], http.MethodPut, guardedPath, fmt.Sprintf(record, pattern))
			g.await("a lease", func(s client.GuardStatus) bool { return s.Lease })
			for want, targets := range map[bool][]string{true: cases.Covered, false: cases.Others} {
				for _, target := range targets {
					if first, cached := passes(target, credential...), passes(target, credential...); first != want || cached != want {
						t.Errorf("%q passes %s: %t", target, fmt.Sprintf(record, pattern), !want)
					}
				}
			}
		}
	}
	if status := g.Status(); status.Local < 20 {
		t.Errorf("the guard has hardly decided anything: %+v", status)
	}

	public := []string{"/a/*/b", "/b"}
	story.Must(t, c.Nodes[0], http.MethodPut, guardedPath, `{"public":["`+strings.Join(public, `","`)+`"]}`)
	g.await("a lease", func(s client.GuardStatus) bool { return s.Lease })
	policy := service.Compile(service.Service{Public: public})
	pieces := strings.Fields("/ / / /a /b /b a . .. %2e %2F %20 %25 %61 %3F %23 ; \\ { é %C0 %00 * +")
	rapid.Check(t, func(t *rapid.T) {
		target := rapid.SampledFrom([]string{"/a/", "/b"}).Draw(t, "start") + strings.Join(rapid.SliceOfN(rapid.SampledFrom(pieces), 0, 5).Draw(t, "rest"), "")
		if want := policy.IsPublic(service.Request{Target: target}); passes(target) != want {
			t.Fatalf("%q passes: %t", target, !want)
		}
	})
}
