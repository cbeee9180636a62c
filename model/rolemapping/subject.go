package rolemapping

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"jeton/internal/text/lazyregexp"
	"jeton/internal/text/safetext"
	"jeton/model/person"
)

// Subject is a person in one session, as rules see them. It reads each field once, however many rules
// name it. It is not safe for concurrent use.
type Subject struct {
	claims  *person.Claims
	session *person.Session
	fields  map[field]*facts
}

// NewSubject combines the claims of a person's last sign-in with what a session remembers of its own.
// session is nil for one that an earlier release began.
func NewSubject(claims *person.Claims, session *person.Session) *Subject {
	return &Subject{claims, session, map[field]*facts{}}
}

// value is a string, a number or a boolean.
type value struct {
	text     string
	isString bool
}

// facts are what Jeton knows about one field of a person.
type facts struct {
	values []value
	// extra values can exclude the person, but give no role. whyExtra says where they are from.
	extra    []value
	whyExtra string
	// gap says why the person may have further values. It is empty if they have none.
	gap string
	// null is set if the field has no value, as far as a rule with null is concerned.
	null bool
	// joined is set if the only value may be a list in one string, and spaced if spaces may divide it.
	joined, spaced bool

	set       map[value]bool // of values
	spellings []spelled      // of values and extra; nil until a rule needs them
}

func (s *Subject) facts(f field) *facts {
	known := s.fields[f]
	if known == nil {
		known = s.read(f)
		known.set = make(map[value]bool, len(known.values))
		for _, v := range known.values {
			known.set[v] = true
		}
		s.fields[f] = known
	}
	return known
}

func (f *facts) spelled() []spelled {
	if f.spellings == nil {
		for _, v := range f.values {
			f.spellings = append(f.spellings, spell(v, f.spaced))
		}
		for _, v := range f.extra {
			f.spellings = append(f.spellings, spell(v, len(f.extra) == 1))
		}
	}
	return f.spellings
}

func (s *Subject) read(f field) *facts {
	c := s.claims
	switch {
	case f.name == Username && c.NameFallback:
		return &facts{gap: "the claim [email] is missing, and a name from a different claim counts only if the setting claims.principal names that claim"}
	case f.name == Username && c.NameUnverified:
		return &facts{gap: "the name is an address that the provider has not verified"}
	case f.name == Username:
		known := &facts{values: stringValues(c.Name), whyExtra: "is only in userinfo"}
		if slices.Equal(known.values, decode(c.Other["email"])) {
			known.extra = decode(c.Extra["email"])
		}
		return known
	case f.name == realmName:
		return &facts{values: stringValues(c.Realm)}
	case f.name == dn:
		return &facts{gap: "people from the provider have no [dn]", null: true}
	case f.name == Groups:
		return s.groups()
	case f.claim == "iss":
		return &facts{values: stringValues(c.Issuer)}
	case f.claim == "sub":
		return &facts{values: stringValues(c.Subject)}
	}
	return s.claim(f)
}

func (s *Subject) groups() *facts {
	c := s.claims
	known := &facts{values: stringValues(c.Groups...), extra: stringValues(c.ExtraGroups...), null: c.GroupsKnown && len(c.Groups)+len(c.ExtraGroups) == 0}
	known.whyExtra = "is only in userinfo, whose groups give roles with the setting claims.userinfo_groups"
	known.joined = len(c.Groups) == 1
	known.spaced = known.joined && !s.arrivedAsList(known.values)
	if !c.GroupsKnown {
		known.gap = "the groups claim is missing or incomplete"
	}
	return known
}

// arrivedAsList reports whether the provider sent the groups as a JSON list. The groups claim is also among
// the other claims, unless it is large.
func (s *Subject) arrivedAsList(groups []value) (isList bool) {
	for _, claims := range []map[string]json.RawMessage{s.claims.Other, s.claims.Nested} {
		for _, text := range claims {
			if slices.Equal(decode(text), groups) {
				if text[0] != '[' {
					return false
				}
				isList = true
			}
		}
	}
	return isList
}

// plural matches the names of claims that probably list something, unlike a department such as "Sales Engineering".
var plural = lazyregexp.New(`(?i)s$|group|role|member|scope|^(scp|amr|acr)$`)

func (s *Subject) claim(f field) *facts {
	c, the := s.claims, "the claim "+shown(f.claim)
	text, nested := c.Other[f.claim], c.Nested[f.claim]
	if f.nested {
		text, nested = nested, nil
	}
	stored := text
	if text == nil {
		stored = nested
	}
	switch {
	case person.IsSessionClaim(f.claim) && s.session == nil:
		return &facts{gap: "this session has not recorded " + the + "; sign in again"}
	case person.IsSessionClaim(f.claim) && s.session.Claims[f.claim] == nil:
		// The record does not say whether this sign-in lacked the claim, or had one that was withheld.
		return &facts{gap: the + " is missing"}
	case person.IsSessionClaim(f.claim):
		text = s.session.Claims[f.claim]
	case slices.Contains(c.Withheld, f.claim) && f.claim == "email":
		return &facts{gap: "the provider has not verified " + the}
	case slices.Contains(c.Withheld, f.claim):
		return &facts{gap: the + " is missing, too large, an object, or an address that the provider has not verified"}
	case stored == nil:
		return &facts{gap: the + " is missing", null: !strings.Contains(f.claim, ".") || !s.mayBeNested(f.claim)}
	case s.session != nil && !s.session.Had(f.claim, stored):
		return &facts{gap: the + " has changed since this session began; sign in again"}
	}
	known := &facts{values: decode(text), extra: decode(c.Extra[f.claim]), whyExtra: "is only in userinfo"}
	if nested != nil && text == nil {
		// Earlier releases took such a claim for absent, so granting would widen their mappings.
		known.extra = append(known.extra, decode(nested)...)
		known.whyExtra = "is nested, so it gives roles only as the field " + NestedField(f.claim)
	}
	known.joined = len(known.values) == 1
	known.spaced = known.joined && text[0] == '"' && plural.MatchString(f.claim)
	known.null = len(known.values)+len(known.extra) == 0
	if string(c.Extra[f.claim]) == "null" || string(text) == `""` { // some providers blank what a scope hides
		known.gap = the + " is empty or incomplete"
	}
	return known
}

// mayBeNested reports whether a path such as a.b leads into an object that the provider has sent.
func (s *Subject) mayBeNested(path string) bool {
	return slices.ContainsFunc(s.claims.Withheld, func(name string) bool { return strings.HasPrefix(path, name+".") })
}

func stringValues(texts ...string) []value {
	values := make([]value, len(texts))
	for i, text := range texts {
		values[i] = value{text, true}
	}
	return values
}

// decode returns the values of a claim, which is one value or a list.
func decode(claim json.RawMessage) (values []value) {
	var items []json.RawMessage
	if json.Unmarshal(claim, &items) != nil && claim != nil {
		items = []json.RawMessage{claim}
	}
	for _, item := range items {
		var v value
		if v.isString = json.Unmarshal(item, &v.text) == nil; !v.isString {
			v.text = normalNumber(string(item))
		}
		values = append(values, v)
	}
	return values
}

// normalNumber makes 7.0 equal to 7. It leaves integers alone, because a float64 would confuse long ids.
func normalNumber(text string) string {
	if f, err := strconv.ParseFloat(text, 64); err == nil && strings.ContainsAny(text, ".eE") {
		return strconv.FormatFloat(f, 'f', -1, 64)
	}
	return text
}

// shown puts a value in brackets, by which apply finds its line.
func shown(text string) string { return fmt.Sprintf("[%.100s]", safetext.Redact(text)) }

// noun names a value of the field in a sentence.
func (f field) noun(v value) string {
	if f.name == Groups {
		return "the group " + shown(v.text)
	}
	return "the value " + shown(v.text) + " of " + shown(cmp.Or(f.claim, f.name))
}
