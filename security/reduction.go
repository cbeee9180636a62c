package security

import (
	"bytes"
	"slices"

	"jeton/internal/resource"
	"jeton/internal/wildcard"
	"jeton/security/internal/stored"
	"jeton/security/workload"
)

// A reduction replaces an account or a trust by one that only has fewer rights. Whoever manages
// the account may make it, even without the right to grant the roles that remain.

// reduces reports whether the change is a reduction of the previous settings. A store judges only
// the fields that it knows, so the others must stay as they are.
func (c *change) reduces(previous resource.Settings) bool {
	return storeOf(c.kind).reduces(c.settings, previous) && bytes.Equal(stored.Added(c.kind, c.settings).JSON, stored.Added(c.kind, previous).JSON)
}

func within(names, others []string) bool { return len(intersection(names, others)) == len(names) }

// withinLimit is within for the roles to which a token or a trust is narrowed, where nil is all roles.
func withinLimit(roles, limit []string) bool {
	return limit == nil || roles != nil && within(roles, limit)
}

// admitsNoMore reports whether every JWT that matches the claims certainly matches the previous ones.
func admitsNoMore(claims, previous map[string]string) bool {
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
