package gateways

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"strings"
	"testing"

	"jeton/internal/testing/testkit"
	generator "jeton/model/gateway"
)

const allowCI = `"allow":{"ci":{"accounts":["apps/ci"]}}`

// putService stores a service with more members of its JSON object, and returns what a gateway needs of it.
func (s *site) putService(t *testing.T, name, url, upstream, more string) generator.Service {
	t.Helper()
	s.must(t, "PUT", "/_jeton/service/"+name, fmt.Sprintf(`{"url":%q,"upstream":%q,%s}`, url, upstream, more))
	return generator.Service{Name: name, URL: url, Upstream: upstream}
}

func services(all ...generator.Service) generator.Options {
	return generator.Options{Pattern: "*/*", Services: all}
}

// newNamedService answers with its name, and the host and the target that it was asked for.
func newNamedService(t *testing.T, name string) string {
	return newService(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprint(w, name, " ", r.Host, " ", r.RequestURI)
	}))
}

func TestAChangeOfAServiceNeedsNoReload(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	const imported, unknown = "an-imported-key-0123456789abcdef", "a-key-that-only-the-service-knows"
	s.must(t, "POST", accounts+"_import", fmt.Sprintf(`{"keys":[{"account":"apps/ci","name":"old","sha256":"%x"}]}`, sha256.Sum256([]byte(imported))))
	asImported := strings.Replace(asCI, "build", "old", 1)
	eachProgram(t, func(t *testing.T, p program) {
		set := func(more string) generator.Service {
			return s.putService(t, "shop/orders", "http://orders.example", s.service, more)
		}
		o := services(set(`"mode":"observe",` + allowCI))
		o.Preflight = true
		g := s.start(t, p, o).at("orders.example")
		get := func(path string, headers ...string) response {
			r := g.ask("GET", path, "", forged(headers...)...)
			if r.header["Authorization"] != nil || r.header["X-Api-Key"] != nil || r.header["Remote-User"] != nil {
				t.Errorf("the caller gets Jeton's headers: %v", r.header)
			}
			if p.name == "traefik" { // it cannot drop empty headers
				r.body = emptyHeader.ReplaceAllString(r.body, "")
			}
			return r
		}
		get("/", bearer(s.ci)...).shows(t, "observed, allowed", asCI)
		get("/", bearer(s.cron)...).shows(t, "observed, not allowed", "")
		get("/", "X-API-Key", unknown).shows(t, "observed, unknown", "")
		get("/").shows(t, "observed, anonymous", "")

		set(`"mode":"observe","forward_keys":true,` + allowCI)
		get("/", "X-API-Key", unknown).shows(t, "an unknown key", "x-api-key: "+unknown+"\n")
		get("/", bearer(unknown)...).shows(t, "an unknown bearer token", "authorization: Bearer "+unknown+"\n")
		get("/", "X-API-Key", imported).shows(t, "an imported key", strings.Replace(asImported, "x-jeton", "x-api-key: "+imported+"\nx-jeton", 1))
		get("/", "X-API-Key", s.ci).shows(t, "Jeton's own token as a key", asCI)
		get("/", bearer(s.cron)...).shows(t, "Jeton's own token, not allowed", "")
		g.ask("OPTIONS", "/", "", forged(bearer(s.ci, append(preflight, "X-API-Key", s.ci)...)...)...).shows(t, "a preflight request", "")

		set(`"public":["/healthz"],` + allowCI)
		get("/", "X-API-Key", imported).shows(t, "enforced, an imported key", asImported)
		get("/", bearer(s.cron, "X-API-Key", s.ci)...).has(t, "enforced, not allowed", 403)
		get("/", "X-API-Key", unknown).has(t, "enforced, unknown", 401)
		get("/", "X-Forwarded-Uri", "/healthz").has(t, "enforced, anonymous", 401)
		get("/healthz").shows(t, "public", "")
		get("/healthz", bearer(s.ci)...).shows(t, "public, with a token", "")

		set(`"allow":{}`)
		get("/", bearer(s.ci)...).has(t, "after its rule was removed", 403)
		get("/healthz").has(t, "no longer public", 401)
	})
}

var emptyHeader = regexp.MustCompile(`(?m)^\S+: \n`)

func TestAServiceCanTakeKeysInAnotherHeader(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	s.putService(t, "shop/orders", "http://orders.example", s.service, `"mode":"observe","forward_keys":true,`+allowCI)
	eachProgram(t, func(t *testing.T, p program) {
		if p.name == "traefik" {
			return // the command refuses another header
		}
		g := s.start(t, p, generator.Options{Require: []string{"service=shop/orders"}, TokenHeader: "Private-Token"})
		g.ask("GET", "/", "", "Private-Token", s.ci).shows(t, "a token", asCI)
		g.ask("GET", "/", "", "Private-Token", "old").shows(t, "an old key", "private-token: old\n")
		g.ask("GET", "/", "", "X-API-Key", "its-own").shows(t, "X-API-Key", "x-api-key: its-own\n")
	})
}

func TestServicesOfOneHostHaveTheirOwnTokenHeadersAndSchemes(t *testing.T) {
	s, upstream := newSite(t, 1, withTLS), newService(t, http.HandlerFunc(mirror))
	const old = "a-key-that-only-the-service-knows"
	o := services(
		s.putService(t, "shop/web", "http://api.example", upstream, allowCI),
		s.putService(t, "shop/git", "https://api.example/git", upstream, `"token_header":"PRIVATE-TOKEN","mode":"observe","forward_keys":true,`+allowCI),
		s.putService(t, "shop/wiki", "http://api.example/git/wiki", upstream, allowCI),
	)
	o.Services[1].TokenHeader = "PRIVATE-TOKEN" // not the case in which a node responds
	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, o).at("api.example")
		for _, c := range []struct {
			path string
			sent []string
			want string // Remote-User, Authorization, Private-Token, X-API-Key and X-Forwarded-Proto
		}{
			{"/", bearer(s.ci, "Private-Token", "own"), "apps/ci||own||http"},
			{"/git", bearer("own", "Private-Token", s.ci, "X-API-Key", "own"), "apps/ci|Bearer own||own|https"},
			{"/git", []string{"Private-Token", old}, "||" + old + "||https"},
			{"/git/wiki", []string{"X-API-Key", s.ci, "Private-Token", "own"}, "apps/ci||own||http"},
		} {
			r := g.ask("GET", c.path, "", c.sent...)
			var got []string
			for _, name := range []string{"Remote-User", "Authorization", "Private-Token", "X-API-Key", "X-Forwarded-Proto"} {
				got = append(got, mirrored(r).Get(name))
			}
			if strings.Join(got, "|") != c.want {
				t.Errorf("%s: %d %q, want %s", c.path, r.status, got, c.want)
			}
		}
	})
}

func TestServicesShareHostsAndPorts(t *testing.T) {
	slow(t)
	s, c := newSite(t, 1, withTLS), newCertificate(t, "api.example")
	eachProgram(t, func(t *testing.T, p program) {
		plain, secure := testkit.FreeAddress(t), testkit.FreeAddress(t)
		port, securePort := plain[strings.LastIndex(plain, ":"):], secure[strings.LastIndex(secure, ":"):]
		put := func(name, url, allow string) generator.Service {
			return s.putService(t, "shop/"+name, url, newNamedService(t, name), allow)
		}
		o := services(
			put("root", "http://api.example"+port, allowCI),
			put("orders", "http://api.example"+port+"/orders/", allowCI),
			put("admin", "http://api.example"+port+"/orders/admin", `"allow":{"cron":{"accounts":["apps/cron"]}}`),
			put("stock", "http://stock.example"+port+"/v1.0", allowCI),
			// An upstream with TLS must not change the Host that its neighbours get.
			s.putService(t, "shop/remote", "http://api.example"+port+"/remote", "https://localhost:1", allowCI),
			put("secure", "https://api.example"+securePort, allowCI),
		)
		o.Certificate = c.file
		// A service's port is open on all addresses, and a test's only on loopback.
		loopback := strings.NewReplacer(
			"listen "+port[1:], "listen "+plain, "listen "+securePort[1:], "listen "+secure,
			"Listen "+port[1:], "Listen "+plain, "Listen "+securePort[1:], "Listen "+secure,
			"bind "+port, "bind "+plain, "bind "+securePort, "bind "+secure,
			`"`+port+`"`, `"`+plain+`"`, `"`+securePort+`"`, `"`+secure+`"`,
			port+" {\n", port+" {\nbind "+strings.TrimSuffix(plain, port)+"\n", securePort+" {\n", securePort+" {\nbind "+strings.TrimSuffix(secure, securePort)+"\n",
		)
		g := p.run(t, plain, loopback.Replace(p.generate(t, s.complete(o))), generator.Script(p.name), s.CACert())

		for _, r := range []struct{ host, target, token, service string }{
			{"api.example", "/", s.ci, "root"},
			{"api.example", "/orders-old?/orders//", s.ci, "root"},
			{"api.example", "/orders", s.ci, "orders"},
			{"api.example", "/orders/caf%C3%A9%20(1)", s.ci, "orders"},
			{"api.example", "/orders/admin/7", s.cron, "admin"},
			{"stock.example", "/v1.0/7", s.ci, "stock"},
		} {
			g.at(r.host+port).ask("GET", r.target, "", bearer(r.token)...).shows(t, r.target, r.service+" "+r.host+port+" "+r.target)
		}
		g.on(secure).atTLS("api.example", c).ask("GET", "/orders", "", bearer(s.ci)...).shows(t, "https", "secure api.example /orders")
		g.at("api.example").ask("GET", "/orders/admin", "", bearer(s.ci)...).has(t, "another service's caller", 403)
		g.at("stock.example").ask("GET", "/v1x0", "", bearer(s.ci)...).has(t, "a path without a service", 404)
		g.at("other.example").ask("GET", "/", "", bearer(s.ci)...).refusesHost(t, p)

		// If the services shared an upstream, it could read these as paths of shop/admin.
		for _, target := range []string{"/orders//admin", "/orders/./admin", "/x/../orders/admin", "/orders/%61dmin", "/orders%2Fadmin", "/orders/admin;a", "/orders/x/..;/admin", `/orders\admin`, "/orders/%2561dmin"} {
			if r := g.askRaw("GET", target, s.ci); r.status < 400 {
				t.Errorf("%s: %d %s", target, r.status, r.body)
			}
		}
		// Or this as a request for another host.
		if r := g.send("GET http://stock.example/v1.0 HTTP/1.1\r\nHost: api.example\r\nAuthorization: Bearer " + s.ci + "\r\n"); strings.Contains(r.body, "stock api.example") {
			t.Errorf("the upstream is told another host: %s", r.body)
		}
	})
}

// oddTargets combines ways to leave /orders, or to seem to be below it.
func oddTargets() (targets []string) {
	for _, slash := range []string{"/", "//", `\`, "%2f", "%2F", "%5c", "%252f", "%c0%af", "%ef%bc%8f", ";/", "%3b/", "%00/", "#/", "%23/", "%3f/"} {
		for _, dots := range []string{"..", ".", "%2e%2e", ".%2E", "%252e%252e", "..;", "..%20", "...", "%u002e%u002e", "..%09"} {
			targets = append(targets, "/orders"+slash+dots+slash+"admin", "/orders/"+dots+slash+"admin", "/admin"+slash+dots+"/orders/7")
		}
	}
	return append(targets, "/orders-admin", "/ORDERS", "/%6frders/7", "/admin?/orders", "/admin#/orders", "//orders", "//admin/orders", "/./orders", "orders", "*", "?/orders",
		"http://api.example/orders/../admin", "http://api.example?/orders", "http://api.example#/orders", "a:/orders", "a:http://api.example/orders", "admin?://api.example/orders")
}

// readings returns the paths that different services would take a request's target for.
func readings(target string) (paths []string) {
	target, _, _ = strings.Cut(strings.TrimPrefix(target, "http://api.example"), "?")
	target, _, _ = strings.Cut(target, "#")
	for range 3 {
		if decoded, err := url.PathUnescape(target); err == nil {
			target = decoded
		}
		lenient := regexp.MustCompile(`[;\x00][^/]*|\s|[?#].*`).ReplaceAllString(strings.ReplaceAll(target, `\`, "/"), "")
		paths = append(paths, target, path.Clean(target), path.Clean(lenient))
	}
	return paths
}

func TestARequestThatPassesAPathRuleArrivesBelowThatPath(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	upstream := newLenientService(t)
	for name, c := range map[string]struct{ settings, token string }{
		"rule":   {`"allow":{"ci":{"accounts":["apps/ci"],"methods":["GET"],"paths":["/orders"]}}`, s.ci},
		"public": {`"public":["/orders"]`, "none"},
	} {
		t.Run(name, func(t *testing.T) {
			service := s.putService(t, "shop/orders", "http://api.example", upstream, c.settings)
			eachProgram(t, func(t *testing.T, p program) {
				g := s.start(t, p, services(service))
				ordinary := []string{"/orders", "/orders/", "/orders/7?next=/../admin", "/orders/caf%C3%A9", "/orders/it's(1)", "/orders/a%20b", "/orders/.well-known/a..b", "http://api.example/orders/7"}
				for i, target := range append(ordinary, oddTargets()...) {
					r := g.askRaw("GET", target, c.token)
					if r.status != http.StatusOK {
						if i < len(ordinary) || r.status == 0 {
							t.Errorf("%s: %d %s", target, r.status, r.body)
						}
						continue
					}
					for _, read := range readings(r.body) {
						if !strings.HasPrefix(read+"/", "/orders/") {
							t.Errorf("%s arrives as %s, which can mean %s", target, r.body, read)
						}
					}
				}
				if name == "rule" {
					g.at("api.example").ask("POST", "/orders", "", bearer(s.ci, "X-Forwarded-Method", "GET")...).has(t, "another method", 403)
				}
			})
		})
	}
}
