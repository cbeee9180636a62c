package workload

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"maps"
	"math/big"
	"testing"

	"github.com/go-jose/go-jose/v4"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// keyWithLeadingZero returns a key whose x is shorter if it is written as a number.
func keyWithLeadingZero() *ecdsa.PrivateKey {
	for {
		if key := must(ecdsa.GenerateKey(elliptic.P521(), rand.Reader)); must(key.PublicKey.Bytes())[1] == 0 {
			return key
		}
	}
}

func TestAGoodKeyIsReadHoweverItsIssuerWritesIt(t *testing.T) {
	type members = map[string]any
	for kind, private := range map[string]crypto.Signer{
		"RSA": must(rsa.GenerateKey(rand.Reader, 2048)), "EC": keyWithLeadingZero(), "OKP": ed25519.NewKeyFromSeed(make([]byte, 32)),
	} {
		clean := must(json.Marshal(jose.JSONWebKey{Key: private.Public(), KeyID: "a"}))
		template := &x509.Certificate{SerialNumber: big.NewInt(0x12345678)}
		der := must(x509.CreateCertificate(rand.Reader, template, template, private.Public(), private))
		negative := bytes.Replace(der, []byte{2, 4, 0x12, 0x34}, []byte{2, 4, 0x92, 0x34}, 1)
		with := func(more members) (m members) {
			if err := json.Unmarshal(clean, &m); err != nil {
				t.Fatal(err)
			}
			maps.Copy(m, more)
			return m
		}
		respelled := func(spell func([]byte) string) members {
			m := with(nil)
			for _, name := range []string{"n", "e", "x", "y"} {
				if text, ok := m[name].(string); ok {
					m[name] = spell(must(base64.RawURLEncoding.DecodeString(text)))
				}
			}
			return m
		}
		spellings := map[string]members{
			"a negative serial number":    with(members{"x5c": [][]byte{negative}}),
			"a broken certificate":        with(members{"x5c": []string{"MIIB"}}),
			"odd thumbprints":             with(members{"x5c": [][]byte{der}, "x5t": "AB:CD", "x5t#S256": "YQ==", "x5u": "%"}),
			"only a certificate":          {"kty": kind, "kid": "a", "x5c": [][]byte{der}},
			"only an odd certificate":     {"kty": kind, "kid": "a", "x5c": [][]byte{negative}},
			"a certificate without array": {"kty": kind, "kid": "a", "x5c": der},
			"padding":                     respelled(base64.URLEncoding.EncodeToString),
			"standard base64":             respelled(base64.StdEncoding.EncodeToString),
		}
		if kind != "OKP" { // its x is not a number
			spellings["a sign byte"] = respelled(func(b []byte) string { return base64.RawURLEncoding.EncodeToString(append([]byte{0}, b...)) })
			spellings["no leading zero"] = respelled(func(b []byte) string { return base64.RawURLEncoding.EncodeToString(bytes.TrimLeft(b, "\x00")) })
		}
		want := must(ParseKey(clean))
		for name, jwk := range spellings {
			if got, err := ParseKey(must(json.Marshal(jwk))); err != nil || !bytes.Equal(got.JWK, want.JWK) || got.Thumbprint != want.Thumbprint {
				t.Errorf("%s with %s: %s, %v", kind, name, got.JWK, err)
			}
		}
		for name, jwk := range map[string]any{
			"a private key":             jose.JSONWebKey{Key: private},
			"only a broken certificate": members{"kty": kind, "x5c": []string{"MIIB"}},
			"no certificate":            members{"kty": kind, "x5c": []string{}},
			"a key for encryption":      members{"kty": kind, "use": "enc", "x5c": [][]byte{der}},
		} {
			if _, err := ParseKey(must(json.Marshal(jwk))); err == nil {
				t.Errorf("%s: %s is accepted", kind, name)
			}
		}
	}
}
