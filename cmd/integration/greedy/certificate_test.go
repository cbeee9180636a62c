package greedy_test

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"math/big"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/story"
	"jeton/internal/testing/testkit"
	"jeton/node/nodetest"
	"jeton/protect/lending"
)

// A node signs this many certificates for one namespace.
const signedAtOnce, signedPerSecond = 2000, 200

// readsEveryRoot has the node derive the roots of as many services as the budget allows.
func readsEveryRoot(p *player) {
	name := usual
	p.on("PUT " + servicePath).untilRefused(func() request {
		p.must(request{name: name})
		name = unique()
		return request{name: name, body: encode(object{"public": longPaths(10)})}
	})
}

func TestAFloodOfCertificateRequestsLeavesAnotherTeamItsCertificates(t *testing.T) {
	if testkit.RealTime {
		t.Skip("the race detector is on, so its waits would really take minutes")
	}
	testkit.Virtual(t, func(t *testing.T) {
		w, key := newWorld(t), newPublicKey(t, elliptic.P256())
		other, greedy := w.newTeamWithTLS(t), w.newTeamWithTLS(t)

		began := time.Now()
		signed := greedy.startGuards(key, signedAtOnce+500)
		if most := signedAtOnce + int(time.Since(began).Seconds()*signedPerSecond); signed < signedAtOnce || signed > most {
			t.Errorf("the node has signed %d certificates, want between %d and %d", signed, signedAtOnce, most)
		}
		// One guard would also get through a shared limit, which refills within milliseconds.
		if signed := other.startGuards(key, together); signed != together {
			t.Errorf("only %d of another team's %d guards have got a certificate", signed, together)
		}

		time.Sleep(time.Second)
		if signed := greedy.startGuards(key, together); signed != together {
			t.Errorf("a second after the flood, only %d of %d guards have got a certificate", signed, together)
		}
		time.Sleep(5 * time.Minute) // until the node has closed the idle connections
		atMost(t, "retained", greedy.retained(mostRetained), mostRetained)
	})
}

func TestATeamGetsNoCertificateForAStrangeKeyOrAnotherTeamsService(t *testing.T) {
	testkit.Virtual(t, func(t *testing.T) {
		w, key := newWorld(t), newPublicKey(t, elliptic.P256())
		other, greedy := w.newTeamWithTLS(t), w.newTeamWithTLS(t)
		for name, strange := range map[string][]byte{
			"P-521":                 newPublicKey(t, elliptic.P521()),
			"Ed25519":               marshalKey(t, make(ed25519.PublicKey, ed25519.PublicKeySize)),
			"a huge RSA key":        marshalKey(t, &rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), 4_000_000), E: 65537}),
			"a point off the curve": slices.Concat(key[:len(key)-32], make([]byte, 32)),
			"trailing bytes":        slices.Concat(key, make([]byte, 500_000)),
			"an empty key":          {},
		} {
			if got := greedy.requestCertificate(strange); got.DER != nil || !strings.Contains(got.Refusal, "P-256") || len(got.Refusal) > 200 {
				t.Errorf("%s gets a certificate of %d bytes, and the refusal %.300q", name, len(got.DER), got.Refusal)
			}
		}
		trespass := request{namespace: other.namespace, body: encode(openingWith(key))}
		story.WantStatus(t, http.StatusForbidden, greedy.at(t, "POST "+servicePath+"/_lease", greedy.user).as(greedy.token).try(trespass), "another team's certificate")
		if got := other.requestCertificate(key); got.DER == nil {
			t.Errorf("another team's guard gets no certificate: %s", got.Refusal)
		}
	})
}

func (w *world) newTeamWithTLS(t *testing.T) *team {
	g := w.newTeam(t)
	hosts := []string{"a.example", "b.example", "c.example", "d.example"} // as many as a service can have
	g.at(t, "PUT "+servicePath, administrator).must(request{body: encode(object{"url": "https://" + g.namespace + ".example", "tls": "auto", "tls_hosts": hosts})})
	return g
}

// together is how many guards start at the same moment.
const together = 100

// startGuards returns how many of the guards get a certificate.
func (g *team) startGuards(key []byte, count int) (signed int) {
	results := make([]lending.Certificate, count)
	for batch := range slices.Chunk(results, together) {
		var guards sync.WaitGroup
		for i := range batch {
			guards.Go(func() { batch[i] = g.requestCertificate(key) })
		}
		guards.Wait()
	}
	return len(slices.DeleteFunc(results, func(c lending.Certificate) bool { return c.DER == nil }))
}

func openingWith(key []byte) lending.Request {
	return lending.Request{Level: fsm.Level, TLS: &lending.CertificateRequest{Key: key}}
}

// requestCertificate ends its session at once, so that the limit on sessions does not stop a flood first.
func (g *team) requestCertificate(key []byte) lending.Certificate {
	send := func(r lending.Request) (response lending.Response) {
		a, err := g.node.Try(http.MethodPost, "/_jeton/service/"+g.named(usual)+"/_lease", encode(r), nodetest.Bearer(g.token))
		if err != nil || a.Status != http.StatusOK || json.Unmarshal([]byte(a.Body), &response) != nil {
			g.t.Errorf("a guard of %s gets no session: %v %d %.200s", g.namespace, err, a.Status, a.Body)
		}
		return response
	}
	opened := send(openingWith(key))
	send(lending.Request{Session: opened.Session, End: true})
	if opened.TLS == nil {
		return lending.Certificate{}
	}
	return *opened.TLS
}

func newPublicKey(t *testing.T, curve elliptic.Curve) []byte {
	key, err := ecdsa.GenerateKey(curve, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return marshalKey(t, &key.PublicKey)
}

func marshalKey[K *ecdsa.PublicKey | *rsa.PublicKey | ed25519.PublicKey](t *testing.T, key K) []byte {
	der, err := x509.MarshalPKIXPublicKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}
