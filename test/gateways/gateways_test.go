package gateways

import (
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"jeton/internal/testing/testkit"
	generator "jeton/model/gateway"
	"jeton/node/nodetest"
)

func TestGateways(t *testing.T) {
	s := newSite(t, 3, withTLS)
	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, generator.Options{Require: []string{"role=reader"}})
		t.Run("identity", func(t *testing.T) { s.tellsTheServiceWhoCalls(t, g) })
		t.Run("hostile", func(t *testing.T) { s.refusesHostileRequests(t, g) })
		t.Run("query", func(t *testing.T) {
			for _, path := range []string{"/users?role=reader", "/users?role=nobody", "/users?a=%zz;b", "/a%0d%0ab", "/@scope%2Fpackage"} {
				r := g.ask("GET", path, "", bearer(s.ci)...)
				r.shows(t, path, asCI)
				if seen := r.header.Get("Seen-Path"); strings.Contains(path, "%2F") && seen != path {
					t.Errorf("%s reaches the service as %s", path, seen)
				}
			}
			g.ask("GET", "/", "", bearer(s.ci, "X-Jeton-Require", "role=nobody")...).has(t, "a client's requirement", 200)
		})
		t.Run("concurrent callers", func(t *testing.T) {
			var callers sync.WaitGroup
			for range 4 {
				callers.Go(func() {
					for range 10 {
						g.ask("GET", "/", "", bearer(s.ci)...).shows(t, "apps/ci", asCI)
						g.ask("GET", "/", "", bearer(s.cron)...).has(t, "apps/cron", 403)
					}
				})
			}
			callers.Wait()
		})
		t.Run("revocation", func(t *testing.T) {
			token := s.create(t, "revoked/"+p.name, "reader")
			for range 2 * len(s.Nodes) {
				g.ask("GET", "/", "", bearer(token)...).has(t, "before", 200)
			}
			s.must(t, "DELETE", accounts+"revoked/"+p.name+"/credential/token/build", "")
			for range 2 * len(s.Nodes) {
				g.ask("GET", "/", "", bearer(token)...).has(t, "after", 401)
			}
		})
	})
}

func (s *site) tellsTheServiceWhoCalls(t *testing.T, g *gateway) {
	for _, method := range []string{"GET", "POST", "DELETE", "OPTIONS"} {
		// A proxy removes the headers that Connection names.
		r := g.ask(method, "/orders?account=*", "a body", forged(bearer(s.ci, "Connection", "Remote-User, Remote-Groups, X-Jeton-Token")...)...)
		r.shows(t, method, asCI)
		if seen := r.header.Get("Seen-Connection"); strings.Contains(seen, "Remote") {
			t.Errorf("a proxy behind the gateway would remove the identity: Connection is %s", seen)
		}
	}
}

func basic(user, password string) []string {
	return []string{"Authorization", "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))}
}

func (s *site) refusesHostileRequests(t *testing.T, g *gateway) {
	for _, c := range []struct {
		name, method, path string
		want               int
		headers            []string
	}{
		{"no token", "GET", "/", 401, nil},
		{"OPTIONS without a token", "OPTIONS", "/", 401, nil},
		{"a preflight request", "OPTIONS", "/", 401, preflight},
		{"a wrong token", "GET", "/", 401, bearer("x")},
		{"another account", "GET", "/", 403, bearer(s.cron)},
		{"an administrator", "GET", "/?users=true&account=*", 403, basic("elastic", nodetest.Password)},
		{"a requirement in the query", "GET", "/?account=*", 403, bearer(s.cron)},
		{"a requirement in a header", "GET", "/_jeton/auth/", 403, bearer(s.cron, "X-Jeton-Require", "account=*")},
		{"the requirement named in Connection", "GET", "/?account=*", 403, bearer(s.cron, "Connection", "X-Jeton-Require")},
		{"a forged identity", "POST", "/", 401, forged()},
	} {
		r := g.ask(c.method, c.path, "", c.headers...)
		r.has(t, c.name, c.want)
		if challenge := r.header.Get("WWW-Authenticate"); c.want == 401 && !strings.HasPrefix(challenge, "Bearer ") {
			t.Errorf("%s: the challenge is %q", c.name, challenge)
		}
	}
	g.ask("GET", "/_auth", "").has(t, "the service's own /_auth without a token", 401)
	g.ask("GET", "/_auth", "", bearer(s.ci)...).shows(t, "the service's own /_auth", asCI)
	if g.ask("GET", "/", "", bearer("x", bearer(s.ci)...)...).status == http.StatusOK {
		t.Error("two credentials pass")
	}
}

func TestGatewaysVerifyTheNodes(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	other := httptest.NewTLSServer(nil)
	other.Close()
	otherCA := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: other.Certificate().Raw})
	eachProgram(t, func(t *testing.T, p program) {
		for name, g := range map[string]*gateway{
			"another CA":   p.start(t, otherCA, s.complete(generator.Options{})),
			"another name": s.start(t, p, generator.Options{NodeName: "other.example"}),
		} {
			if r := g.ask("GET", "/", "", bearer(s.ci)...); r.status < http.StatusInternalServerError {
				t.Errorf("%s: %d %s", name, r.status, r.body)
			}
		}
	})
}

func TestLargeRequestsAndIdentitiesPass(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	var roles []string
	for i := range 200 {
		roles = append(roles, fmt.Sprintf("%03d-%s", i, strings.Repeat("r", 60)))
		s.must(t, "PUT", "/_security/role/"+roles[i], `{}`)
	}
	token := s.create(t, "apps/busy", roles...)
	want := "remote-groups: " + strings.Join(roles, ",") + "\nremote-user: apps/busy\nx-jeton-token: build\n"
	large := strings.Repeat("x", 16<<10)
	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, generator.Options{Require: []string{"account=apps/*"}})
		g.ask("GET", "/", "", bearer(token)...).shows(t, "200 roles", want)
		g.ask("GET", "/", "", bearer(s.ci, "Cookie", "a="+large)...).shows(t, "a large cookie", asCI)
		g.ask("GET", "/", "", bearer(s.ci, "X-Trace", large)...).shows(t, "a large header", asCI)
		g.ask("GET", "/"+large[:200]+"?q="+large[:7000], "", bearer(s.ci)...).shows(t, "a long query", asCI)
		g.ask("PUT", "/", large, bearer(s.ci, "Expect", "100-continue")...).shows(t, "Expect", asCI)
		r := g.ask("PUT", "/", strings.Repeat("x", 2<<20), bearer(token, "Cookie", "a="+large)...)
		r.shows(t, "all at once, with an upload", want)
		if size := r.header.Get("Body-Size"); size != fmt.Sprint(2<<20) {
			t.Errorf("the service got %s bytes", size)
		}
	})
	t.Run("nginx with the limit of one location raised", func(t *testing.T) {
		need(t, "nginx")
		g := s.start(t, nginx, generator.Options{}, "    location / {", "    client_max_body_size 1m;\n    location / {\n client_max_body_size 10m;")
		g.ask("PUT", "/", strings.Repeat("x", 2<<20), bearer(s.ci)...).shows(t, "an upload", asCI)
	})
}

func TestTheAuditLogHasTheGatewaysWordAndNotTheClients(t *testing.T) {
	slow(t)
	logs := t.TempDir()
	s := newSite(t, 1, nodetest.Options{Settings: []string{"xpack.security.audit.enabled=true", "path.logs=" + logs}})
	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, generator.Options{})
		lies := bearer(s.ci, "X-Forwarded-For", "192.0.2.1", "X-Forwarded-Host", "lie", "X-Forwarded-Method", "LIE", "X-Forwarded-Uri", "/lie")
		g.ask("DELETE", "/"+p.name+"?key=secret", "", lies...).has(t, "the request", 200)
		want := regexp.MustCompile(`"gateway.requirement":"account=apps/ci","gateway.claimed.address":"127.0.0.1","gateway.claimed.host":"127.0.0.1(:\d+)?",` +
			`"gateway.claimed.method":"DELETE","gateway.claimed.path":"/` + p.name + `"`)
		s.Eventually("the event", func() error {
			files, _ := filepath.Glob(logs + "/*_audit.json")
			var events string
			for _, file := range files {
				events += testkit.ReadFile(t, file)
			}
			if !want.MatchString(events) || strings.Contains(events, "key=secret") {
				return fmt.Errorf("the log has %s", events)
			}
			return nil
		})
	})
}

// The role's name has every character that means something in a configuration language, and the
// list of accounts is nearly as long as the command allows.
func TestARequirementReachesTheNodeAsItWasWritten(t *testing.T) {
	slow(t)
	s := newSite(t, 1, nodetest.Options{}) // and without TLS
	s.must(t, "PUT", "/_security/role/a%20%22b'%24host%3B%7Buri%7D%23%25%5Bsrc%5D+%26%60", `{}`)
	token := s.create(t, "apps/odd", `a \"b'$host;{uri}#%[src]+&`+"`")
	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, generator.Options{Require: []string{`role=a "b'$host;{uri}#%25[src]+%26` + "`", "account=apps/*" + strings.Repeat(",other/account", 130)}})
		g.ask("GET", "/", "", bearer(token)...).has(t, "with the role", 200)
		g.ask("GET", "/", "", bearer(s.ci)...).has(t, "without it", 403)
	})
}
