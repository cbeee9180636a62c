package gateways

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"jeton/internal/testing/testissuer"
	generator "jeton/model/gateway"
)

func TestAWorkloadPassesWithItsTrustAndSubject(t *testing.T) {
	slow(t)
	const cluster, orders, billing = "https://jeton.example", "https://orders.example", "https://billing.example"
	s, issuer := newSite(t, 1, withTLS), testissuer.Offline("https://kubernetes.invalid", "RS256")
	s.must(t, "PUT", "/_cluster/settings", fmt.Sprintf(`{"persistent":{"oauth.issuer":%q,"oauth.audiences":[%q,%q]}}`, cluster, orders, billing))
	s.must(t, "PUT", "/_jeton/issuer/cluster", fmt.Sprintf(`{"preset":"kubernetes","url":%q,"jwks":%s}`, issuer.URL, issuer.JWKS()))
	pod := issuer.Kubernetes(cluster, "shop", "web")
	jwt := issuer.Sign(pod)
	as := func(subject string) string {
		return "remote-groups: reader\nremote-user: apps/ci\nx-jeton-subject: " + subject + "\nx-jeton-token: pods\nx-jeton-trust: pods\n"
	}
	asPod := as("system:serviceaccount:shop:web")

	eachProgram(t, func(t *testing.T, p program) {
		const trust = accounts + "apps/ci/credential/trust/pods"
		s.must(t, "PUT", trust, `{"issuer":"cluster","claims":{"/kubernetes.io/namespace":"shop"},"roles":["reader"]}`)
		g := s.start(t, p, generator.Options{Require: []string{"account=apps/ci", "audience=" + orders}, Public: []string{"/docs"}})
		g.ask("GET", "/", "", bearer(jwt)...).shows(t, "a JWT", asPod)
		g.ask("GET", "/", "", forged(bearer(jwt, "Connection", "X-Jeton-Trust, X-Jeton-Subject")...)...).shows(t, "a JWT with forged headers", asPod)
		g.ask("GET", "/", "", forged(bearer(s.ci)...)...).shows(t, "a service token with forged headers", asCI)
		g.ask("GET", "/docs", "", forged()...).shows(t, "a public path with forged headers", "")

		// In a configuration language, these characters would mean something.
		const odd = "{env.HOME}$host"
		g.ask("GET", "/", "", bearer(issuer.Sign(pod.With("sub", odd+"\r\né")))...).shows(t, "an odd subject", as(odd+"%0D%0A%C3%A9"))
		g.ask("GET", "/", "", bearer(issuer.Sign(pod.With("padding", strings.Repeat("x", 5000))))...).shows(t, "a large JWT", asPod)

		r := g.ask("GET", "/", "", bearer(issuer.Sign(issuer.Kubernetes("https://other.example", "shop", "web")))...)
		if reason := r.header.Get("WWW-Authenticate"); r.status != 401 || !strings.Contains(reason, cluster) {
			t.Errorf("another audience: %d %s, want 401 with the expected audience", r.status, reason)
		}
		g.ask("GET", "/", "", bearer(issuer.Sign(issuer.Kubernetes(cluster, "other", "web")))...).has(t, "another namespace", 401)

		bound := s.exchange(t, jwt, orders)
		g.ask("GET", "/", "", bearer(bound)...).shows(t, "a token for this service", asPod)
		g.ask("GET", "/", "", bearer(s.exchange(t, jwt, billing))...).has(t, "a token for another service", 403)
		s.start(t, p, generator.Options{}).ask("GET", "/", "", bearer(bound)...).has(t, "a gateway without an audience", 403)

		s.must(t, "DELETE", trust, "")
		g.ask("GET", "/", "", bearer(jwt)...).has(t, "the JWT without its trust", 401)
		g.ask("GET", "/", "", bearer(bound)...).has(t, "the access token without its trust", 401)
	})
}

// exchange returns an access token that is bound to the service.
func (s *site) exchange(t *testing.T, jwt, service string) string {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(s.CACert())
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
	r := read(client.PostForm(s.Nodes[0].URL()+"/oauth2/token",
		url.Values{"grant_type": {"urn:ietf:params:oauth:grant-type:jwt-bearer"}, "assertion": {jwt}, "resource": {service}}))
	var issued struct {
		Value string `json:"access_token"`
	}
	if json.Unmarshal([]byte(r.body), &issued) != nil || issued.Value == "" {
		t.Fatalf("the exchange: %d %s", r.status, r.body)
	}
	return issued.Value
}
