package workload

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"jeton/internal/testing/testissuer"
)

const audience = "https://jeton.example"

func keysOf(t testing.TB, issuer *testissuer.Issuer) []Key {
	t.Helper()
	keys, _, err := ParseKeySet(issuer.JWKS())
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

// judge makes every check that does not depend on a trust.
func judge(jwt string, keys []Key) error {
	signed, err := Parse(jwt)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(keys, signed.Verify) {
		return errors.New("no key has signed it")
	}
	return errors.Join(signed.CheckTime(time.Now()), signed.CheckAudience(audience))
}

func TestEveryAsymmetricAlgorithmIsVerifiedWithOrWithoutAKid(t *testing.T) {
	for _, algorithm := range []string{"RS256", "PS384", "ES256", "ES384", "ES512", "EdDSA"} {
		issuer := testissuer.Offline("https://issuer.example", algorithm)
		issuer.Rotate()
		claims := issuer.GitHub(audience)
		for _, jwt := range []string{issuer.Sign(claims), issuer.SignAs("", claims)} {
			if err := judge(jwt, keysOf(t, issuer)); err != nil || !IsJWT(jwt) {
				t.Errorf("%s: %v", algorithm, err)
			}
		}
	}
}

func TestBadTokensAreRefusedWithTheReason(t *testing.T) {
	issuer := testissuer.Offline("https://issuer.example", "ES256")
	claims, keys := issuer.GitHub(audience), keysOf(t, issuer)
	good, now := issuer.Sign(claims), time.Now().Unix()
	payload := func(text string) string { return issuer.SignPayload(issuer.KeyID(), []byte(text)) }
	for name, c := range map[string]struct{ jwt, want string }{
		"another key":               {issuer.SignWithOtherKey(claims), "no key"},
		"another kid":               {issuer.SignAs("other", claims), "no key"},
		"none":                      {testissuer.Unsigned(claims), "algorithm [none]"},
		"HS256 with the public key": {issuer.SignWithPublicKey(claims), "algorithm [HS256]"},
		"expired":                   {issuer.Sign(claims.With("exp", now-1)), "expired at"},
		"exp 0":                     {issuer.Sign(claims.With("exp", 0)), "expired at 1970"},
		"no exp":                    {issuer.Sign(claims.Without("exp")), "no claim [exp]"},
		"exp null":                  {issuer.Sign(claims.With("exp", nil)), "no claim [exp]"},
		"exp as a string":           {issuer.Sign(claims.With("exp", fmt.Sprint(now+60))), "[exp] must be a number"},
		"exp beyond any date":       {issuer.Sign(claims.With("exp", 1e30)), "[exp] must be a number"},
		"not yet valid":             {issuer.Sign(claims.With("nbf", now+120)), "not valid before"},
		"issued in the future":      {issuer.Sign(claims.With("iat", now+120)), "check the clocks"},
		"another audience":          {issuer.Sign(claims.With("aud", audience+"/")), "for the audience [" + audience + "]"},
		"no audience":               {issuer.Sign(claims.With("aud", []string{})), "no claim [aud]"},
		"a number as the audience":  {issuer.Sign(claims.With("aud", []any{audience, 1})), "[aud] must be a string"},
		"oversized":                 {issuer.Sign(claims.With("pad", strings.Repeat("x", MaxSize))), "longer than"},
		"a repeated claim":          {payload(`{"sub":"a","sub":"b"}`), "malformed"},
		"a repeated nested claim":   {payload(`{"k":{"namespace":"a","namespace":"b"}}`), "malformed"},
		"two objects":               {payload(`{}{}`), "malformed"},
		"null":                      {payload(`null`), "malformed"},
		"invalid UTF-8":             {payload("{\"sub\":\"\xff\"}"), "malformed"},
		"a line break":              {good[:50] + "\n" + good[50:], "malformed"},
		"spare bits":                {good[:len(good)-1] + string(good[len(good)-1]+1), "malformed"},
		"padding":                   {good + "==", "malformed"},
	} {
		if err := judge(c.jwt, keys); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
	for name, claims := range map[string]testissuer.Claims{
		"a clock that is ahead": claims.At(time.Now().Add(30 * time.Second)),
		"several audiences":     claims.With("aud", []string{"other", audience}),
		"a fraction":            claims.With("exp", float64(now)+60.5),
	} {
		if err := judge(issuer.Sign(claims), keys); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestATrustDomainSpeaksOnlyForItsSubjects(t *testing.T) {
	for _, c := range []struct{ iss, sub, want string }{
		{"https://a.example/", "x", "https://a.example/"},
		{"", "spiffe://a.example/web", "spiffe://a.example"},
		{"https://a.example", "spiffe://a.example/web", "https://a.example spiffe://a.example"},
		{"spiffe://b.example", "spiffe://a.example/web", "spiffe://a.example"},
		{"", "x", ""},
	} {
		if got := strings.Join((&Registered{Issuer: c.iss, Subject: c.sub}).IssuerURLs(), " "); got != c.want {
			t.Errorf("iss %q and sub %q: %q, want %q", c.iss, c.sub, got, c.want)
		}
	}
}

func TestAKeySetIsReadKeyByKey(t *testing.T) {
	jwk := func(members string) string {
		key := keysOf(t, testissuer.Offline("spiffe://a.example", "ES256"))[0]
		return "{" + members + string(key.JWK[1:])
	}
	weak, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		t.Fatal(err)
	}
	weakJWK, _ := json.Marshal(jose.JSONWebKey{Key: &weak.PublicKey})
	private, _ := json.Marshal(jose.JSONWebKey{Key: weak})
	set := func(keys ...string) []byte { return []byte(`{"keys":[` + strings.Join(keys, ",") + `]}`) }
	good := jwk("")
	unusable := []string{
		`{"kty":"future"}`, `7`, `null`, string(weakJWK), `{"kty":"oct","k":"` + base64.RawURLEncoding.EncodeToString(make([]byte, 32)) + `"}`,
		jwk(`"use":"enc",`), jwk(`"key_ops":["encrypt"],`), jwk(`"alg":"RS256",`), jwk(`"alg":"ES384",`),
	}
	if keys, skipped, err := ParseKeySet(set(append(unusable, good, good)...)); len(keys) != 1 || len(skipped) != len(unusable) || string(keys[0].JWK) != good {
		t.Errorf("%d keys, skipped %q, %v", len(keys), skipped, err)
	}
	if _, _, err := ParseKeySet(set(unusable...)); !errors.Is(err, ErrNoKeys) {
		t.Errorf("without a usable key: %v", err)
	}
	if keys, _, err := ParseKeySet(set(jwk(`"use":"x509-svid",`), jwk(`"use":"jwt-svid",`), good)); len(keys) != 1 {
		t.Errorf("a SPIFFE bundle: %d keys, %v", len(keys), err)
	}
	var many []string
	for range MaxKeys + 1 {
		many = append(many, jwk(""))
	}
	for want, data := range map[string][]byte{"private key": set(good, string(private)), "more than": set(many...), "JSON object": []byte(good)} {
		if _, _, err := ParseKeySet(data); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func TestAKeyVerifiesOnlyTheAlgorithmThatItNames(t *testing.T) {
	issuer := testissuer.Offline("https://issuer.example", "PS256")
	keys, _, err := ParseKeySet([]byte(strings.Replace(string(issuer.JWKS()), "PS256", "RS256", 1)))
	if err != nil || judge(issuer.Sign(issuer.GitHub(audience)), keys) == nil {
		t.Errorf("a key for RS256 has verified PS256, or %v", err)
	}
}
