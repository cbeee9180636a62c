package apply

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"jeton/internal/text/safetext"
	"jeton/model/resource"
	"jeton/model/service"
)

var signs = map[Action]string{Create: "+", Update: "~", Delete: "-"}

// String returns the plan for people: each step with the fields that it changes, and a summary.
func (p *Plan) String() string {
	if len(p.Steps) == 0 {
		return "No changes: the cluster matches the files.\n"
	}
	var b strings.Builder
	counts := map[Action]int{}
	for _, s := range p.Steps {
		counts[s.Action]++
		fmt.Fprintf(&b, "%s %s%s\n", signs[s.Action], safetext.Line(s.String()), s.consequence())
		for _, line := range s.details() {
			fmt.Fprintf(&b, "    %s\n", safetext.Line(line))
		}
	}
	fmt.Fprintf(&b, "\nPlan: %d to create, %d to update, %d to delete.\n", counts[Create], counts[Update], counts[Delete])
	return b.String()
}

// consequence says which credentials stop working, or work again.
func (s Step) consequence() string {
	switch settings := serviceOf(s.Kind, s.After); {
	case settings.Mode == service.Observe:
		return " (only observed: NOT PROTECTED)"
	case service.Unprotected(settings):
		return " (all paths are public: NOT PROTECTED)"
	case s.Action == Create:
		return ""
	}
	before, after := essence(s.Kind, s.Before), essence(s.Kind, s.After)
	changes := func(key string) bool { return compact(before[key]) != compact(after[key]) }
	for _, f := range rowOf(s.Kind).Fields {
		if f.Revokes != "" && changes(f.Key) {
			return " (revokes " + f.Revokes + ")"
		}
	}
	switch {
	case s.Kind == Token:
		return " (is revoked)"
	case s.enables() && s.Kind == RoleMapping:
		return " (ENABLES it: people get its roles again)"
	case s.enables():
		return " (ENABLES it: its tokens and trusts work again)"
	case s.Kind == Account && changes("enabled") && after["enabled"] == false:
		return " (its tokens are refused while it is disabled)"
	}
	return ""
}

// details returns a line for each field that the step sets or changes.
func (s Step) details() (lines []string) {
	if s.Action == Delete {
		return nil
	}
	if s.DroppedConditions != nil {
		lines = []string{"DROPS " + resource.DescribeDropped(s.DroppedConditions)}
	}
	before, after := map[string]string{}, map[string]string{}
	flatten(before, "", essence(s.Kind, s.Before))
	flatten(after, "", essence(s.Kind, s.After))
	keys := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.Sort(keys)
	shown := func(values map[string]string, key string) string {
		return cmp.Or(values[key], shownDefault(s.Kind, key), "(not set)")
	}
	for _, key := range slices.Compact(keys) {
		switch {
		case s.Action == Create:
			lines = append(lines, key+": "+after[key])
		case before[key] != after[key]:
			lines = append(lines, key+": "+shown(before, key)+" -> "+shown(after, key))
		}
	}
	return lines
}

// shownDefault returns the JSON of a field that is left out, or "" if that leaves it unset.
func shownDefault(kind Kind, key string) string {
	if kind == Role {
		return roleDefaults[key]
	}
	f, _ := resource.Lookup(rowOf(kind).Fields, key)
	return cmp.Or(f.Default, shownZeros[f.Type])
}

var shownZeros = map[resource.Type]string{resource.Prose: `""`, resource.Bool: "false", resource.Names: "[]"}

// flatten adds the leaves of an object as JSON, with keys such as claims.ref.
func flatten(into map[string]string, prefix string, o object) {
	const maxPrefix = 60 // every leaf repeats it
	for key, value := range o {
		if inner, ok := value.(object); ok && len(inner) > 0 && len(prefix+key) < maxPrefix {
			flatten(into, prefix+key+".", inner)
		} else {
			into[prefix+key] = compact(value)
		}
	}
}
