package rolemapping

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode"
)

// Audience is the common form of rules: a person needs one of the groups or usernames, and every claim.
type Audience struct {
	Groups, Usernames []string
	Claims            []string // NAME=VALUE; a nested name begins with a dot
}

// ruleJSON is a rule as it is written.
type ruleJSON struct {
	Any    []ruleJSON           `json:"any,omitzero"`
	All    []ruleJSON           `json:"all,omitzero"`
	Except json.RawMessage      `json:"except,omitempty"`
	Field  map[string]valueList `json:"field,omitempty"`
}

// valueList also reads a single value as a list.
type valueList []json.RawMessage

func (l *valueList) UnmarshalJSON(text []byte) error {
	if text[0] != '[' {
		text = slices.Concat([]byte("["), text, []byte("]"))
	}
	return json.Unmarshal(text, (*[]json.RawMessage)(l))
}

// Rules returns the audience's rules, or nil if it is empty.
func (a Audience) Rules() (json.RawMessage, error) {
	claims, literals := map[string]valueList{}, map[string]valueList{}
	for _, claim := range a.Claims {
		name, value, _ := strings.Cut(claim, "=")
		if name == "" || value == "" {
			return nil, errors.New("a claim must have the form NAME=VALUE, such as hd=example.com")
		}
		field := ClaimField(name)
		if path, nested := strings.CutPrefix(name, "."); nested {
			field = NestedField(path)
		}
		claims[field] = append(claims[field], quoted(value)...)
		// Text cannot say whether 42 or true is a string, so it matches both.
		if value == "true" || value == "false" || json.Valid([]byte(value)) && strings.ContainsAny(value[:1], "-0123456789") {
			literals[field] = append(literals[field], json.RawMessage(value))
		}
	}
	for field := range literals {
		claims[field] = append(claims[field], literals[field]...)
	}
	all := fieldRules(claims)
	switch either := fieldRules(map[string]valueList{Groups: quoted(a.Groups...), Username: quoted(a.Usernames...)}); len(either) {
	case 1:
		all = append(all, either[0])
	case 2:
		all = append(all, ruleJSON{Any: either})
	}
	switch len(all) {
	case 0:
		return nil, nil
	case 1:
		return json.Marshal(all[0])
	}
	return json.Marshal(ruleJSON{All: all})
}

func fieldRules(fields map[string]valueList) (rules []ruleJSON) {
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if fields[name] != nil {
			rules = append(rules, ruleJSON{Field: map[string]valueList{name: fields[name]}})
		}
	}
	return rules
}

func quoted(values ...string) (list valueList) {
	for _, value := range values {
		text, _ := json.Marshal(value) // a string cannot fail
		list = append(list, text)
	}
	return list
}

// AudienceOf is the reverse of Rules. It reports whether the audience, written as lines, says all that the rules do.
func AudienceOf(rules json.RawMessage) (a Audience, ok bool) {
	var r ruleJSON
	if json.Unmarshal(rules, &r) != nil {
		return a, false
	}
	a.collect(r)
	rebuilt, err := a.Rules()
	return a, err == nil && SameRules(rules, rebuilt)
}

func (a *Audience) collect(r ruleJSON) {
	for _, part := range slices.Concat(r.All, r.Any) {
		a.collect(part)
	}
	for name, values := range r.Field {
		f, _ := parseField(name)
		for _, value := range values {
			var text string
			switch err := json.Unmarshal(value, &text); {
			case err != nil || text == "" || text != strings.TrimSpace(text) || strings.ContainsFunc(text, unicode.IsControl): // no line holds it
			case name == Groups:
				a.Groups = append(a.Groups, text)
			case name == Username:
				a.Usernames = append(a.Usernames, text)
			case f.claim != strings.TrimSpace(f.claim) || strings.ContainsFunc(f.claim, unicode.IsControl):
			case f.nested:
				a.Claims = append(a.Claims, "."+f.claim+"="+text)
			default:
				a.Claims = append(a.Claims, f.claim+"="+text)
			}
		}
	}
}

// SameRules reports whether two rules differ at most in their spaces, and in brackets around a single value.
func SameRules(a, b json.RawMessage) bool {
	normal := func(text json.RawMessage) []byte {
		var r ruleJSON
		if json.Unmarshal(text, &r) != nil {
			return text
		}
		text, _ = json.Marshal(r) // it was JSON
		return text
	}
	return bytes.Equal(normal(a), normal(b))
}
