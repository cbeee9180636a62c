package token

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/safetext"
)

// HasSecret reports whether a text may contain a credential or a part of one. Unlike Redact, it
// decodes what begins like a token, so it is false for a name that only resembles one.
func HasSecret(text string) bool {
	if safetext.RedactTokens(text) == text {
		return false
	}
	others := lookalikes.Replace(text) // it can have only other kinds of credentials
	return tokenAt(text) >= 0 || safetext.RedactTokens(others) != others
}

var (
	lookalikes  = strings.NewReplacer(encodedMagic, "xxxxx", "AQE", "xxx", "AQI", "xxx")
	fromURLSafe = strings.NewReplacer("-", "+", "_", "/")
)

// RedactName is Redact for the name of something that exists. Nobody may act unseen by choosing a
// name, so in place of a token it leaves a short hash, by which a search finds the name's events.
func RedactName(name string) string {
	if !HasSecret(name) {
		return name
	}
	if i := tokenAt(name); i >= 0 {
		sum := sha256.Sum256([]byte(name[i:]))
		return fmt.Sprintf("%s#%x", Redact(name), sum[:4])
	}
	return Redact(name) // the hash of a password would help to guess it
}

// The beginning of a decoded service token, and one that ends before the secret.
var (
	beginsAsBearer = lazyregexp.New(`^` + bearerMagic + `[\w/:-]{6}`)
	onlyNames      = lazyregexp.New(`^` + bearerMagic + `[\w/-]*$`)
)

// tokenAt returns where a service token or an OAuth token may begin, or -1.
func tokenAt(text string) int {
	const head = 12 // bytes that tell a token from a name
	for i := range len(text) {
		rest := text[i:min(len(text), i+MaxBearerLength)]
		bearer := strings.HasPrefix(rest, encodedMagic)
		if !bearer && !strings.HasPrefix(rest, "AQE") && !strings.HasPrefix(rest, "AQI") {
			continue
		}
		start := rest[:min(len(rest), base64.RawStdEncoding.EncodedLen(head))]
		raw, err := base64.RawStdEncoding.DecodeString(fromURLSafe.Replace(start))
		switch {
		case err != nil: // escaped or damaged, so it cannot be judged
			return i
		case len(raw) < head:
		case bearer && beginsAsBearer.Match(raw):
			if whole, err := base64.RawStdEncoding.DecodeString(rest[:len(rest)&^3]); err != nil || !onlyNames.Match(whole) {
				return i
			}
		case !bearer:
			// An OAuth token continues with the time of its creation.
			made := time.UnixMilli(int64(binary.BigEndian.Uint64(raw) & (1<<(8*oauthTimeSize) - 1)))
			if _, whole := ParseOAuth(SecretFrom(rest)); whole || made.Year() >= 2020 && made.Year() < 2060 {
				return i
			}
		}
	}
	return -1
}
