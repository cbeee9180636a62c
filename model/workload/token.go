package workload

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/json" // unlike encoding/json, it refuses duplicate members
)

// MaxSize limits a JWT, in bytes.
const MaxSize = 16 << 10

// Leeway is how far an issuer's clock may be ahead. There is none for exp: a platform replaces a
// token long before it expires.
const Leeway = time.Minute

// IsJWT reports whether s has the outline of a JWT: a JSON object in base64url, and two more parts.
// No token that Jeton issues has it.
func IsJWT(s string) bool {
	const shortest = len("eyJhbGciOiJub25lIn0.e30.") // {"alg":"none"} and {}
	// The header's brace is followed by a quotation mark, a space or a line break.
	return len(s) >= shortest && slices.Contains([]string{"eyJ", "eyA", "ewo", "ew0"}, s[:3]) && strings.Count(s, ".") == 2
}

// Signed is a well-formed JWT. Nothing in it can be believed until Verify has accepted it.
type Signed struct {
	Header
	Registered
	jws     *jose.JSONWebSignature
	payload map[string]any
}

// Header says which keys may have signed a token.
type Header struct {
	KeyID     string // empty if the token has no kid
	Algorithm string
}

// Registered has the claims of RFC 7519 that Jeton reads. An absent one is the zero value.
type Registered struct {
	Issuer, Subject              string
	Audiences                    []string
	Expires, NotBefore, IssuedAt time.Time
}

var errMalformed = errors.New("the JWT is malformed: it must be three parts in base64url without padding, of which the first two are JSON objects")

// Parse reads a JWT in compact form. Like all errors of this package, its errors are meant for the
// token's holder.
func Parse(jwt string) (*Signed, error) {
	if len(jwt) > MaxSize {
		return nil, fmt.Errorf("the JWT is longer than %d bytes, the limit", MaxSize)
	}
	return ParseAnySize(jwt)
}

// ParseAnySize is Parse for a caller that has applied its own size limit.
func ParseAnySize(jwt string) (*Signed, error) {
	// go-jose ignores line breaks and spare bits, which would give one token countless spellings.
	for part := range strings.SplitSeq(jwt, ".") {
		if _, err := base64.RawURLEncoding.Strict().DecodeString(part); err != nil || strings.ContainsAny(part, "\r\n") {
			return nil, errMalformed
		}
	}
	jws, err := jose.ParseSignedCompact(jwt, algorithms)
	if e, ok := errors.AsType[*jose.ErrUnexpectedSignatureAlgorithm](err); ok {
		return nil, fmt.Errorf("the JWT's algorithm [%s] is not accepted: it must be one of %v", Excerpt(string(e.Got)), algorithms)
	}
	if err != nil {
		return nil, errMalformed
	}
	header := jws.Signatures[0].Header
	s := &Signed{Header: Header{header.KeyID, header.Algorithm}, jws: jws}
	payload := jws.UnsafePayloadWithoutVerification()
	decoder := json.NewDecoder(bytes.NewReader(payload))
	decoder.SetNumberType(json.UnmarshalJSONNumber) // a float64 would lose digits of an id
	var extra json.RawMessage
	if !utf8.Valid(payload) || decoder.Decode(&s.payload) != nil || s.payload == nil || !errors.Is(decoder.Decode(&extra), io.EOF) {
		return nil, errors.New("the JWT is malformed: its claims must be one JSON object in which no name is repeated")
	}
	if s.Registered, err = registeredIn(s.payload); err != nil {
		return nil, err
	}
	return s, nil
}

func registeredIn(payload map[string]any) (r Registered, err error) {
	wrong := func(claim, want string) { err = fmt.Errorf("the JWT's claim [%s] must be %s", claim, want) }
	text := func(claim string, value any) string {
		s, ok := value.(string)
		if !ok && value != nil {
			wrong(claim, "a string")
		}
		return s
	}
	date := func(claim string) time.Time {
		if payload[claim] == nil {
			return time.Time{}
		}
		const year10000 = 253402300800
		number, _ := payload[claim].(json.Number)
		seconds, err := number.Float64()
		if err != nil || seconds < 0 || seconds >= year10000 {
			wrong(claim, "a number of seconds since 1970")
			return time.Time{}
		}
		return time.UnixMilli(int64(seconds * 1000))
	}
	r.Issuer, r.Subject = text("iss", payload["iss"]), text("sub", payload["sub"])
	r.Expires, r.NotBefore, r.IssuedAt = date("exp"), date("nbf"), date("iat")
	audiences, ok := payload["aud"].([]any)
	if !ok {
		audiences = []any{payload["aud"]}
	}
	for _, value := range audiences {
		if audience := text("aud", value); audience != "" {
			r.Audiences = append(r.Audiences, audience)
		}
	}
	return r, err
}

// IssuerURLs returns the URLs of the issuers whose keys may have signed the token: its iss, and
// for a SPIFFE token, which need not have one, spiffe://DOMAIN.
func (r *Registered) IssuerURLs() []string {
	var urls []string
	if r.Issuer != "" && !strings.HasPrefix(r.Issuer, spiffeScheme) {
		urls = append(urls, CanonicalIssuer(r.Issuer))
	}
	// A trust domain speaks only for its own subjects, whatever iss says.
	if id, ok := strings.CutPrefix(r.Subject, spiffeScheme); ok {
		domain, _, _ := strings.Cut(id, "/")
		urls = append(urls, r.Subject[:len(spiffeScheme)+len(domain)])
	}
	return urls
}

// CanonicalIssuer returns the URL under which the issuer with that iss is stored. Only Google has two
// spellings.
func CanonicalIssuer(iss string) string {
	if iss == "accounts.google.com" {
		return "https://accounts.google.com"
	}
	return iss
}

const spiffeScheme = "spiffe://"

// CheckTime refuses a token that has no exp or is not valid at that time.
func (r *Registered) CheckTime(now time.Time) error {
	stamp := func(t time.Time) string { return t.UTC().Format(time.RFC3339) }
	switch {
	case r.Expires.IsZero():
		return errors.New("the JWT has no claim [exp]: a token that never expires is not accepted")
	case !now.Before(r.Expires):
		return fmt.Errorf("the JWT expired at %s (claim [exp]): get a new one", stamp(r.Expires))
	case r.NotBefore.After(now.Add(Leeway)):
		return fmt.Errorf("the JWT is not valid before %s (claim [nbf]), and it is %s: check the clocks", stamp(r.NotBefore), stamp(now))
	case r.IssuedAt.After(now.Add(Leeway)):
		return fmt.Errorf("the JWT was issued at %s (claim [iat]), but it is %s: check the clocks", stamp(r.IssuedAt), stamp(now))
	}
	return nil
}

// CheckAudience refuses a token that does not name the audience.
func (r *Registered) CheckAudience(audience string) error {
	switch {
	case slices.Contains(r.Audiences, audience):
		return nil
	case len(r.Audiences) == 0:
		return fmt.Errorf("the JWT has no claim [aud]: request a token for the audience [%s]", audience)
	}
	return fmt.Errorf("the JWT's claim [aud] is [%s]: request a token for the audience [%s]", Excerpt(strings.Join(r.Audiences, ", ")), audience)
}

// Selects reports whether the key may have signed the token. Several keys may have the same kid, and
// a token or a key may have none.
func (h Header) Selects(key Key) bool {
	algorithm := jose.SignatureAlgorithm(h.Algorithm)
	if algorithm == fullySpecifiedEdDSA {
		algorithm = jose.EdDSA
	}
	return (h.KeyID == "" || key.ID == "" || h.KeyID == key.ID) && slices.Contains(key.algorithms, algorithm)
}

// Verify reports whether the key has signed the token.
func (s *Signed) Verify(key Key) bool {
	if !s.Selects(key) {
		return false
	}
	verifier := key.public
	if public, ok := verifier.(ed25519.PublicKey); ok {
		verifier = ed25519Verifier(public)
	}
	_, err := s.jws.Verify(verifier)
	return err == nil
}

// Digest identifies the token by its payload. It leaves out the signature, because anybody can turn
// an ECDSA signature into a second valid one.
func (s *Signed) Digest() [sha256.Size]byte {
	return sha256.Sum256(s.jws.UnsafePayloadWithoutVerification())
}

// Excerpt returns a token's or an issuer's string for a message: short, and in printable ASCII.
func Excerpt(s string) string {
	const limit = 200
	if len(s) > limit {
		s = s[:limit] + "..."
	}
	quoted := strconv.QuoteToASCII(s)
	return quoted[1 : len(quoted)-1]
}
