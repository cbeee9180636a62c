package security

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/testissuer"
	"jeton/model/trust"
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

func TestANewKeyUnderTheSameKidIsFetched(t *testing.T) {
	const url = "https://issuer.example"
	n, previous, next := oneNode(t), testissuer.Offline(url, "ES256"), testissuer.Offline(url, "ES256")
	job, kid := next.GitHub(clusterURL).At(n.world.Now), previous.KeyID()
	n.putIssuer("ci", trust.Issuer{URL: url})
	var rotated atomic.Bool
	// A node checks twice before it refuses, so a quick fetch would let the first request pass.
	refused := make(chan struct{})
	release := sync.OnceFunc(func() { close(refused) })
	defer n.keepKeys(func() ([]byte, error) {
		if rotated.Load() {
			<-refused
			return bytes.ReplaceAll(next.JWKS(), []byte(next.KeyID()), []byte(kid)), nil
		}
		return previous.JWKS(), nil
	})()
	defer release()
	isGenuine := func(jwt string) bool {
		_, err := n.asBearer(jwt)
		return strings.Contains(fmt.Sprint(err), "no audience is configured")
	}
	n.eventually(func() bool { return n.shownIssuer("ci").Keys.State == trust.Fresh })
	rotated.Store(true)
	n.turnsAway(next.SignAs(kid, job), "retry in a few seconds")
	release()
	n.eventually(func() bool { return isGenuine(next.SignAs(kid, job)) })
	n.turnsAway(previous.Sign(job), "signature is not valid")
}
