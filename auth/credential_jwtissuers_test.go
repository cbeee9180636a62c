package auth_test

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"jeton/fsm"
	"jeton/internal/testing/storetest"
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
			p := storetest.GitHub(t)
			p.Issuer, p.Name = testissuer.Offline(c.iss, "ES256"), "idp"
			p.Node.StoreIssuer(p.Name, trust.Issuer{URL: c.configured, Audience: storetest.ClusterURL, JWKS: p.JWKS()})
			p.Trust(fsm.Trust{}, "sub=107517467455664443765")
			admits(p.Node, p.SignNow(p.Google(storetest.ClusterURL)), asDeploy)
			turnsAway(p.Node, p.SignNow(p.Google(storetest.ClusterURL).With("iss", c.iss+"x")), "is not configured")
		})
	}
}

func TestANewKeyUnderTheSameKidIsFetched(t *testing.T) {
	const url = "https://issuer.example"
	n, previous, next := storetest.OneNode(t), testissuer.Offline(url, "ES256"), testissuer.Offline(url, "ES256")
	job, kid := next.GitHub(storetest.ClusterURL).At(n.World.Now), previous.KeyID()
	n.StoreIssuer("ci", trust.Issuer{URL: url})
	var rotated atomic.Bool
	// A node checks twice before it refuses, so a quick fetch would let the first request pass.
	refused := make(chan struct{})
	release := sync.OnceFunc(func() { close(refused) })
	defer keepKeys(n, func() ([]byte, error) {
		if rotated.Load() {
			<-refused
			return bytes.ReplaceAll(next.JWKS(), []byte(next.KeyID()), []byte(kid)), nil
		}
		return previous.JWKS(), nil
	})()
	defer release()
	isGenuine := func(jwt string) bool {
		_, err := n.AsBearer(jwt)
		return strings.Contains(fmt.Sprint(err), "no audience is configured")
	}
	n.Eventually(func() bool { return n.ShownIssuer("ci").Keys.State == trust.Fresh })
	rotated.Store(true)
	turnsAway(n, next.SignAs(kid, job), "retry in a few seconds")
	release()
	n.Eventually(func() bool { return isGenuine(next.SignAs(kid, job)) })
	turnsAway(n, previous.Sign(job), "signature is not valid")
}
