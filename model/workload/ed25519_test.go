package workload

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestEd25519IsAnotherNameForEdDSA(t *testing.T) {
	encode := base64.RawURLEncoding.EncodeToString
	private, stranger := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), ed25519.NewKeyFromSeed([]byte(strings.Repeat("x", ed25519.SeedSize)))
	sign := func(key ed25519.PrivateKey, algorithm string) string {
		text := encode(fmt.Appendf(nil, `{"alg":%q}`, algorithm)) + "." + encode(fmt.Appendf(nil, `{"aud":%q,"exp":%d}`, audience, time.Now().Add(time.Hour).Unix()))
		return text + "." + encode(ed25519.Sign(key, []byte(text)))
	}
	for _, ofKey := range []string{"Ed25519", "EdDSA", ""} {
		keys, _, err := ParseKeySet(fmt.Appendf(nil, `{"keys":[{"kty":"OKP","crv":"Ed25519","alg":%q,"x":%q}]}`, ofKey, encode(private[ed25519.SeedSize:])))
		if err != nil || strings.Contains(string(keys[0].JWK), `"alg":"Ed25519"`) { // earlier releases could not read it
			t.Fatalf("a key with the alg %q: %v, %v", ofKey, keys, err)
		}
		for _, ofToken := range []string{"Ed25519", "EdDSA"} {
			if err := judge(sign(private, ofToken), keys); err != nil {
				t.Errorf("%s with a key for %q: %v", ofToken, ofKey, err)
			}
			if judge(sign(stranger, ofToken), keys) == nil || judge(sign(private, "ES256"), keys) == nil {
				t.Errorf("a key for %q verifies another key's signature, or another algorithm", ofKey)
			}
		}
	}
}
