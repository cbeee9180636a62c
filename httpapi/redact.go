package httpapi

import (
	"net/url"
	"slices"
	"strings"
	"unicode"

	"jeton/internal/text/safetext"
)

// Errors quote what a client has sent, and clients put tokens where names and values belong.
// The response then ends up in the client's log. Every error passes through here, so the code
// that words an error may quote whatever it likes.

// redactFault returns a copy of f without credentials.
func (r *request) redactFault(f *fault) *fault {
	if f == nil {
		return nil
	}
	clean := *f
	clean.reason = r.redact(f.reason)
	if clean.reason != f.reason {
		clean.details = nil // they could repeat the credential
	}
	clean.extra, clean.whole = r.redactMembers(f.extra), r.redactMembers(f.whole)
	clean.cause, clean.root = r.redactFault(f.cause), r.redactFault(f.root)
	return &clean
}

func (r *request) redactMembers(o object) object {
	o = slices.Clone(o)
	for i, m := range o {
		if s, ok := m.value.(string); ok {
			o[i].value = r.redact(s)
		}
	}
	return o
}

// redact removes credentials from a message about the request.
func (r *request) redact(message string) string {
	message = safetext.Redact(message)
	// An OAuth token may contain slashes and plus signs. It then becomes several names in a path,
	// or several roles in a scope, and a message may quote one that is no longer recognisable.
	if path, err := url.PathUnescape(r.path); err == nil {
		message = redactParts(message, path, "/")
	}
	return redactParts(message, r.form.Get("scope"), " ")
}

// minTokenPart is the length from which a part of a token is redacted. A shorter one gives little
// away, and may be a word of the message.
const minTokenPart = 8

// redactParts removes from message the elements of list that are parts of a token.
func redactParts(message, list, separator string) string {
	clean := safetext.RedactTokens(list)
	if clean == list {
		return message
	}
	for part := range strings.SplitSeq(list, separator) {
		// The words of a route that follow a token have no capitals.
		if len(part) >= minTokenPart && !strings.Contains(clean, part) && strings.ContainsFunc(part, unicode.IsUpper) {
			message = strings.ReplaceAll(message, part, safetext.Redacted)
		}
	}
	return message
}
