package rolemapping

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"jeton/internal/person"
)

// The keys of rules.
const (
	opAny    = "any"
	opAll    = "all"
	opExcept = "except"
	opField  = "field"
)

// The fields of a person, apart from those of ClaimField.
const (
	Username  = "username"
	Groups    = "groups"
	realmName = "realm.name"
	dn        = "dn" // only people from a directory have one
)

// Rule is the parsed form of a mapping's rules.
type Rule struct {
	op    string
	parts []*Rule

	// These belong to opField. claim is empty unless the field is a ClaimField.
	field, claim string
	patterns     []pattern
}

// pattern reports whether it matches a decoded JSON value. nil stands for a field without a value.
type pattern func(value any) bool

func ofStrings(matches func(string) bool) pattern {
	return func(value any) bool { s, is := value.(string); return is && matches(s) }
}

// truth is a value of Kleene's three-valued logic. In this order, "and" is the minimum, "or" is the
// maximum, and "not" is the negative. So what is unknown stays unknown within except, and grants nothing.
type truth int

const (
	no truth = iota - 1
	unknown
	yes
)

// Matches reports whether the claims are known to match the rule.
func (r *Rule) Matches(claims *person.Claims) bool {
	return r.evaluate(func(field *Rule) truth { return field.test(claims) }) == yes
}

func (r *Rule) evaluate(test func(field *Rule) truth) (result truth) {
	switch r.op {
	case opField:
		return test(r)
	case opExcept:
		return -r.parts[0].evaluate(test)
	case opAny:
		result = no
		for _, part := range r.parts {
			result = max(result, part.evaluate(test))
		}
	case opAll:
		result = yes
		for _, part := range r.parts {
			result = min(result, part.evaluate(test))
		}
	}
	return result
}

// test evaluates a rule about one field.
func (r *Rule) test(claims *person.Claims) truth {
	values, complete := r.values(claims)
	if complete && len(values) == 0 {
		values = []any{nil}
	}
	for _, matches := range r.patterns {
		if slices.ContainsFunc(values, matches) {
			return yes
		}
	}
	if complete {
		return no
	}
	return unknown
}

// values returns the known values of the rule's field, and whether the person has no others.
func (r *Rule) values(claims *person.Claims) (values []any, complete bool) {
	switch {
	case r.field == Username && claims.NameUnverified, slices.Contains(claims.Withheld, r.claim) && r.claim != "":
		return nil, false
	case r.field == Username:
		return []any{claims.Name}, true
	case r.field == realmName:
		return []any{claims.Realm}, true
	case r.claim == "iss":
		return []any{claims.Issuer}, true
	case r.claim == "sub":
		return []any{claims.Subject}, true
	case r.field == Groups:
		for _, group := range claims.Groups {
			values = append(values, group)
		}
		return values, claims.GroupsKnown
	case r.field == dn || claims.Other[r.claim] == nil:
		return nil, true
	}
	var value any
	d := json.NewDecoder(bytes.NewReader(claims.Other[r.claim]))
	d.UseNumber()
	if d.Decode(&value) != nil {
		return nil, false
	}
	return asList(value), true
}

func asList(value any) []any {
	if list, is := value.([]any); is {
		return list
	}
	return []any{value}
}

// normalNumber makes 7.0 equal to 7. It leaves integers alone, because a float64 would confuse long ids.
func normalNumber(n json.Number) string {
	if f, err := n.Float64(); err == nil && strings.ContainsAny(n.String(), ".eE") {
		return strconv.FormatFloat(f, 'f', -1, 64)
	}
	return n.String()
}

// strangers are people whom no author of a rule has in mind.
var strangers = []*person.Claims{
	{Subject: "0", Name: "stranger", GroupsKnown: true},
	{Subject: "0", Name: "stranger@stranger.invalid", Groups: []string{"strangers"}, GroupsKnown: true, Other: map[string]json.RawMessage{
		"email": json.RawMessage(`"stranger@stranger.invalid"`), "email_verified": json.RawMessage("true"),
	}},
}

// matchesStrangers reports whether signing in can be enough to match the rule. There is one provider,
// so a field that describes it matches either everybody or nobody.
func (r *Rule) matchesStrangers() bool {
	for _, stranger := range strangers {
		for _, provider := range []truth{yes, no} {
			test := func(field *Rule) truth {
				if field.field == realmName || field.claim == "iss" {
					return provider
				}
				return field.test(stranger)
			}
			if r.evaluate(test) == yes {
				return true
			}
		}
	}
	return false
}
