package gateways

import (
	"context"
	"net"
	"net/http"
	"strings"
	"testing"

	generator "jeton/model/gateway"
	"jeton/model/service"
)

var preflight = []string{"Origin", "https://app.example", "Access-Control-Request-Method", "PUT"}

func TestPublicRequestsNeedNoTokenAndHaveNoIdentity(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, generator.Options{Public: []string{"/docs/", "/robots.txt"}, Preflight: true})
		for _, path := range []string{"/docs", "/docs/", "/docs/.well-known/a%20b.html?q=../x", "/robots.txt"} {
			g.ask("GET", path, "", forged(bearer(s.ci)...)...).shows(t, path, "")
		}
		for _, path := range []string{
			"/", "/docs-secret", "/DOCS", "/robotsXtxt", "/x/docs", "/x?/docs", "/x/../docs", "//docs", "/docs%3f/../x", "/docs%0a",
			"/docs/..", "/docs/../x", "/docs/%2e%2e/x", "/docs/.%2E/x", "/docs%2f..%2fx", "/docs/..;/x", `/docs/..\x`, "/docs/a%5c..%5c..%5cx", "/docs/%252e%252e/x", "/docs/a#/../../x",
		} {
			r := g.askRaw("GET", path, "x")
			if p.name == "traefik" && r.header.Get("Seen-Path") == "/docs" {
				continue // it cleans a path first, and the service gets what was checked
			}
			if r.status != 401 && r.status != 400 && r.status != 404 {
				t.Errorf("%s: %d", path, r.status)
			}
		}
		g.ask("OPTIONS", "/orders", "", forged(preflight...)...).shows(t, "preflight", "")
		g.ask("OPTIONS", "/orders", "", append(preflight, "X-HTTP-Method-Override", "GET")...).has(t, "a preflight request with an override", 401)
		g.ask("GET", "/orders", "", preflight...).has(t, "GET with the headers of a preflight", 401)
		g.ask("OPTIONS", "/orders", "", preflight[:2]...).has(t, "OPTIONS with only an origin", 401)
		g.ask("OPTIONS", "/orders", "", preflight[2:]...).has(t, "OPTIONS without an origin", 401)
		s.tellsTheServiceWhoCalls(t, g)
	})
}

func TestAHeaderCannotReplaceAPathThatTheGatewayChecked(t *testing.T) {
	slow(t)
	s, upstream := newSite(t, 1, withTLS), newService(t, http.HandlerFunc(mirror))
	shared := services(
		s.putService(t, "shop/root", "http://api.example", upstream, allowCI),
		s.putService(t, "shop/admin", "http://api.example/admin", upstream, `"allow":{}`),
	)
	eachProgram(t, func(t *testing.T, p program) {
		public := s.start(t, p, generator.Options{Service: upstream, Public: []string{"/docs"}})
		for what, g := range map[string]*gateway{"--public": public, "a shared host": s.start(t, p, shared).at("api.example")} {
			for _, name := range append([]string{"SCRIPT_NAME", "X_Original-URL", "X.Rewrite.URL"}, service.PathHeaders...) {
				if got := fateOf(g.ask("GET", "/docs", "", bearer(s.ci, name, "/admin")...), name, "/admin"); got != removed {
					t.Errorf("%s, %s: %s", what, name, got)
				}
			}
		}
		if got := fateOf(public.ask("GET", "/orders", "", bearer(s.ci, "X-Original-URL", "/a")...), "X-Original-URL", "/a"); got != arrives {
			t.Errorf("where only the account decides: %s", got)
		}
	})
}

func TestLocationsThatAnOperatorAddsToNginxPassNoForgedIdentity(t *testing.T) {
	slow(t)
	need(t, "nginx")
	s := newSite(t, 1, withTLS)
	grpc := "grpc_pass " + strings.TrimPrefix(s.service, "http://") + ";"
	g := s.start(t, nginx, generator.Options{}, "    location / {", `
		location /open { auth_request off; proxy_pass `+s.service+`; }
		location /open-grpc { auth_request off; `+grpc+` }
		location /other { proxy_pass `+s.service+`; }
		location /grpc { `+grpc+` }
		location / {`)
	for path, want := range map[string]string{"/open": "", "/open-grpc": "", "/other": asCI, "/grpc": asCI} {
		g.ask("POST", path, "", forged(bearer(s.ci)...)...).shows(t, path, want)
	}
	g.ask("GET", "/other", "").has(t, "without a token", 401)
}

func TestATokenInAnotherHeaderLeavesAuthorizationToTheService(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, generator.Options{TokenHeader: "X-API-Key"})
		g.ask("GET", "/", "", forged(bearer("its-own", "x-api-key", s.ci)...)...).shows(t, "both", "authorization: Bearer its-own\n"+asCI)
		g.ask("GET", "/", "", "X-API-Key", s.ci).shows(t, "only the token", asCI)
		g.ask("GET", "/", "", "X-API-Key", s.cron).has(t, "another account", 403)
		g.ask("GET", "/", "", bearer(s.ci)...).has(t, "the token in Authorization", 401)
	})
}

func TestASiteTakesAKeyAndABearerToken(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, generator.Options{TokenHeader: "X-API-Key", Bearer: true})
		g.ask("GET", "/", "", forged("X-API-Key", s.ci)...).shows(t, "a key", asCI)
		g.ask("GET", "/", "", forged(bearer(s.ci)...)...).shows(t, "a bearer token", asCI)
		g.ask("GET", "/", "", bearer(s.ci, "X-API-Key", "old")...).shows(t, "both", asCI)
		g.ask("GET", "/", "", bearer(s.cron, "X-API-Key", s.ci)...).has(t, "Authorization decides", 403)
		g.ask("GET", "/", "").has(t, "neither", 401)
	})
}

func TestGRPC(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	service := newService(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/grpc")
		w.Header().Set("Trailer", "Grpc-Status")
		echo(w, r)
		w.(http.Flusher).Flush()
		if r.ProtoMajor == 2 && r.Header.Get("TE") == "trailers" {
			w.Header().Set("Grpc-Status", "0")
		}
	}))
	call := []string{"Content-Type", "application/grpc", "Te", "trailers"}
	eachProgram(t, func(t *testing.T, p program) {
		if p.name == "apache" {
			return // the command refuses --grpc
		}
		g := s.start(t, p, generator.Options{Service: service, GRPC: true, Public: []string{"/grpc.health.v1.Health"}})
		h2c := new(http.Protocols)
		h2c.SetUnencryptedHTTP2(true)
		g.client.Transport = &http.Transport{Protocols: h2c}
		r := g.ask("POST", "/shop.Orders/Put", strings.Repeat("x", 21<<20), forged(bearer(s.ci, call...)...)...)
		r.shows(t, "a call", asCI)
		if r.trailer.Get("Grpc-Status") != "0" {
			t.Errorf("the trailer is %v", r.trailer)
		}
		g.ask("POST", "/grpc.health.v1.Health/Check", "", forged(call...)...).shows(t, "a public call", "")
		g.ask("POST", "/shop.Orders/Put", "", forged(call...)...).has(t, "without a token", 401)
	})
}

func TestTLSForCallers(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	certificate := newCertificate(t, "api.example")
	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, generator.Options{Certificate: certificate.file, Hosts: []string{"api.example"}})
		g.atTLS("api.example", certificate).ask("GET", "/", "", forged(bearer(s.ci)...)...).shows(t, "with TLS", asCI)
	})
}

// The node is also the service, because its certificate is for localhost.
func TestAServiceWithTLSIsVerified(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	o := generator.Options{Service: strings.Replace(s.Nodes[0].URL(), "127.0.0.1", "localhost", 1)}
	eachProgram(t, func(t *testing.T, p program) {
		if r := s.start(t, p, o).ask("GET", "/livez", "", bearer(s.ci)...); r.status < 500 {
			t.Errorf("with an unknown CA: %d", r.status)
		}
		ca := write(t, t.TempDir(), "system.crt", string(s.CACert()))
		edits := []string{"/etc/ssl/certs/ca-certificates.crt", ca}
		switch p.name {
		case "haproxy":
			edits[0] = "@system-ca"
		case "caddy", "traefik":
			edits = nil
			t.Setenv("SSL_CERT_FILE", ca)
		}
		s.start(t, p, o, edits...).ask("GET", "/livez", "", bearer(s.ci)...).has(t, "with a known CA", 200)
	})
}

func dialTo(address string) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
}
