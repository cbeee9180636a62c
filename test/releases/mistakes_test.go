package releases

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/internal/testing/testissuer"
)

const (
	mistakenURL = "https://orders.example"
	foreignURL  = "https://reports.example" // of a program that is no service of Jeton
	pipeline    = "accounts: {shop/leaked: {roles: []}}"
)

// mistakenEstate has every mistake that the latest release accepts and this one refuses.
type mistakenEstate struct {
	guard             *guard
	web, leaked       string // Authorization headers
	github, terraform *testissuer.Issuer
}

func TestAnEstateWithEveryMistakeIsUpgradedWithoutAFailedCallAndCanBeCorrected(t *testing.T) {
	old, next := release(t, latestRelease), current(t)
	nodes := newNodes(t)
	for _, n := range nodes { // "Before you upgrade" has this for a mesh
		n.env = []string{"JETON_ALLOW_PLAIN_HTTP=true"}
	}
	first := formCluster(old, nodes)[0]
	first.others = nodes[1:]
	e := newMistakenEstate(first, old)
	first.command(old, "settings", "set", "oauth.audiences="+foreignURL) // "Before you upgrade" again
	e.wantServedBy(nodes...)

	ctx, cancel := context.WithCancel(t.Context())
	var calling sync.WaitGroup
	defer calling.Wait()
	defer cancel()
	bound := e.accessToken(first, mistakenURL)
	calling.Go(func() { e.callGuard(ctx, e.web, bound) })
	upgradeNodeByNode(t, old, next, nodes, func(*node) { e.wantServedBy(nodes...) })
	first.waitUpgraded()
	e.wantServedBy(nodes...)
	cancel()
	calling.Wait()

	remaining := []string{"shop/open has only public paths", "shop/orders has a misleading rule", "shop/ci/github, shop/ci/terraform", "shop/deployer"}
	status := first.command(next, "status")
	for _, finding := range remaining {
		if !strings.Contains(status, finding) {
			t.Errorf("the status lacks %q:\n%s", finding, status)
		}
	}
	e.correct(first, next)
	status = first.command(next, "status")
	for _, finding := range remaining {
		if strings.Contains(status, finding) {
			t.Errorf("after the corrections, the status has %q:\n%s", finding, status)
		}
	}
}

func newMistakenEstate(n *node, old string) *mistakenEstate {
	g, token := startGuardAt(n.t, n, old)
	e := &mistakenEstate{
		guard: g, web: "Bearer " + token,
		github: testissuer.Offline("https://token.actions.githubusercontent.com", "ES256"), terraform: testissuer.Offline("https://app.terraform.io", "ES256"),
	}
	n.do(http.MethodPut, orders, `{"url":"`+mistakenURL+`","public":["/api"],"allow":{"web":{"accounts":["shop/web"]},`+
		`"admin":{"accounts":["shop/ci"],"paths":["/api/admin"]},"deny-guests":{"accounts":["guests/a","guests/b"]}}}`)
	n.do(http.MethodPut, "/_jeton/issuer/github", fmt.Sprintf(`{"url":%q,"jwks":%s}`, e.github.URL, e.github.JWKS()))
	n.do(http.MethodPut, "/_jeton/issuer/terraform", fmt.Sprintf(`{"url":%q,"jwks":%s}`, e.terraform.URL, e.terraform.JWKS()))
	n.commands(old, []step{
		{"settings set oauth.issuer=" + clusterURL, ""},
		{"service create shop/open --public /", "not protected"},
		{"account create shop/ci", ""},
		{"trust create shop/ci/github --issuer github --claim repository_id=42 --claim ref=refs/heads/main", "add [event_name]"},
		{"trust create shop/ci/terraform --issuer terraform --claim sub=organization:acme*", "admits strangers"},
		{"role-mapping create admins --group a --group b --claim amr=mfa --role superuser", ""},
		{"role create shop-admin --manage shop/* --may-grant shop-*", ""},
		{"account create shop/leaked", ""},
	})
	n.do(http.MethodPut, "/_security/user/kim", `{"password":"kims-password","roles":["shop-admin"]}`)
	n.as(basic("kim", "kims-password"), http.MethodPut, "/_security/service/shop/deployer", `{"roles":["shop-admin"]}`)
	n.as(basic("kim", "kims-password"), http.MethodPost, tokenPath("shop/deployer", "t"), "")
	e.leaked = n.createToken("shop/leaked", "t", "")
	n.command(old, "account", "disable", "shop/leaked")
	return e
}

func (e *mistakenEstate) accessToken(n *node, resource string) string {
	return "Bearer " + n.as(e.web, http.MethodPost, "/oauth2/token", "grant_type=client_credentials&resource="+url.QueryEscape(resource)).AccessToken
}

// jobs returns the JWTs of a job at GitHub, and of a run at Terraform Cloud.
func (e *mistakenEstate) jobs(event, organization string) []string {
	return []string{
		"Bearer " + e.github.Sign(e.github.GitHub(clusterURL).With("event_name", event)),
		"Bearer " + e.terraform.Sign(testissuer.Claims{
			"iss": e.terraform.URL, "aud": clusterURL, "sub": "organization:" + organization + ":project:shop", "exp": time.Now().Add(5 * time.Minute).Unix(),
		}),
	}
}

func (e *mistakenEstate) wantServedBy(nodes ...*node) {
	for _, n := range nodes {
		for path, authorization := range map[string]string{"shop/open/anything": "", "shop/orders/api/admin": "", "shop/orders/7": e.accessToken(n, mistakenURL)} {
			if status, text := n.try(authorization, http.MethodGet, "/_jeton/check/"+path, ""); status != http.StatusOK {
				n.t.Errorf("%s at %s: %d %s", path, n.name, status, text)
			}
		}
		e.accessToken(n, foreignURL)
		for _, jwt := range e.jobs("push", "acme") {
			n.wantStatus(http.StatusOK, "a job of the estate", jwt)
		}
	}
}

// callGuard fails the test at the first call that does not reach the service. It never retries.
func (e *mistakenEstate) callGuard(ctx context.Context, authorizations ...string) {
	for pace := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-pace {
		for _, authorization := range authorizations {
			if status, text := send(nil, authorization, http.MethodGet, e.guard.URL+"/orders", ""); status != http.StatusOK {
				e.guard.T.Errorf("a call at the guard: %d %s", status, text)
				return
			}
		}
	}
}

// correct takes access away, in steps that leave other mistakes in the same record.
func (e *mistakenEstate) correct(n *node, next string) {
	n.write("pipeline.yml", pipeline)
	n.command(next, "apply", "-f", "pipeline.yml", "--yes")
	n.wantStatus(http.StatusUnauthorized, "the leaked token after apply", e.leaked)

	n.as(basic("kim", "kims-password"), http.MethodPut, "/_security/service/shop/deployer", `{"roles":[]}`)
	n.command(next, "service", "update", "shop/orders", "--rule", "deny-guests: accounts=guests/a")
	n.commands(next, []step{
		{"service update shop/orders --remove-rule deny-guests", "does not protect [/api/admin]"},
		{"service update shop/orders --public /api/docs", ""},
		{"service update shop/open --public /healthz", ""},
		{"trust update shop/ci/github --claim repository_id=42 --claim ref=refs/heads/main --claim environment=*", "event_name=push"},
		{"trust update shop/ci/terraform --claim sub=organization:acme:*", ""},
		{"role-mapping update admins --group a --claim amr=mfa", ""},
		{"trust delete shop/ci/github", ""},
		{"trust create shop/ci/github --issuer github --claim repository_id=42 --claim ref=refs/heads/main --claim event_name=push", ""},
		{"token revoke shop/web/t", ""},
	})
	for _, jwt := range e.jobs("issue_comment", "acme-evil") {
		n.wantStatus(http.StatusUnauthorized, "a job that others control", jwt)
	}
	for _, jwt := range e.jobs("push", "acme") {
		n.wantStatus(http.StatusOK, "a job of the estate", jwt)
	}
	e.guard.want(http.StatusUnauthorized, "GET /api/admin")
}
