// Package testissuer is an OpenID Connect issuer for tests. It signs JWTs in the forms of the
// platforms that Jeton has presets for, and serves its keys over TLS on the test's network.
package testissuer

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"jeton/internal/testing/testkit"
)

// Issuer signs with its newest key, and publishes all keys that were not withdrawn.
type Issuer struct {
	// URL is the iss of its tokens. An issuer from New serves its discovery document below it.
	URL string

	algorithm string
	server    *httptest.Server

	mu      sync.Mutex
	keys    []jose.JSONWebKey // private, the oldest first
	down    bool
	fetches int
}

// New starts an issuer that signs with RS256. It stops when the test ends.
func New(t testing.TB) *Issuer { return NewWith(t, "RS256") }

// NewWith is New with another algorithm, as for Offline.
func NewWith(t testing.TB, algorithm string) *Issuer {
	i := Offline("", algorithm)
	mux := http.NewServeMux()
	mux.HandleFunc("GET /.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		i.serve(w, must(json.Marshal(map[string]string{"issuer": i.URL, "jwks_uri": i.JWKSURL()})), 0)
	})
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) { i.serve(w, i.JWKS(), 1) })
	i.start(t, mux)
	return i
}

func (i *Issuer) start(t testing.TB, handler http.Handler) {
	i.server = testkit.Server(t, handler)
	i.URL = "https://" + i.server.Listener.Addr().String()
	i.server.StartTLS()
}

// Offline returns an issuer without a server, whose keys a test pastes. The algorithm is one of
// JWS, such as RS256 or ES256; the latter makes keys and signatures much faster.
func Offline(url, algorithm string) *Issuer {
	i := &Issuer{URL: url, algorithm: algorithm}
	i.Rotate()
	return i
}

func (i *Issuer) serve(w http.ResponseWriter, document []byte, fetches int) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.down {
		http.Error(w, "the issuer is down", http.StatusServiceUnavailable)
		return
	}
	i.fetches += fetches
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(document)
}

// JWKSURL returns the address of the key set.
func (i *Issuer) JWKSURL() string { return i.URL + "/keys" }

// CA returns the server's certificate in PEM.
func (i *Issuer) CA() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: i.server.Certificate().Raw}))
}

// SetDown makes the server respond with 503, or work again.
func (i *Issuer) SetDown(down bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.down = down
}

// Fetches returns how often the key set was served.
func (i *Issuer) Fetches() int {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.fetches
}

// JWKS returns the published key set.
func (i *Issuer) JWKS() json.RawMessage {
	i.mu.Lock()
	defer i.mu.Unlock()
	var set jose.JSONWebKeySet
	for _, key := range i.keys {
		set.Keys = append(set.Keys, key.Public())
	}
	return must(json.Marshal(set))
}

// Rotate publishes a new key, which signs from now on, and returns its kid.
func (i *Issuer) Rotate() string {
	key := jose.JSONWebKey{Key: generate(i.algorithm), KeyID: rand.Text(), Algorithm: i.algorithm, Use: "sig"}
	if strings.HasPrefix(i.URL, "spiffe://") {
		key.Algorithm, key.Use = "", "jwt-svid"
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.keys = append(i.keys, key)
	return key.KeyID
}

// WithdrawOld stops publishing all keys but the newest.
func (i *Issuer) WithdrawOld() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.keys = i.keys[len(i.keys)-1:]
}

// KeyID returns the kid of the key that signs.
func (i *Issuer) KeyID() string { return i.newest().KeyID }

func (i *Issuer) newest() jose.JSONWebKey {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.keys[len(i.keys)-1]
}

// Sign returns a JWT with the claims.
func (i *Issuer) Sign(claims Claims) string { return i.SignAs(i.KeyID(), claims) }

// SignAs is Sign with another kid in the header, or with none if kid is empty.
func (i *Issuer) SignAs(kid string, claims Claims) string {
	return i.SignPayload(kid, must(json.Marshal(claims)))
}

// SignPayload is SignAs for a payload that may be malformed.
func (i *Issuer) SignPayload(kid string, payload []byte) string {
	return sign(i.algorithm, jose.JSONWebKey{Key: i.newest().Key, KeyID: kid}, payload)
}

func sign(algorithm string, key jose.JSONWebKey, payload []byte) string {
	signer := must(jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(algorithm), Key: key}, new(jose.SignerOptions).WithType("JWT")))
	return must(must(signer.Sign(payload)).CompactSerialize())
}

func generate(algorithm string) crypto.Signer {
	curves := map[string]elliptic.Curve{"ES256": elliptic.P256(), "ES384": elliptic.P384(), "ES512": elliptic.P521()}
	if curve, ok := curves[algorithm]; ok {
		return must(ecdsa.GenerateKey(curve, rand.Reader))
	}
	if algorithm == "EdDSA" {
		_, key, err := ed25519.GenerateKey(nil)
		return must(key, err)
	}
	return must(rsa.GenerateKey(rand.Reader, 2048))
}

// must panics on an error, which only a mistake in a test can cause. Unlike Fatal, it works in any
// goroutine.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
