package workload

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-jose/go-jose/v4"
)

// MaxKeys limits the usable keys of a set. A token without a kid is tried with each of them.
const MaxKeys = 100

// Shorter RSA keys can be broken, and longer ones make each bad signature expensive.
const minRSABits, maxRSABits = 2048, 8192

// ErrNoKeys means that a key set is well-formed, but has no key that can verify a JWT.
var ErrNoKeys = errors.New("the key set has no public signing key")

// Key is a public key that verifies JWTs.
type Key struct {
	ID         string          // the kid, which may be empty
	Thumbprint string          // RFC 7638, with SHA-256, in base64url
	JWK        json.RawMessage // only the public key, its kid and its alg; ParseKey reads it

	public     crypto.PublicKey
	algorithms []jose.SignatureAlgorithm
}

// keyPurpose has the members of a JWK that say what it may be used for. go-jose ignores them.
type keyPurpose struct {
	Type       string   `json:"kty"`
	ID         string   `json:"kid"`
	Use        string   `json:"use"`
	Operations []string `json:"key_ops"`
	Private    string   `json:"d"`
}

// The uses of keys in a SPIFFE bundle.
const useJWTSVID, useX509SVID = "jwt-svid", "x509-svid"

// ParseKeySet reads a JWK set or a SPIFFE bundle. It returns the usable keys in a canonical order,
// and a reason for each key that it skipped: one key of an unknown type must not disable the rest.
func ParseKeySet(data []byte) (keys []Key, skipped []string, err error) {
	var set struct {
		Keys     []json.RawMessage `json:"keys"`
		Sequence json.RawMessage   `json:"spiffe_sequence"`
	}
	if err := json.Unmarshal(data, &set); err != nil || set.Keys == nil {
		return nil, nil, errors.New(`a key set must be a JSON object with the array "keys"`)
	}
	bundle := set.Sequence != nil
	purposes := make([]keyPurpose, len(set.Keys))
	for i, jwk := range set.Keys {
		p := &purposes[i]
		_ = json.Unmarshal(jwk, p) // ParseKey reports a malformed key
		if p.Private != "" {
			return nil, nil, fmt.Errorf("key %d of the key set is a private key: replace it at the issuer, and use only public keys", i+1)
		}
		bundle = bundle || p.Use == useJWTSVID || p.Use == useX509SVID
	}
	for i, jwk := range set.Keys {
		key, err := ParseKey(jwk)
		if err == nil && bundle && purposes[i].Use != useJWTSVID {
			err = errors.New("in a SPIFFE bundle, its use must be " + useJWTSVID)
		}
		switch {
		case err != nil:
			skipped = append(skipped, fmt.Sprintf("key %d (kid [%s]): %v", i+1, Excerpt(purposes[i].ID), err))
		case slices.ContainsFunc(keys, func(k Key) bool { return bytes.Equal(k.JWK, key.JWK) }):
		case len(keys) == MaxKeys:
			return nil, nil, fmt.Errorf("the key set has more than %d signing keys, the limit", MaxKeys)
		default:
			keys = append(keys, key)
		}
	}
	switch {
	case len(keys) == 0 && len(skipped) > 0:
		return nil, skipped, fmt.Errorf("%w: %s", ErrNoKeys, skipped[0])
	case len(keys) == 0:
		return nil, nil, ErrNoKeys
	}
	slices.SortFunc(keys, func(a, b Key) int { return cmp.Or(strings.Compare(a.ID, b.ID), bytes.Compare(a.JWK, b.JWK)) })
	return keys, skipped, nil
}

// ParseKey reads one JWK. It refuses a key that is not meant or not fit to verify signatures.
func ParseKey(jwk []byte) (Key, error) {
	var purpose keyPurpose
	if json.Unmarshal(jwk, &purpose) != nil {
		return Key{}, errors.New("it is not a JWK")
	}
	if !slices.Contains([]string{"", "sig", useJWTSVID}, purpose.Use) || purpose.Operations != nil && !slices.Contains(purpose.Operations, "verify") {
		return Key{}, errors.New("its use or key_ops does not allow verifying JWTs")
	}
	if purpose.Private != "" {
		return Key{}, errors.New("it is a private key")
	}
	if purpose.Type == "oct" {
		return Key{}, errKeyType
	}
	parsed, err := readPublicKey(jwk)
	if err != nil {
		return Key{}, fmt.Errorf("it cannot be read: %s", Excerpt(strings.TrimPrefix(err.Error(), "go-jose/go-jose: ")))
	}
	algorithms, err := algorithmsOf(parsed.Key)
	if err != nil {
		return Key{}, err
	}
	if parsed.Algorithm == string(fullySpecifiedEdDSA) {
		parsed.Algorithm = string(jose.EdDSA) // the same algorithm, under the name that stored keys have
	}
	if alg := jose.SignatureAlgorithm(parsed.Algorithm); alg != "" {
		if !slices.Contains(algorithms, alg) {
			return Key{}, fmt.Errorf("its alg [%s] is not a signature algorithm for this key", Excerpt(parsed.Algorithm))
		}
		algorithms = []jose.SignatureAlgorithm{alg}
	}
	public := jose.JSONWebKey{Key: parsed.Key, KeyID: parsed.KeyID, Algorithm: parsed.Algorithm}
	canonical, err := public.MarshalJSON()
	if err != nil {
		return Key{}, err
	}
	thumbprint, err := public.Thumbprint(crypto.SHA256)
	if err != nil {
		return Key{}, err
	}
	return Key{parsed.KeyID, base64.RawURLEncoding.EncodeToString(thumbprint), canonical, parsed.Key, algorithms}, nil
}

// fullySpecifiedEdDSA is the name that RFC 9864 gives to EdDSA with an Ed25519 key. go-jose does not know it.
const fullySpecifiedEdDSA jose.SignatureAlgorithm = "Ed25519"

// ed25519Verifier verifies signatures under both names.
type ed25519Verifier ed25519.PublicKey

// VerifyPayload implements jose.OpaqueVerifier. Header.Selects has checked the algorithm.
func (key ed25519Verifier) VerifyPayload(payload, signature []byte, _ jose.SignatureAlgorithm) error {
	if !ed25519.Verify(ed25519.PublicKey(key), payload, signature) {
		return jose.ErrCryptoFailure
	}
	return nil
}

var (
	rsaAlgorithms = []jose.SignatureAlgorithm{jose.RS256, jose.RS384, jose.RS512, jose.PS256, jose.PS384, jose.PS512}
	// algorithms has neither none nor HMAC, for which a public key would serve as the secret.
	algorithms = append(slices.Clone(rsaAlgorithms), jose.ES256, jose.ES384, jose.ES512, jose.EdDSA, fullySpecifiedEdDSA)
)

// Algorithms returns the names of the accepted signature algorithms.
func Algorithms() (names []string) {
	for _, a := range algorithms {
		names = append(names, string(a))
	}
	return names
}

func algorithmsOf(key crypto.PublicKey) ([]jose.SignatureAlgorithm, error) {
	switch key := key.(type) {
	case *rsa.PublicKey:
		if bits := key.N.BitLen(); bits < minRSABits || bits > maxRSABits {
			return nil, fmt.Errorf("it has %d bits, but an RSA key needs %d to %d", bits, minRSABits, maxRSABits)
		}
		return rsaAlgorithms, nil
	case *ecdsa.PublicKey:
		byBits := map[int]jose.SignatureAlgorithm{256: jose.ES256, 384: jose.ES384, 521: jose.ES512}
		return []jose.SignatureAlgorithm{byBits[key.Params().BitSize]}, nil
	case ed25519.PublicKey:
		return []jose.SignatureAlgorithm{jose.EdDSA}, nil
	}
	return nil, errKeyType
}

var errKeyType = errors.New("it is not a public RSA, EC or Ed25519 key")
