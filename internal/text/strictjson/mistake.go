package strictjson

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Mistake is a syntax error in JSON that a person wrote.
type Mistake struct {
	Offset int    // in bytes
	Line   int    // from 1
	cause  string // completes the sentence "line 3 …"
}

func (m *Mistake) Error() string { return fmt.Sprintf("line %d %s", m.Line, m.cause) }

// FindMistake returns the first syntax error, or nil if the text is JSON.
func FindMistake(text string) *Mistake {
	syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(text), new(json.RawMessage)))
	if !ok {
		return nil
	}
	at, cause := explain(text, syntax)
	return &Mistake{at, 1 + strings.Count(text[:at], "\n"), cause}
}

// explain returns the offset and the cause of a syntax error. It knows the mistakes that people make when they edit JSON.
func explain(text string, e *json.SyntaxError) (at int, cause string) {
	const space = " \t\r\n"
	if strings.HasPrefix(e.Error(), "unexpected end") {
		return len(strings.TrimRight(text, space)), "ends too early: a closing quote, bracket or brace is missing"
	}
	at = int(e.Offset) - 1
	before, rest := strings.TrimRight(text[:at], space), text[at:]
	begins := func(prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(rest, p) })
	}
	switch {
	case strings.Contains(e.Error(), "in string escape"):
		return at, `has a backslash that is not an escape; write it as \\`
	case strings.Contains(e.Error(), "in string literal"):
		return at, `has a string that is not closed, or a line break or tab in a string; write those as \n and \t`
	case strings.Contains(e.Error(), "max depth"):
		return at, "is nested too deeply"
	case strings.HasPrefix(strings.TrimLeft(text, space), "-----BEGIN"):
		return at, "is PEM, not JSON; if you need a key set (JWKS), download it from the issuer's jwks_uri, or convert the public key to one"
	case begins("//", "/*", "#"):
		return at, "has a comment, which JSON does not allow; remove it"
	case begins("```", "~~~"):
		return at, "is a Markdown code fence, which is not part of the JSON; remove it"
	case begins("}", "]") && strings.HasSuffix(before, ","):
		return len(before) - 1, "has a trailing comma before " + rest[:1] + ", which JSON does not allow; remove it"
	case begins("'", "“", "”", "„", "‘", "’"):
		return at, `has single or typographic quotes; use plain double quotes (")`
	case begins("\u00a0"):
		return at, "has a non-breaking space; replace it with a plain space"
	case begins(`"`, "{", "[") && (strings.HasSuffix(e.Error(), "key:value pair") || strings.HasSuffix(e.Error(), "array element")):
		return len(before) - 1, "lacks a comma after a value"
	}
	return at, "has an " + e.Error()
}
