package guard

import (
	"encoding/base64"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"jeton/internal/text/safetext"
)

// minSecret is the length below which a header's value is too likely to be a part of a path by chance.
const minSecret = 8

// secrets are the credentials in a request's headers. An imported key has no form by which a log could
// recognize it, except that the request also presents it.
type secrets []string

// secretsOf takes the service's token_header, which may be empty.
func secretsOf(h http.Header, tokenHeader string) secrets {
	var s secrets
	counts := true // only the first credential decides
	for _, name := range []string{tokenHeader, "Authorization", "X-Api-Key"} {
		for _, value := range h.Values(name) {
			s.add(value[strings.LastIndexByte(value, ' ')+1:], counts) // without its scheme
			basic := http.Request{Header: http.Header{"Authorization": {value}}}
			if user, password, ok := basic.BasicAuth(); ok {
				s.add(password, counts)
				s.add(user, counts && password == "")
			}
			counts = counts && value == ""
		}
	}
	return s
}

// add ignores a value with a slash unless it has decided. Otherwise an admitted caller could keep any path
// out of the log by sending it in a spare header.
func (s *secrets) add(value string, counts bool) {
	if len(value) >= minSecret && (counts || !strings.Contains(value, "/")) {
		*s = append(*s, value)
	}
}

// redact returns a text that the request or its upstream has chosen, without any credential.
func (s secrets) redact(text string) string {
	decoded := unescape(text)
	clean := decoded
	for _, secret := range s {
		if len(secret) > len(text) {
			continue
		}
		raw := []byte(secret)
		for _, form := range []string{unescape(secret), base64.RawStdEncoding.EncodeToString(raw), base64.RawURLEncoding.EncodeToString(raw)} {
			clean = strings.ReplaceAll(clean, form, safetext.Redacted)
		}
	}
	if clean = safetext.Redact(clean); clean != decoded {
		return clean
	}
	return text
}

var percentEscape = regexp.MustCompile(`%(?:25)*[[:xdigit:]]{2}`)

// unescape decodes percent-encoding, also if it was applied repeatedly, and leaves a stray % alone.
func unescape(text string) string {
	if !strings.Contains(text, "%") {
		return text
	}
	return percentEscape.ReplaceAllStringFunc(text, func(escape string) string {
		character, _ := url.PathUnescape("%" + escape[len(escape)-2:]) // the pattern has checked it
		return character
	})
}
