package testissuer

import (
	"crypto/elliptic"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"math/big"
	"strings"

	"github.com/go-jose/go-jose/v4"
)

var b64 = base64.RawURLEncoding

// Unsigned returns a JWT with the algorithm none.
func Unsigned(claims Claims) string {
	return b64.EncodeToString([]byte(`{"alg":"none"}`)) + "." + b64.EncodeToString(must(json.Marshal(claims))) + "."
}

// SignWithPublicKey returns a JWT with HS256, whose secret is the issuer's public key in PEM.
func (i *Issuer) SignWithPublicKey(claims Claims) string {
	return sign("HS256", jose.JSONWebKey{Key: i.PublicKey(), KeyID: i.KeyID()}, must(json.Marshal(claims)))
}

// PublicKey returns the public half of the key that signs, in PEM.
func (i *Issuer) PublicKey() []byte {
	key := i.newest()
	return pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: must(x509.MarshalPKIXPublicKey(key.Public().Key))})
}

// SignWithOtherKey returns a JWT that names the issuer's key, but was signed with a new one.
func (i *Issuer) SignWithOtherKey(claims Claims) string {
	return Offline(i.URL, i.algorithm).SignAs(i.KeyID(), claims)
}

// Twin returns an ES256 token with the second valid signature, which anybody can derive.
func Twin(jwt string) string {
	start := strings.LastIndexByte(jwt, '.') + 1
	signature := must(b64.DecodeString(jwt[start:]))
	s := new(big.Int).SetBytes(signature[32:])
	s.Sub(elliptic.P256().Params().N, s).FillBytes(signature[32:])
	return jwt[:start] + b64.EncodeToString(signature)
}
