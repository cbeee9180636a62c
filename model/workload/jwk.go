package workload

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"strings"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/json"
)

// publicMembers are the members of a JWK that make up a public key. go-jose gets only these, because
// it refuses a good key for a fault in its certificate or thumbprints, on which nothing here relies.
type publicMembers struct {
	Type      string `json:"kty"`
	ID        string `json:"kid,omitempty"`
	Algorithm string `json:"alg,omitempty"`
	Curve     string `json:"crv,omitempty"`
	N         string `json:"n,omitempty"`
	E         string `json:"e,omitempty"`
	X         string `json:"x,omitempty"`
	Y         string `json:"y,omitempty"`
}

// coordinateSizes are in bytes, by curve.
var coordinateSizes = map[string]int{"P-256": 32, "P-384": 48, "P-521": 66}

// readPublicKey reads a JWK as issuers really write it.
func readPublicKey(jwk []byte) (key jose.JSONWebKey, err error) {
	var m struct {
		publicMembers
		Certificates json.RawMessage `json:"x5c"`
	}
	if err := json.Unmarshal(jwk, &m); err != nil {
		return key, err
	}
	if m.N+m.X == "" && m.Certificates != nil {
		public, err := keyOfCertificate(m.Certificates)
		return jose.JSONWebKey{Key: public, KeyID: m.ID, Algorithm: m.Algorithm}, err
	}
	for _, member := range []*string{&m.N, &m.E, &m.X, &m.Y} {
		value, err := decodeBase64(*member)
		if err != nil {
			return key, err
		}
		// Some issuers write a coordinate like any number: with a sign byte, or without leading zeros.
		if number, size := bytes.TrimLeft(value, "\x00"), coordinateSizes[m.Curve]; len(number) > 0 && len(number) <= size {
			value = append(make([]byte, size-len(number), size), number...)
		}
		*member = base64.RawURLEncoding.EncodeToString(value)
	}
	strict, err := json.Marshal(m.publicMembers)
	if err == nil {
		err = key.UnmarshalJSON(strict)
	}
	return key, err
}

var toBase64URL = strings.NewReplacer("+", "-", "/", "_", "=", "", " ", "")

// decodeBase64 accepts both alphabets, with or without padding and line breaks.
func decodeBase64(text string) ([]byte, error) {
	return base64.RawURLEncoding.DecodeString(toBase64URL.Replace(text))
}

// keyOfCertificate returns the key of the first certificate in x5c. It reads no other field, because
// x509.ParseCertificate refuses oddities such as a negative serial number.
func keyOfCertificate(x5c json.RawMessage) (crypto.PublicKey, error) {
	var first string
	var chain []string
	if json.Unmarshal(x5c, &first) != nil && json.Unmarshal(x5c, &chain) == nil && len(chain) > 0 {
		first = chain[0]
	}
	var certificate struct {
		Signed struct {
			Version                                           int `asn1:"optional,explicit,tag:0"`
			Serial, Algorithm, Issuer, Validity, Subject, Key asn1.RawValue
		}
	}
	der, err := decodeBase64(first)
	if err == nil {
		_, err = asn1.Unmarshal(der, &certificate)
	}
	if err != nil {
		return nil, errors.New("it has neither a key nor a readable certificate in x5c")
	}
	return x509.ParsePKIXPublicKey(certificate.Signed.Key.FullBytes)
}
