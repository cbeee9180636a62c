package safetext

import (
	"bytes"
	"encoding/base64"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"jeton/internal/text/lazyregexp"
)

// Redacted stands in the place of a secret.
const Redacted = "[redacted]"

// secrets are the forms that RedactTokens recognises. The first group of a pattern is kept. A
// pattern runs only on a string that has one of its marks, and few strings do.
var secrets = []struct {
	marks   []string
	pattern *lazyregexp.Regexp
	is      func(match string) bool // nil: every match is a secret
}{
	{
		// Tokens are recognised by their first characters, so that truncated and
		// percent-encoded ones are found too. A join token continues with encoded JSON, which
		// tells it from a host called jeton1. An OAuth token continues with the top byte of a
		// time, which tells it from a word. It has 56 characters, and one that was decoded
		// from a query or a form has spaces in place of its plus signs.
		marks:   []string{"AAEAA", "jeton1.", "jeton-enroll1.", "AQE", "AQI"},
		pattern: lazyregexp.New(`()(?:(?:AAEAA|jeton(?:-enroll)?1\.eyJ)[\w+/%-]{24,}|AQ[EI][A-C](?:[\w+/% -]{47,52}[\w+/%-]*|[\w+/%-]{39,}))=*`),
	},
	{
		// A JWT: its header and its claims are both encoded JSON, which may be indented.
		marks:   []string{".ey", ".ew"},
		pattern: lazyregexp.New(`()e(?:y[JA]|w[o0])[\w-]{10,}\.e(?:y[JA]|w[o0])[\w.-]*`),
	},
	{
		marks:   []string{"asic", "ASIC"},
		pattern: lazyregexp.New(`((?i:basic)(?: |\+|%20)+)[\w+/%-]{4,}=*`),
		is:      isBasic,
	},
	{
		marks:   []string{"earer", "EARER", "piKey", "pikey", "PIKEY"},
		pattern: lazyregexp.New(`((?i:bearer|apikey)(?: |\+|%20)+)[\w+/%.~-]{20,}=*`),
	},
}

// secretParameter matches a parameter whose name says that its value is secret. A password
// has no form by which it could be recognised.
var secretParameter = lazyregexp.New(`((?:^|[?&;])(?i:[\w.%-]*(?:secret|pass(?:word|wd|phrase)?|pwd|token|api_?key|assertion)|authorization)=)[^&\s\[\]"\\]+`)

// Redact replaces the credentials in a message: those that RedactTokens finds, and query
// parameters such as client_secret. It cannot recognise a password that stands by itself.
// JSON text stays valid.
//
// Redact a message before shortening it, because the rest of a token may be too short to
// be recognised.
func Redact(s string) string {
	s = RedactTokens(s)
	if !strings.Contains(s, "=") {
		return s
	}
	return secretParameter.ReplaceAllString(s, "${1}"+Redacted)
}

// RedactTokens replaces service account tokens, access and refresh tokens, join tokens, enrollment strings,
// JWTs and the values of Authorization headers. It leaves prose such as "Basic authentication" and
// names such as "token=reader" alone.
func RedactTokens(s string) string {
	if len(s) < len("Basic YTpi") {
		return s
	}
	for _, secret := range secrets {
		if !slices.ContainsFunc(secret.marks, func(mark string) bool { return strings.Contains(s, mark) }) {
			continue
		}
		s = secret.pattern.ReplaceAllStringFunc(s, func(match string) string {
			kept := secret.pattern.FindStringSubmatch(match)[1]
			if secret.is != nil && !secret.is(match[len(kept):]) {
				return match
			}
			return kept + Redacted
		})
	}
	return s
}

// isBasic reports whether s is the base64 of USER:PASSWORD.
func isBasic(s string) bool {
	if unescaped, err := url.PathUnescape(s); err == nil {
		s = unescaped
	}
	// What precedes a decoding error is enough to judge by.
	decoded, _ := base64.RawStdEncoding.DecodeString(strings.TrimRight(s, "="))
	user, _, found := bytes.Cut(decoded, []byte(":"))
	return found && utf8.Valid(user) && !bytes.ContainsFunc(user, Hidden)
}
