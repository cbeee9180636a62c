package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// ReadJSONObject reads a file with one JSON object, such as the example. The node checks what is in it.
func (p *Program) ReadJSONObject(path string, limit int, example string) (json.RawMessage, error) {
	text, err := p.ReadText(path, limit)
	if err != nil {
		return nil, err
	}
	if path == "-" {
		path = "stdin"
	}
	var object json.RawMessage
	if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(text), &object)); ok {
		at, cause := jsonMistake(text, syntax)
		return nil, fmt.Errorf("%s is not JSON: line %d %s", path, 1+strings.Count(text[:at], "\n"), cause)
	}
	if object[0] != '{' {
		return nil, fmt.Errorf("%s must contain a JSON object, such as %s", path, example)
	}
	return object, nil
}

// jsonMistake returns the offset of a syntax error, and its cause in words that complete the
// sentence "line 3 …". It knows the mistakes that people make when they edit JSON.
func jsonMistake(text string, e *json.SyntaxError) (at int, cause string) {
	const space = " \t\n"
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
	case begins("//", "/*", "#"):
		return at, "has a comment, which JSON does not allow; remove it"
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
