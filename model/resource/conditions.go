package resource

import (
	"maps"
	"slices"
	"strings"

	"jeton/model/rolemapping"
	"jeton/model/workload"
)

// KeepConditions names the conditions that a change drops from a role mapping, a trust or a service's rules, and
// returns the changed settings with these conditions. Dropping a condition can widen access. Changing its values does
// not count, because the change names the new values.
func (k *Kind) KeepConditions(before, after Body) (dropped []string, kept Body) {
	kept = maps.Clone(after)
	switch k {
	case RoleMappings:
		lost, rules := rolemapping.KeepConditions(before["rules"], after["rules"])
		for _, condition := range lost {
			dropped, kept["rules"] = append(dropped, Readable(condition, "")), rules
		}
	case Trusts:
		dropped = keepTrustConditions(before, kept)
	case Services:
		dropped = keepRuleConditions(before, kept)
	}
	slices.Sort(dropped)
	return dropped, kept
}

// DescribeDropped returns what follows "drops" in a message about the conditions that KeepConditions has named.
func DescribeDropped(conditions []string) string {
	return "the condition " + strings.Join(conditions, " and the condition ") + ", which can widen access"
}

func keepTrustConditions(before, kept Body) (dropped []string) {
	claims := Value[map[string]string](kept, "claims")
	names := slices.Collect(maps.Keys(claims))
	for name, pattern := range Value[map[string]string](before, "claims") {
		same := func(other string) bool { return workload.Pointer(other) == workload.Pointer(name) }
		if len(names) > 0 && !slices.ContainsFunc(names, same) { // the node refuses a trust without claims
			dropped, claims[name] = append(dropped, "claims."+name+" ("+pattern+")"), pattern
			Set(kept, "claims", claims)
		}
	}
	if roles := Value[[]string](before, "roles"); roles != nil && Value[[]string](kept, "roles") == nil {
		dropped, kept["roles"] = append(dropped, "roles ("+strings.Join(roles, ", ")+")"), before["roles"]
	}
	return dropped
}

func keepRuleConditions(before, kept Body) (dropped []string) {
	had, rules := Value[map[string]Body](before, "allow"), Value[map[string]Body](kept, "allow")
	matchesAll := func(pattern string) bool { return strings.Trim(pattern, "/*") == "" }
	for name, rule := range rules {
		keys := []string{"methods", "paths"}
		if rule["people"] == nil { // a rule for people cannot have these keys
			keys = append(keys, "accounts", "roles")
		}
		for _, key := range keys {
			values := Value[[]string](had[name], key)
			if values != nil && rule[key] == nil && (key == "roles" || !slices.ContainsFunc(values, matchesAll)) {
				dropped, rule[key] = append(dropped, "allow."+name+"."+key+" ("+strings.Join(values, ", ")+")"), had[name][key]
				Set(kept, "allow", rules)
			}
		}
	}
	return dropped
}
