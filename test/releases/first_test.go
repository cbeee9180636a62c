package releases

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"jeton/internal/testing/testkit"
)

func TestAClusterOfTheFirstReleaseServesItsTokensAfterAnUpgrade(t *testing.T) {
	old, next := release(t, firstRelease), current(t)
	nodes := newCluster(t, old)
	n := nodes[0]
	n.do(http.MethodPut, "/_security/role/reader", `{"cluster":["monitor","manage_token"]}`)
	n.do(http.MethodPut, "/_security/service/apps/ci", `{"roles":["reader"]}`)
	n.do(http.MethodPut, "/_security/service/apps/other", `{"roles":[]}`)
	kept, revoked, other := n.createToken("apps/ci", "kept", ""), n.createToken("apps/ci", "revoked", ""), n.createToken("apps/other", "t", "")
	n.do(http.MethodDelete, tokenPath("apps/ci", "revoked"), "")
	rotated := "Bearer " + n.do(http.MethodPost, tokenPath("apps/ci", "kept")+"/_rotate", "").Token.Value
	wantOAuthTokens := issueOAuthTokens(old, nodes)

	// One node alone refuses the upgrade, and can go back.
	nodes[2].stop()
	nodes[2].wantStartRefused(next, stopAllNodes)
	nodes[2].start(old)
	n.waitGreen(old)

	n.stop()
	nodes[1].stop()
	nodes[2].process.Kill()

	n.launch(next)
	nodes[1].start(next)
	nodes[1].waitAtFloor()
	for _, n := range nodes[:2] {
		n.until("knows a member's key", func() bool {
			members, err := os.ReadFile(n.path("data", "raft", "members.json"))
			return err == nil && regexp.MustCompile(`"keys":\{[^}]*":"[^"]`).Match(members)
		})
	}

	// A node that was left out stops at the first entry that it cannot read, and loses nothing.
	nodes[2].launch(old)
	nodes[2].until("has stopped", nodes[2].hasEnded)
	if !nodes[2].process.Logged("unreadable by this release") {
		t.Fatal("a node of the first release in an upgraded cluster did not say why it stopped")
	}
	nodes[2].start(next)
	n.waitGreen(next)
	n.waitUpgraded()
	wantOAuthTokens()

	t.Run("nginx", func(t *testing.T) {
		gateway := startNginx(t, nodes)
		want := func(status int, what, token string) {
			t.Helper()
			if got, text := send(nil, token, http.MethodGet, gateway, ""); got != status || status == http.StatusOK && text != "apps/ci" {
				t.Errorf("%s: %d %s, want %d", what, got, text, status)
			}
		}
		want(http.StatusOK, "a rotated token", rotated)
		want(http.StatusOK, "its previous value", kept)
		want(http.StatusUnauthorized, "a revoked token", revoked)
		want(http.StatusForbidden, "a token of another account", other)
		n.do(http.MethodDelete, tokenPath("apps/ci", "kept"), "")
		want(http.StatusUnauthorized, "a token that was revoked after the upgrade", rotated)
	})
	wantOperatorCommands(next, n, "apps/ci")
}

// issueOAuthTokens creates OAuth tokens of every kind of owner, and returns the function
// that checks them after the upgrade. Golden directories cannot, because these expire.
func issueOAuthTokens(old string, nodes []*node) (check func()) {
	n := nodes[0]
	for _, n := range nodes {
		n.command(old, "users", "useradd", "lee", "-p", "lee-password", "-r", "reader", "--config", "config")
		n.until("knows its file user", func() bool {
			status, _ := n.try(basic("lee", "lee-password"), http.MethodGet, whoAmI, "")
			return status == http.StatusOK
		})
	}
	n.do(http.MethodPut, "/_security/user/ada", `{"password":"ada-password","roles":["reader"]}`)
	ada, unused := n.do(http.MethodPost, grants, passwordGrant("ada", "ada-password")), n.do(http.MethodPost, grants, passwordGrant("ada", "ada-password"))
	owners := map[string]response{
		"ada":     ada,
		"lee":     n.do(http.MethodPost, grants, passwordGrant("lee", "lee-password")),
		"apps/ci": n.as(n.createToken("apps/ci", "parent", ""), http.MethodPost, grants, `{"grant_type":"client_credentials"}`),
	}
	return func() {
		for name, pair := range owners {
			for _, n := range nodes {
				if who := n.as("Bearer "+pair.AccessToken, http.MethodGet, whoAmI, ""); who.Username != name || fmt.Sprint(who.Roles) != "[reader]" {
					n.t.Errorf("the access token of %s at %s is that of %s with the roles %v", name, n.name, who.Username, who.Roles)
				}
			}
		}
		n.do(http.MethodDelete, tokenPath("apps/ci", "parent"), "")
		nodes[1].wantStatus(http.StatusUnauthorized, "an access token of a revoked service token", "Bearer "+owners["apps/ci"].AccessToken)
		n.wantStatus(http.StatusOK, "a file user's refreshed token", "Bearer "+n.do(http.MethodPost, grants, refreshGrant(owners["lee"])).AccessToken)
		refreshed := n.do(http.MethodPost, grants, refreshGrant(ada))
		n.wantStatus(http.StatusOK, "a refreshed token", "Bearer "+refreshed.AccessToken)
		n.do(http.MethodPut, "/_security/user/ada/_password", `{"password":"another-password"}`)
		for _, pair := range []response{ada, unused, refreshed} {
			nodes[1].wantStatus(http.StatusUnauthorized, "an access token from before a new password", "Bearer "+pair.AccessToken)
		}
		if status, text := n.try(elastic, http.MethodPost, grants, refreshGrant(unused)); status != http.StatusBadRequest {
			n.t.Errorf("a refresh token from before a new password: %d %s", status, text)
		}
	}
}

const nginxConfig = `daemon off; master_process off; pid pid; error_log stderr; events {}
http {
    access_log off;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
    upstream jeton { server %s; server %s; server %s; }
    server {
        listen %s;
        location / {
            auth_request /_auth;
            auth_request_set $jeton_user $upstream_http_remote_user;
            proxy_set_header Remote-User $jeton_user;
            proxy_pass %s;
        }
        location = /_auth {
            internal;
            proxy_pass https://jeton/_jeton/auth?account=apps/ci;
            proxy_ssl_verify on;
            proxy_ssl_trusted_certificate %q;
        }
    }
}
`

// startNginx protects a service that responds with its caller's name, and returns its URL.
func startNginx(t *testing.T, nodes []*node) string {
	if _, err := exec.LookPath("nginx"); err != nil {
		t.Skip("nginx is not installed")
	}
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprint(w, r.Header.Get("Remote-User"))
	}))
	t.Cleanup(service.Close)
	dir, address := t.TempDir(), testkit.FreeAddress(t)
	config := filepath.Join(dir, "nginx.conf")
	must(t, os.WriteFile(config, fmt.Appendf(nil, nginxConfig, nodes[0].http, nodes[1].http, nodes[2].http, address, service.URL, nodes[0].path("data", "ca.crt")), 0o600))
	nginx := exec.CommandContext(t.Context(), "nginx", "-p", dir, "-e", "stderr", "-c", config)
	nginx.Stderr = t.Output()
	must(t, nginx.Start())
	t.Cleanup(func() { _ = nginx.Wait() }) // the end of the context kills it
	testkit.Eventually(t, "nginx", func() bool {
		status, _ := send(nil, "", http.MethodGet, "http://"+address, "")
		return status != 0
	})
	return "http://" + address
}
