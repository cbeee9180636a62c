package httpapi

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"jeton/internal/text/lazyregexp"
	"jeton/model/token"
)

// requestIDHeader identifies a request in the response, the log and the audit log.
const requestIDHeader = "X-Request-Id"

// requestIDForm is the form of an id that a client may choose. For any other, the node generates
// one.
var requestIDForm = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9._:+/=-]{0,127}$`)

func requestID(h http.Header) string {
	if given := h.Values(requestIDHeader); len(given) == 1 && requestIDForm.MatchString(given[0]) && !isToken(given[0]) {
		return given[0]
	}
	return rand.Text()
}

// redacted replaces parts of a URL that may be secret.
const redacted = "[redacted]"

// AuditedURL returns the path and the parameters that the route takes. Anything else that a
// client has put there may be a secret, and so may a name that has the form of a token.
func (r *request) AuditedURL() (path, query string) {
	if r.route == nil {
		return redacted, ""
	}
	segments := strings.Split(r.route.path, "/")
	for i, s := range segments {
		name, ok := strings.CutPrefix(s, ":")
		switch value := r.segments[name]; {
		case !ok:
		case isToken(value) && (token.HasSecret(value) || strings.Contains(value, " ")):
			segments[i] = redacted
		default:
			segments[i] = url.PathEscape(value)
		}
	}
	return strings.Join(segments, "/"), r.auditedQuery()
}

func (r *request) auditedQuery() string {
	var shown []string
	unknown := false
	for name, value := range r.params {
		check, known := r.checkOf(name)
		switch {
		case !known:
			unknown = true
		case check(name, value) != nil || isToken(value):
			shown = append(shown, name+"="+redacted)
		default:
			shown = append(shown, name+"="+url.QueryEscape(value))
		}
	}
	slices.Sort(shown)
	if unknown {
		shown = append(shown, redacted)
	}
	return strings.Join(shown, "&")
}

// isToken reports whether a text is or contains a credential.
func isToken(text string) bool { return token.Redact(text) != text }
