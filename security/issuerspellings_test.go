package security

import (
	"bytes"
	"testing"

	"jeton/fsm"
	"jeton/internal/testissuer"
	"jeton/security/trust"
)

func TestAnIssuerIsFoundByAnyFormOfIss(t *testing.T) {
	for _, c := range []struct{ configured, iss string }{
		{"https://accounts.google.com", "accounts.google.com"},
		{"accounts.google.com", "https://accounts.google.com"},
		{"accounts.google.com", "accounts.google.com"},
		{"idp.example/products/am", "idp.example/products/am"},
		{"urn:acme:idp", "urn:acme:idp"},
		{"api://builds", "api://builds"},
		{"https://idp.example/?tenant=7", "https://idp.example/?tenant=7"},
		{"robot@acme.example", "robot@acme.example"},
		{"Büro 100%", "Büro 100%"},
	} {
		t.Run(c.configured, func(t *testing.T) {
			p := github(t)
			p.Issuer, p.name = testissuer.Offline(c.iss, "ES256"), "idp"
			p.n.putIssuer(p.name, trust.Issuer{URL: c.configured, Audience: clusterURL, JWKS: p.JWKS()})
			p.trust(fsm.Trust{}, "sub=107517467455664443765")
			p.n.admits(p.sign(p.Google(clusterURL)), asDeploy)
			p.n.turnsAway(p.sign(p.Google(clusterURL).With("iss", c.iss+"x")), "is not configured")
		})
	}
}

func TestANewKeyUnderTheSameKidIsFetchedAndForgeriesCauseOneFetchAMinute(t *testing.T) {
	s := newKeyStory(t)
	job := s.GitHub(clusterURL).At(s.leader.world.Now)
	kid, previous := s.KeyID(), s.Issuer
	s.Issuer = testissuer.Offline(s.URL, "ES256")
	s.serve = func() ([]byte, error) { return bytes.ReplaceAll(s.JWKS(), []byte(s.KeyID()), []byte(kid)), nil }
	s.follower.turnsAway(s.SignAs(kid, job), "retry in a few seconds")
	s.pass(0)
	s.expect(trust.Fresh, 1, kid)
	s.follower.turnsAway(s.SignAs(kid, job), "no audience is configured") // so the signature is valid

	for range unknownKeyPause/keyTick - 1 {
		s.follower.turnsAway(previous.Sign(job), "signature is not valid")
		s.pass(keyTick)
	}
	s.expect(trust.Fresh, 0, kid)
}
