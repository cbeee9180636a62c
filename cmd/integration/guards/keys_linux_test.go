package guards_test

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"jeton/client"
	"jeton/internal/testing/guardtest"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/model/service"
	"jeton/node/nodetest"
)

// both has the two ways in which a guard decides: by itself, and by asking a node.
type both struct {
	t             *testing.T
	node          *nodetest.Node
	token         string // of shop/web
	local, asking *guarded
}

// startBoth starts a guard with a lease, and one whose own token is wrong, so that it never learns the terms.
func startBoth(t *testing.T, record string) *both {
	t.Helper()
	c := nodetest.Start(t, 1)
	story.Must(t, c.Leader(), http.MethodPut, guardedPath, record)
	stranger := newClient(t, client.Config{URL: c.Nodes[0].URL(), Token: client.Static("wrong")})
	return &both{t, c.Nodes[0], accountToken(t, c, "shop/web", "t"), startGuard(t, c, guardedName, c.Nodes...), guardWith(t, c, stranger, guardedName)}
}

func (b *both) change(record string) {
	b.t.Helper()
	story.Must(b.t, b.node, http.MethodPut, guardedPath, record)
}

// spelled adds a header with exactly this spelling.
func spelled(name string, values ...string) nodetest.Option {
	return func(r *http.Request) { r.Header[name] = values }
}

// outcome is a status, and texts that the service must see or must not see. Case makes no difference.
type outcome struct {
	status      int
	sees, lacks string
}

// want sends a request such as "GET /orders" through both guards.
func (b *both) want(want outcome, request string, options ...nodetest.Option) {
	b.t.Helper()
	method, target, _ := strings.Cut(request, " ")
	for name, g := range map[string]*guarded{"with a lease": b.local, "without a session": b.asking} {
		response := g.Send(method, target, options...)
		body, _ := io.ReadAll(response.Body)
		_ = response.Body.Close()
		has := func(text string) bool { return strings.Contains(strings.ToLower(string(body)), strings.ToLower(text)) }
		if response.StatusCode != want.status || !has(want.sees) || want.lacks != "" && has(want.lacks) {
			b.t.Errorf("%s with %v at the guard %s: %d %q, want %+v", request, response.Request.Header, name, response.StatusCode, body, want)
		}
	}
}

// wantAtNode describes a request in both ways of a gateway that forwards all headers.
func (b *both) wantAtNode(want int, request string, options ...nodetest.Option) {
	b.t.Helper()
	method, target, _ := strings.Cut(request, " ")
	stated := append([]nodetest.Option{nodetest.Header("Authorization", ""), spelled("X-Forwarded-Method", method), spelled("X-Forwarded-Uri", target)}, options...)
	auth := b.node.Do(http.MethodGet, "/_jeton/auth?service="+guardedName, "", stated...)
	check := b.node.Do(method, "/_jeton/check/"+guardedName+target, "", stated...)
	if auth.Status != want || check.Status != want {
		b.t.Errorf("%s: /_jeton/auth responds with %d and /_jeton/check with %d, want %d", request, auth.Status, check.Status, want)
	}
}

func (b *both) wantEverywhere(status int, request string, options ...nodetest.Option) {
	b.t.Helper()
	b.want(outcome{status: status}, request, options...)
	b.wantAtNode(status, request, options...)
}

func spellings(name string) []string {
	return []string{name, strings.ToUpper(strings.ReplaceAll(name, "-", "_")), strings.ToLower(strings.ReplaceAll(name, "-", "."))}
}

func TestAHeaderThatChangesThePathDoesNotReachTheServiceWhereAPathDecided(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		b := startBoth(t, `{"public":["/healthz"],"allow":{
		"a-orders":{"accounts":["shop/web"],"paths":["/orders"]},"b-read":{"accounts":["shop/web"],"methods":["GET"]}}}`)
		web := nodetest.Bearer(b.token)
		b.local.learn(http.MethodGet, "/orders", web)
		for _, header := range service.PathHeaders {
			for _, name := range spellings(header) {
				elsewhere := spelled(name, "/elsewhere")
				b.want(outcome{status: http.StatusOK, lacks: "elsewhere"}, "DELETE /healthz/admin", elsewhere)
				b.want(outcome{status: http.StatusOK, lacks: "elsewhere"}, "POST /orders", web, elsewhere)
				b.want(outcome{status: http.StatusOK, sees: "elsewhere"}, "GET /orders", web, elsewhere)
				if name != "X-Forwarded-Uri" && name != "x-forwarded-uri" { // a node cannot remove a header, so it refuses
					b.wantAtNode(http.StatusUnauthorized, "DELETE /healthz/admin", elsewhere)
					b.wantAtNode(http.StatusForbidden, "POST /orders", web, elsewhere)
					b.wantAtNode(http.StatusOK, "GET /orders", web, elsewhere)
				}
			}
		}
		b.want(outcome{status: http.StatusOK, lacks: "elsewhere"}, "GET /orders?_method=DELETE", web, spelled("SCRIPT_NAME", "/elsewhere"))
		b.want(outcome{status: http.StatusOK, sees: "tenant_id: 7"}, "POST /orders", web, spelled("tenant_id", "7"))
		b.wantAtNode(http.StatusOK, "GET /healthz?full", spelled("X-Original-Url", "https://orders.example/healthz?full"), spelled("tenant_id", "7"))
		b.wantAtNode(http.StatusUnauthorized, "GET /healthz/admin", spelled("SCRIPT_NAME", "/healthz/admin"))
	})
}

func TestAMethodOverridePassesOnlyIfTheRulesAdmitBothMethods(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		b := startBoth(t, `{"allow":{"post":{"accounts":["shop/web"],"methods":["POST"]},"put":{"accounts":["shop/web"],"methods":["PUT"]},
		"drafts":{"accounts":["shop/web"],"paths":["/drafts"]}}}`)
		web := nodetest.Bearer(b.token)
		b.local.learn(http.MethodPost, "/", web)
		for _, header := range service.MethodHeaders {
			for _, name := range spellings(header) {
				b.wantEverywhere(http.StatusForbidden, "POST /", web, spelled(name, "DELETE"))
				b.wantEverywhere(http.StatusForbidden, "POST /", web, spelled(name, "PUT", "delete"))
				b.wantEverywhere(http.StatusForbidden, "POST /", web, spelled(name, "PUT, DELETE"))
				b.wantEverywhere(http.StatusForbidden, "GET /", web, spelled(name, "POST"))
				b.wantEverywhere(http.StatusOK, "POST /", web, spelled(name, "put"))
				b.want(outcome{status: http.StatusOK, sees: name + ": DELETE"}, "POST /drafts", web, spelled(name, "DELETE"))
			}
		}
		for _, query := range []string{
			"_method=DELETE", "a=1&%5Fmethod=delete", "a=1;_method=DELETE", ".method=DELETE", "+_method=DELETE", "_method[]=DELETE",
			"_method%00%=DELETE", "_method=PUT&_method=DELETE", "_method=%zz",
		} {
			b.wantEverywhere(http.StatusForbidden, "POST /?"+query, web)
		}
		for _, query := range []string{"_method=PUT", "_method=", "method=DELETE", "payment_method=card", "next=_method=DELETE"} {
			b.wantEverywhere(http.StatusOK, "POST /?"+query, web)
		}
		explained := story.Must(t, b.node, http.MethodPost, guardedPath+"/_explain", `{"account":"shop/web","method":"POST","path":"/?_method=DELETE"}`)
		if !strings.Contains(explained.Body, `"refused"`) || !strings.Contains(explained.Body, "[post] admits only the methods") || !strings.Contains(explained.Body, "both methods") {
			t.Errorf("the explanation is %s", explained.Body)
		}

		put := b.local.Stream(http.MethodPost, "", web, spelled("X-Http-Method-Override", "PUT"))
		post := b.local.Stream(http.MethodPost, "", web)
		b.change(`{"allow":{"post":{"accounts":["shop/web"],"methods":["POST"]}}}`)
		put.IsAborted(t)
		post.StaysOpen(t, guardtest.SeveralRechecks)
	})
}

func TestAPreflightPassesWithoutAnIdentityOnlyIfTheServiceSaysSo(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		b := startBoth(t, `{"cors_preflight":true,"allow":{"web":{"accounts":["shop/web"]}}}`)
		origin, asks := spelled("Origin", "https://shop.example"), spelled("Access-Control-Request-Method", "PUT")
		b.local.learn(http.MethodOptions, "/orders", origin, asks)
		b.wantEverywhere(http.StatusOK, "OPTIONS /orders", origin, asks)
		b.want(outcome{status: http.StatusOK, lacks: b.token}, "OPTIONS /orders", origin, asks, nodetest.Bearer(b.token))
		b.want(outcome{status: http.StatusOK, lacks: "Remote-User"}, "OPTIONS /orders", origin, asks, nodetest.Bearer(b.token), spelled("Remote-User", "forged"))
		b.wantEverywhere(http.StatusUnauthorized, "OPTIONS /orders", origin)
		b.wantEverywhere(http.StatusUnauthorized, "OPTIONS /orders", asks)
		b.wantEverywhere(http.StatusUnauthorized, "GET /orders", origin, asks)
		b.wantEverywhere(http.StatusUnauthorized, "OPTIONS /orders", origin, asks, spelled("X-Http-Method-Override", "DELETE"))
		b.wantEverywhere(http.StatusUnauthorized, "OPTIONS /orders?_method=DELETE", origin, asks)
		explained := story.Must(t, b.node, http.MethodPost, guardedPath+"/_explain", `{"method":"OPTIONS","path":"/orders"}`)
		if !strings.Contains(explained.Body, "A CORS preflight") {
			t.Errorf("the explanation is %s", explained.Body)
		}

		open := b.local.Stream(http.MethodOptions, "", origin, asks)
		b.change(`{"description":"changed","cors_preflight":true}`)
		open.StaysOpen(t, guardtest.SeveralRechecks)
		b.change(`{}`)
		b.wantEverywhere(http.StatusUnauthorized, "OPTIONS /orders", origin, asks)
		open.IsAborted(t)
	})
}

func TestOnlyTheTokenHeaderHoldsTheCredential(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		const rules = `"public":["/healthz"],"allow":{"web":{"accounts":["shop/web"]}}}`
		b := startBoth(t, `{`+rules)
		web, user := nodetest.Bearer(b.token), nodetest.Bearer("the.users.jwt")
		b.local.learn(http.MethodGet, "/", web)
		for _, name := range []string{"X-API-Key", "x-orders-key", "Api-Token"} {
			b.change(`{"token_header":"` + name + `",` + rules)
			key := spelled(name, b.token)
			b.wantEverywhere(http.StatusUnauthorized, "GET /", web)
			b.local.learn(http.MethodGet, "/", key)
			b.wantEverywhere(http.StatusOK, "GET /", key, user)
			b.want(outcome{http.StatusOK, "Authorization: Bearer the.users.jwt", b.token}, "GET /", key, user)
			b.want(outcome{http.StatusOK, "Authorization: Bearer the.users.jwt", b.token}, "GET /healthz", key, user)
			b.want(outcome{http.StatusOK, "Remote-User: shop/web", "forged"}, "GET /", key, spelled(strings.ReplaceAll(name, "-", "_"), "forged"))
			// The cache must not remember the caller by the header of its user.
			b.wantEverywhere(http.StatusUnauthorized, "GET /", user)
			b.wantEverywhere(http.StatusUnauthorized, "GET /", user, spelled(name, "wrong"))
			b.wantEverywhere(http.StatusUnauthorized, "GET /", web, spelled(name, "wrong"))
		}
		b.wantEverywhere(http.StatusUnauthorized, "GET /", spelled("X-Api-Key", b.token))
		b.want(outcome{status: http.StatusOK, sees: "X-Api-Key: ordinary"}, "GET /", spelled("Api-Token", b.token), spelled("X-Api-Key", "ordinary"))

		b.change(`{` + rules)
		b.wantEverywhere(http.StatusUnauthorized, "GET /", spelled("Api-Token", b.token))
		b.want(outcome{status: http.StatusOK, lacks: b.token}, "GET /", web)
	})
}

func TestWithForwardKeysTheTokenHeaderPassesOldKeysButNoToken(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		b := startBoth(t, `{"mode":"observe","forward_keys":true,"token_header":"X-Orders-Key","public":["/healthz"],"allow":{"all":{"accounts":["*/*"]}}}`)
		const imported = "an-old-key-of-the-service"
		story.Must(t, b.node, http.MethodPost, "/_security/service/_import", fmt.Sprintf(`{"keys":[{"account":"shop/web","name":"old","sha256":"%x"}]}`, sha256.Sum256([]byte(imported))))
		user := nodetest.Bearer("the.users.jwt")
		b.local.learn(http.MethodGet, "/", user, spelled("X-Orders-Key", imported))
		b.local.learn(http.MethodGet, "/", user, spelled("X-Orders-Key", b.token))
		for _, request := range []string{"GET /", "GET /healthz"} {
			for _, key := range []string{imported, "a-key-that-jeton-does-not-know"} {
				b.want(outcome{status: http.StatusOK, sees: "X-Orders-Key: " + key}, request, user, spelled("X-Orders-Key", key))
			}
			b.want(outcome{http.StatusOK, "the.users.jwt", b.token}, request, user, spelled("X-Orders-Key", b.token))
		}
	})
}

func TestAGatewayThatWouldNotWithholdTheTokenHeaderIsRefused(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c := nodetest.Start(t, 1)
		n, token := c.Nodes[0], accountToken(t, c, "shop/web", "t")
		for _, row := range []struct {
			record, stated string
			want           int
		}{
			{"X-API-Key", "", http.StatusOK},
			{"X-Orders-Key", "", http.StatusForbidden},
			{"X-Orders-Key", "&token_header=x-orders-key", http.StatusOK},
			{"X-Orders-Key", "&token_header=X-Api-Key", http.StatusForbidden},
			{"", "&token_header=X-Api-Key", http.StatusForbidden},
		} {
			story.Must(t, n, http.MethodPut, guardedPath, `{"mode":"observe","token_header":"`+row.record+`","public":["/healthz"]}`)
			for _, path := range []string{"/", "/healthz"} {
				a := n.Do(http.MethodGet, "/_jeton/auth/", "", spelled("X-Jeton-Require", "service="+guardedName+row.stated), spelled("X-Forwarded-Uri", path),
					nodetest.Bearer("the.users.jwt"), spelled("X-Api-Key", token), spelled("X-Orders-Key", token))
				replaces := a.Header.Get("Authorization") == "Bearer the.users.jwt" && len(a.Header.Values(row.record)) == 1 && a.Header.Get(row.record) == ""
				if a.Status != row.want || a.Status == http.StatusOK && !replaces {
					t.Errorf("%+v, %s: %d %v", row, path, a.Status, a.Header)
				}
			}
		}
	})
}

func TestAServiceChoosesItsChallenge(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		b := startBoth(t, `{"challenge":"basic","url":"https://orders.example","allow":{"web":{"accounts":["shop/web"]}}}`)
		asPassword := func(user, password string) nodetest.Option {
			return func(r *http.Request) { r.SetBasicAuth(user, password) }
		}
		b.local.learn(http.MethodGet, "/", asPassword("git", b.token))
		b.want(outcome{http.StatusOK, "Remote-User: shop/web", "Basic"}, "GET /", asPassword("git", b.token))
		// Only a 401 makes git forget a stored password.
		for _, credential := range []nodetest.Option{nodetest.Header("Authorization", ""), asPassword("git", "wrong"), nodetest.Bearer("wrong")} {
			response := b.local.Send(http.MethodGet, "/", credential)
			_ = response.Body.Close()
			for _, h := range []http.Header{response.Header, b.node.Do(http.MethodGet, "/_jeton/check/"+guardedName+"/", "", credential).Header} {
				if offered := h.Values("WWW-Authenticate"); len(offered) != 1 || !strings.HasPrefix(offered[0], "Basic ") {
					t.Errorf("a refusal offers %q", offered)
				}
			}
		}
	})
}

func TestAPlanWarnsThatTheCredentialMoves(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		c, _ := withService(t, 1, admitsEveryAccount)
		plan := story.Must(t, c.Nodes[0], http.MethodPost, "/_jeton/config/_check",
			`{"changes":[{"kind":"service","name":"shop/orders","body":{"token_header":"X-Orders-Key","challenge":"basic"}}]}`)
		for _, warning := range []string{"will be read only from X-Orders-Key", "[challenge] cannot help"} {
			if !strings.Contains(plan.Body, warning) {
				t.Errorf("the plan lacks %q: %s", warning, plan.Body)
			}
		}
	})
}
