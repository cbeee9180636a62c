package token

import (
	"encoding/base64"
	"errors"
	"strings"
	"unicode/utf8"
)

// MaxBearerLength is the length in bytes of the longest bearer text that ParseBearer
// accepts.
const MaxBearerLength = 4096

// bearerMagic is the prefix of the decoded text: a magic byte, the token's type, a
// reserved byte, and the version of the format.
const bearerMagic = "\x00\x01\x00\x01"

// encodedMagic is how base64 of bearerMagic begins, whatever follows it.
const encodedMagic = "AAEAA"

// Bearer is a service account token as its owner presents it.
type Bearer struct {
	Namespace string // not empty, without '/' and ':'
	Service   string // not empty, without '/' and ':'
	Name      string // keeps ValidName
	Secret    Secret
}

// ParseBearer parses the value after `Bearer ` in an Authorization header: base64
// (standard alphabet, padded or not) of bearerMagic and NAMESPACE/SERVICE/NAME:SECRET in
// UTF-8. False means that it is not a service account token at all. Apart from padding,
// each token has exactly one text.
func ParseBearer(text string) (Bearer, bool) {
	if len(text) > MaxBearerLength || !strings.HasPrefix(text, encodedMagic) {
		return Bearer{}, false
	}
	encoding := strictUnpadded
	if strings.HasSuffix(text, "=") {
		encoding = strictPadded
	}
	raw, ok := appendDecoded(make([]byte, 0, 192), encoding, text) // room on the stack for usual names
	if !ok {
		return Bearer{}, false
	}
	body, ok := strings.CutPrefix(string(raw), bearerMagic)
	if !ok || !utf8.ValidString(body) {
		return Bearer{}, false
	}
	qualified, secret, ok := strings.Cut(body, ":")
	namespace, rest, _ := strings.Cut(qualified, "/")
	service, name, _ := strings.Cut(rest, "/")
	if !ok || namespace == "" || service == "" || !ValidName(name) {
		return Bearer{}, false
	}
	return Bearer{namespace, service, name, SecretFrom(secret)}, true
}

// Encode returns the text for ParseBearer, without padding. It contains the secret.
func (b Bearer) Encode() string {
	return base64.RawStdEncoding.EncodeToString([]byte(bearerMagic + b.QualifiedName() + ":" + b.Secret.Reveal()))
}

// Account returns NAMESPACE/SERVICE, the principal of the service account.
func (b Bearer) Account() string { return b.Namespace + "/" + b.Service }

// QualifiedName returns NAMESPACE/SERVICE/NAME.
func (b Bearer) QualifiedName() string { return b.Account() + "/" + b.Name }

var errBase64 = errors.New("not canonical base64 of the standard alphabet")

var strictPadded, strictUnpadded = base64.StdEncoding.Strict(), base64.RawStdEncoding.Strict()

// decodeBase64 accepts only the text that the encoding itself produces. The standard
// decoder also accepts line breaks and ignores trailing bits.
func decodeBase64(encoding *base64.Encoding, text string) ([]byte, error) {
	b, ok := appendDecoded(nil, encoding.Strict(), text)
	if !ok {
		return nil, errBase64 // one text for all errors
	}
	return b, nil
}

// appendDecoded is decodeBase64 for a strict encoding and the caller's buffer. Line breaks would
// make the text longer than the encoding of its bytes.
func appendDecoded(to []byte, strict *base64.Encoding, text string) ([]byte, bool) {
	b, err := strict.AppendDecode(to, []byte(text))
	return b, err == nil && strict.EncodedLen(len(b)-len(to)) == len(text)
}

// NameRule is the rule for token names in the words of the API. `invalid service token
// name [NAME]. ` comes before it.
const NameRule = "service account token name must have at least 1 character and at most 256 characters " +
	"that are alphanumeric (A-Z, a-z, 0-9) or hyphen (-) or underscore (_). " +
	"It must not begin with an underscore (_)."

const maxNameLength = 256

// ValidName reports whether name follows NameRule.
func ValidName(name string) bool {
	if name == "" || len(name) > maxNameLength || name[0] == '_' {
		return false
	}
	for i := range len(name) {
		if c := name[i]; !alphanumeric(c) && c != '-' && c != '_' {
			return false
		}
	}
	return true
}

// NewName returns a random valid name of 20 characters, 120 bits, that begins with a
// letter or a digit, so that commands do not mistake it for an option.
func NewName() string {
	for {
		name := base64.RawURLEncoding.EncodeToString(random(15))
		if alphanumeric(name[0]) {
			return name
		}
	}
}

func alphanumeric(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
}
