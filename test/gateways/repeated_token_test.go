package gateways

import (
	"testing"
	"time"

	generator "jeton/model/gateway"
	"jeton/model/token"
)

func anAccessToken() string { return token.NewPair(time.Now()).Access.Reveal() }

func TestAFixedGatewayWithATokenHeaderPassesNoTokenInAuthorization(t *testing.T) {
	slow(t)
	s := newSite(t, 1, withTLS)
	eachProgram(t, func(t *testing.T, p program) {
		g := s.start(t, p, generator.Options{TokenHeader: "X-API-Key", Public: []string{"/docs"}})
		for _, secret := range []string{s.ci, anAccessToken()} {
			for _, value := range []string{secret, "Bearer " + secret, "token " + secret} {
				g.ask("GET", "/", "", "Authorization", value, "X-API-Key", s.ci).shows(t, value, asCI)
				g.ask("GET", "/docs", "", "Authorization", value, "X-API-Key", s.ci).shows(t, value+" at a public path", "")
			}
		}
		g.ask("GET", "/", "", bearer("AQE-its-own", "X-API-Key", s.ci)...).shows(t, "an end user's token", "authorization: Bearer AQE-its-own\n"+asCI)
		g.ask("GET", "/docs", "", bearer("its-own")...).shows(t, "no key", "authorization: Bearer its-own\n")
		g.ask("GET", "/docs", "", bearer("its-own", "X-API-Key", "own")...).shows(t, "a short key", "authorization: Bearer its-own\n")
	})
}
