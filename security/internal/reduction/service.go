package reduction

import (
	"reflect"

	"jeton/security/service"
)

// NarrowsService reports whether a change only removes rules and values, limits rules by further lists,
// or begins to enforce them. It compares values as text, so it does not recognise a narrower pattern.
func NarrowsService(before, after service.Service) bool {
	for name, rule := range after.Allow {
		if known, there := before.Allow[name]; !there || !narrowsRule(known, rule) {
			return false
		}
	}
	if !Within(after.Public, before.Public) || after.Mode != before.Mode && after.Mode != service.Enforce {
		return false
	}
	after.Allow, after.Public, after.Mode = before.Allow, before.Public, before.Mode
	return reflect.DeepEqual(after, before)
}

func narrowsRule(before, after service.Rule) bool {
	return WithinLimit(after.Accounts, before.Accounts) && WithinLimit(after.Roles, before.Roles) &&
		WithinLimit(after.Methods, before.Methods) && WithinLimit(after.Paths, before.Paths)
}
