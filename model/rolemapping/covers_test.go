package rolemapping_test

import (
	"encoding/json"
	"testing"

	"jeton/model/rolemapping"
)

func covers(t *testing.T, wide, narrow string) bool {
	t.Helper()
	var rules [2]*rolemapping.Rule
	for i, text := range []string{wide, narrow} {
		var err error
		if rules[i], err = rolemapping.Parse(json.RawMessage(text)); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
	return rules[0].Covers(rules[1])
}

func TestARuleCoversOneThatMatchesFewerPeople(t *testing.T) {
	both := field("groups", `["platform", "sales"]`)
	for _, rules := range [][2]string{
		{both, member},
		{anyOf(member, outsider), member},
		{member, allOf(member, outsider)},
		{member, allOf(member, `{"except": `+outsider+`}`)},
		{except(member), except(both)},
		{field("groups", `["platform", null]`), member},
	} {
		if !covers(t, rules[0], rules[1]) || covers(t, rules[1], rules[0]) {
			t.Errorf("%s must cover %s, and not the other way round", rules[0], rules[1])
		}
	}
	if covers(t, field("username", `"platform"`), member) {
		t.Error("a rule covers one about a different field")
	}
}

func TestNoRuleCoversOneThatMatchesSomebodyElse(t *testing.T) {
	for wide, matchesWide := range verdicts {
		for narrow, matchesNarrow := range verdicts {
			if matchesNarrow && !matchesWide && covers(t, wide, narrow) {
				t.Errorf("%s covers %s, but only the second matches Ann", wide, narrow)
			}
		}
	}
}
