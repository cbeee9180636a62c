package rolemapping

import "slices"

// The keys of rules.
const (
	opAny    = "any"
	opAll    = "all"
	opExcept = "except"
	opField  = "field"
)

// The fields of a person, apart from those of ClaimField and NestedField.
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

	// These belong to opField.
	field    field
	patterns []pattern
	null     bool // null is among the values
}

// field is either one of the names above, or a claim.
type field struct {
	name, claim string
	nested      bool // it was written as a NestedField
}

// pattern is one value of a rule.
type pattern struct {
	value
	matches func(string) bool // nil unless it is a wildcard or a regular expression
	near    func(spelled) bool
}

// find returns the first of the values that the pattern matches.
func (p pattern) find(values []value) (value, bool) {
	for _, v := range values {
		if p.matches == nil && v == p.value || p.matches != nil && v.isString && p.matches(v.text) {
			return v, true
		}
	}
	return value{}, false
}

// truth is a value of Kleene's three-valued logic. In this order, "and" is the minimum, "or" is the
// maximum, and "not" is the negative. So what is unknown stays unknown within except, and grants nothing.
type truth int

const (
	no truth = iota - 1
	unknown
	yes
)

// answer is a truth, with the reason if it is unknown.
type answer struct {
	truth
	why string
}

// Matches reports whether the subject is known to match the rule.
func (r *Rule) Matches(s *Subject) bool {
	return r.evaluate(false, func(field *Rule, excepted bool) answer {
		known := s.facts(field.field)
		switch {
		case excepted:
			return field.test(known)
		case field.holds(known):
			return answer{truth: yes}
		}
		return answer{truth: no} // unknown would grant no more, and telling them apart is the costly part
	}).truth == yes
}

// Doubt says why Jeton cannot tell whether the subject matches the rule. It returns "" if it can.
// It quotes only the subject's own values.
func (r *Rule) Doubt(s *Subject) string {
	return r.evaluate(false, func(field *Rule, _ bool) answer { return field.test(s.facts(field.field)) }).why
}

// evaluate combines the answers about the rule's fields. A field is excepted if an odd number of
// excepts enclose it.
func (r *Rule) evaluate(excepted bool, test func(field *Rule, excepted bool) answer) answer {
	switch r.op {
	case opField:
		return test(r, excepted)
	case opExcept:
		a := r.parts[0].evaluate(!excepted, test)
		return answer{-a.truth, a.why}
	}
	decisive := yes
	if r.op == opAll {
		decisive = no
	}
	result := answer{truth: -decisive}
	for _, part := range r.parts {
		switch a := part.evaluate(excepted, test); {
		case a.truth == decisive:
			return a
		case result.truth != unknown:
			result = a
		}
	}
	return result
}

// holds reports whether a rule about one field is known to be true.
func (r *Rule) holds(known *facts) bool {
	return r.null && known.null || slices.ContainsFunc(r.patterns, func(p pattern) bool {
		if p.matches == nil {
			return known.set[p.value]
		}
		v, found := p.find(known.values)
		return found && (!known.joined || p.matchesAnItem(v.text, known.spaced))
	})
}

// test evaluates a rule about one field.
func (r *Rule) test(known *facts) answer {
	if r.holds(known) {
		return answer{truth: yes}
	}
	for _, p := range r.patterns {
		if v, found := p.find(known.extra); found {
			return answer{unknown, r.field.noun(v) + " " + known.whyExtra}
		}
		if i := slices.IndexFunc(known.spelled(), func(v spelled) bool { return p.near(v) || p.matches != nil && p.matches(v.text) }); i >= 0 {
			return answer{unknown, r.field.noun(known.spellings[i].value) + " nearly matches a rule, but " + r.difference(p, known.spellings[i])}
		}
	}
	switch {
	case known.gap != "":
		return answer{unknown, known.gap}
	case r.null && len(known.values) == 0: // earlier releases saw no value, so "except null" excluded the person
		return answer{unknown, r.field.noun(known.extra[0]) + " " + known.whyExtra}
	}
	return answer{truth: no}
}

// difference says how a near match differs, without showing the rule's value.
func (r *Rule) difference(p pattern, v spelled) string {
	switch {
	case p.isString && !v.isString:
		return "is not a string"
	case v.isString && !p.isString:
		return "is a string, which the rule's value is not"
	case r.field.name == Groups && v.style == asList && len(v.short) > 1:
		return "looks like a list, which only the setting claims.groups_delimiter splits"
	}
	return "is spelled differently"
}
