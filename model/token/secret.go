package token

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/safetext"
)

// MinSecretLength is the length in bytes below which a secret is refused without a
// lookup, as in Elasticsearch.
const MinSecretLength = 10

// secretSize is the entropy of a new secret in bytes: 128 bits, which cannot be guessed
// even from a fast hash.
const secretSize = 16

// Secret is the secret part of a credential. It cannot be printed or compared with ==;
// the zero value is the empty secret.
type Secret struct{ hidden }

// NewSecret returns a random secret of 128 bits as 22 characters of URL-safe
// base64 without padding.
func NewSecret() Secret { return SecretFrom(base64.RawURLEncoding.EncodeToString(random(secretSize))) }

// SecretFrom wraps a secret that a caller presented.
func SecretFrom(text string) Secret { return Secret{hide(text)} }

// Reveal returns the secret's text. Review every call: the text may only be sent to its
// owner or hashed.
func (s Secret) Reveal() string { return s.reveal() }

// TooShort reports whether the secret is below MinSecretLength.
func (s Secret) TooShort() bool { return len(s.reveal()) < MinSecretLength }

// random returns n bytes from the operating system's generator.
func random(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails: it aborts the program instead
	return b
}

const redacted = "[redacted]"

// hidden has a text that is never printed: not by fmt, slog, JSON or any other user of
// encoding.TextMarshaler.
//
// The pointer is necessary. For an unexported field, and for a verb that does not fit,
// fmt prints a struct by reflection and does not call its methods. It then prints only an
// address.
type hidden struct {
	_    [0]func() // no ==: it would compare addresses
	text *string
}

func hide(text string) hidden { return hidden{text: &text} }

func (h hidden) reveal() string {
	if h.text == nil {
		return ""
	}
	return *h.text
}

// Format writes "[redacted]" for every verb.
func (hidden) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redacted) }

// String is "[redacted]".
func (hidden) String() string { return redacted }

// LogValue is "[redacted]".
func (hidden) LogValue() slog.Value { return slog.StringValue(redacted) }

// MarshalText is "[redacted]"; encoding/json uses it too.
func (hidden) MarshalText() ([]byte, error) { return []byte(redacted), nil }

// afterScheme matches whatever follows the name of an HTTP authentication scheme.
var afterScheme = lazyregexp.New(`(\b(?i:basic|bearer|apikey) +)\S+`)

// Redact returns the text with each credential in it replaced by "[redacted]": service
// account tokens, OAuth tokens, join tokens, and what follows the name of an HTTP
// authentication scheme. Every text from a client passes through here before it is logged
// or audited, because people paste tokens where names belong. Passwords cannot be
// recognised.
func Redact(text string) string {
	text = safetext.RedactTokens(text)
	if !strings.Contains(text, " ") { // most texts need no search
		return text
	}
	return afterScheme.ReplaceAllString(text, "${1}"+redacted)
}
