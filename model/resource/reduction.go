package resource

import (
	"slices"

	"jeton/internal/text/wildcard"
	"jeton/model/rolemapping"
	"jeton/model/workload"
)

// This file, with reduction_*.go, recognises rights that are no more than others.
//
// A reduction replaces an account or a trust by one that only has fewer rights. Whoever manages
// the account may make it, even without the right to grant the roles that remain.

// Within reports whether all names are among the others.
func Within(names, others []string) bool {
	others = slices.Sorted(slices.Values(others))
	return !slices.ContainsFunc(names, func(name string) bool {
		_, ok := slices.BinarySearch(others, name)
		return !ok
	})
}

// WithinLimit is Within for the roles to which a token or a trust is narrowed, where nil is all roles.
func WithinLimit(roles, limit []string) bool {
	return limit == nil || roles != nil && Within(roles, limit)
}

// AdmitsNoMore reports whether every JWT that matches the claims certainly matches the previous ones.
func AdmitsNoMore(claims, previous map[string]string) bool {
	conditions, err := workload.Compile(previous)
	for name, pattern := range claims {
		// This is the only condition that admits more JWTs when it is added.
		if conditions.RefusesFork(workload.Claims{{Pointer: workload.Pointer(name), Value: pattern}}) {
			return false
		}
	}
	// Only a star of the previous pattern can match a star of the new one.
	return err == nil && !slices.ContainsFunc(conditions, func(c workload.Condition) bool {
		pattern, kept := claims[c.Claim]
		return !kept || !wildcard.MatchStars(c.Pattern, pattern)
	})
}

// NarrowsMapping reports whether a role mapping certainly gives nobody a role that its previous version did not.
func NarrowsMapping(before, after *rolemapping.Mapping) bool {
	narrow, err := rolemapping.Parse(after.Rules)
	if err != nil || !after.Enabled { // it matches nobody
		return true
	}
	wide, err := rolemapping.Parse(before.Rules)
	return err == nil && before.Enabled && Within(after.Roles, before.Roles) && wide.Covers(narrow)
}
