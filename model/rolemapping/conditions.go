package rolemapping

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
)

// condition is a part of a mapping's rules that every person must match.
type condition struct {
	rule  *Rule
	text  json.RawMessage
	shape string
}

// anyName is a condition that every person matches.
var anyName, _ = Parse(json.RawMessage(`{"field":{"username":"*"}}`))

// KeepConditions returns the conditions of before that after drops, and the rules of after with these conditions.
// A condition whose values change is not dropped, unless it excludes fewer people afterwards.
// Invalid rules drop nothing, because the node refuses them.
func KeepConditions(before, after json.RawMessage) (dropped []json.RawMessage, kept json.RawMessage) {
	was, errBefore := Parse(before)
	is, errAfter := Parse(after)
	if errBefore != nil || errAfter != nil {
		return nil, after
	}
	had, has := conditionsOf(was, before), conditionsOf(is, after)
	added := slices.DeleteFunc(slices.Clone(has), func(c condition) bool {
		return slices.ContainsFunc(had, func(previous condition) bool { return previous.rule.Covers(c.rule) })
	})
	missing := slices.DeleteFunc(had, func(c condition) bool { return c.rule.Covers(is) || c.rule.Covers(anyName) })
	// Each missing condition needs its own replacement. Otherwise "a and b" could become "a or b".
	unreplaced := map[string]int{}
	for _, c := range missing {
		unreplaced[c.shape]++
	}
	for _, c := range added {
		unreplaced[c.shape]--
	}
	for _, c := range missing {
		if unreplaced[c.shape] > 0 || c.rule.op == opExcept {
			dropped, has = append(dropped, c.text), append(has, c)
		}
	}
	if dropped == nil {
		return nil, after
	}
	// Audience.Rules has the same order, so AudienceOf recognises the result.
	slices.SortStableFunc(has, func(a, b condition) int { return cmp.Compare(a.shape, b.shape) })
	var all []json.RawMessage
	for _, c := range has {
		all = append(all, c.text)
	}
	kept, _ = json.Marshal(map[string][]json.RawMessage{opAll: all}) // the parts were parsed
	return dropped, kept
}

// conditionsOf splits a rule at each "all". text is the rule's JSON.
func conditionsOf(r *Rule, text json.RawMessage) (conditions []condition) {
	if r.op != opAll {
		return []condition{{r, text, r.shape()}}
	}
	var parts map[string][]json.RawMessage
	_ = json.Unmarshal(text, &parts) // it was parsed
	for i, part := range r.parts {
		conditions = append(conditions, conditionsOf(part, parts[opAll][i])...)
	}
	return conditions
}

// shape describes a rule without its values. Groups and usernames have one shape, because both say who is meant.
func (r *Rule) shape() string {
	switch {
	case r.op == opField && r.field.name == Groups:
		return Username
	case r.op == opField:
		return cmp.Or(r.field.name, ClaimField(r.field.claim))
	}
	var shapes []string
	for _, part := range r.parts {
		shapes = append(shapes, part.shape())
	}
	if slices.Sort(shapes); r.op == opAny {
		shapes = slices.Compact(shapes)
	}
	if len(shapes) == 1 && r.op != opExcept {
		return shapes[0]
	}
	return r.op + "(" + strings.Join(shapes, ", ") + ")"
}
