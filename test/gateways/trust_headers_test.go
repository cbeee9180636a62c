package gateways

import (
	"fmt"
	"testing"

	"jeton/internal/testing/testissuer"
	generator "jeton/model/gateway"
)

func TestOnlyJetonNamesTheTrustAndTheSubject(t *testing.T) {
	const audience = "https://jeton.example"
	s := newSite(t, 1, withTLS)
	issuer := testissuer.Offline("https://issuer.example", "ES256")
	s.must(t, "PUT", "/_cluster/settings", `{"persistent":{"oauth.issuer":"`+audience+`"}}`)
	s.must(t, "PUT", "/_jeton/issuer/cluster", fmt.Sprintf(`{"url":%q,"jwks":%s}`, issuer.URL, issuer.JWKS()))
	s.must(t, "PUT", accounts+"apps/ci/credential/trust/pods", `{"issuer":"cluster","claims":{"sub":"system:serviceaccount:shop:cart"}}`)
	jwt := issuer.Sign(issuer.Kubernetes(audience, "shop", "cart"))

	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, generator.Options{})
		g.ask("GET", "/", "", forged(bearer(jwt)...)...).shows(t, "a JWT", "remote-groups: reader,writer\nremote-user: apps/ci\n"+
			"x-jeton-subject: system:serviceaccount:shop:cart\nx-jeton-token: pods\nx-jeton-trust: pods\n")
		g.ask("GET", "/", "", forged(bearer(s.ci)...)...).shows(t, "a service token", asCI)
	})
}
