package resource

import (
	"reflect"
	"slices"

	"jeton/internal/text/wildcard"
	"jeton/model/service"
)

// NarrowsService reports whether a change only removes rules and values, replaces patterns by narrower ones,
// limits rules by further lists or an earlier expiry, begins to enforce them, or shortens the outage time. It
// compares rules of the same name. A key that it does not know must stay as it is.
func NarrowsService(before, after service.Service) bool {
	c := new(comparison)
	for name, rule := range after.Allow {
		if known, there := before.Allow[name]; !there || !c.narrowsRule(known, rule) {
			return false
		}
	}
	if !c.covered(after.Public, before.Public, coversPath) || after.Mode != before.Mode && after.Mode != service.Enforce {
		return false
	}
	after.Allow, after.Public, after.Mode = before.Allow, before.Public, before.Mode
	was, _ := service.ParseOutage(before.Outage)
	if is, valid := service.ParseOutage(after.Outage); valid && is <= was {
		after.Outage = before.Outage
	}
	allowRemoval(&after.CORSPreflight, before.CORSPreflight)
	allowRemoval(&after.ForwardKeys, before.ForwardKeys)
	// These give no access, so removing them does not spoil a reduction.
	allowRemoval(&after.Description, before.Description)
	allowRemoval(&after.Challenge, before.Challenge)
	return reflect.DeepEqual(after, before)
}

// allowRemoval puts a value back that the change has removed, so that the comparison does not notice.
func allowRemoval[T comparable](after *T, before T) {
	if *after == *new(T) {
		*after = before
	}
}

// maxCompared limits the bytes that one change has compared, because each new value is compared with each
// previous pattern. Beyond it, the change does not count as a reduction.
const maxCompared = 1 << 20

type comparison struct{ bytes int }

func (c *comparison) narrowsRule(before, after service.Rule) bool {
	// Only a star of the previous pattern can match a star of the new one.
	narrows := c.narrowsList(after.Accounts, before.Accounts, wildcard.MatchStars) && WithinLimit(after.Roles, before.Roles) &&
		WithinLimit(after.People, before.People) && (after.People == nil) == (before.People == nil) &&
		c.narrowsList(after.Methods, before.Methods, coversMethod) && c.narrowsList(after.Paths, before.Paths, coversPath)
	if after.IsTemporary() && (!before.IsTemporary() || !after.Expires.After(before.Expires)) {
		after.Expires = before.Expires
	}
	after.Accounts, after.Roles, after.People, after.Methods, after.Paths = before.Accounts, before.Roles, before.People, before.Methods, before.Paths
	return narrows && reflect.DeepEqual(after, before)
}

// narrowsList compares two lists of a rule, where nil admits everything.
func (c *comparison) narrowsList(values, patterns []string, covers func(pattern, value string) bool) bool {
	return patterns == nil || values != nil && c.covered(values, patterns, covers)
}

// covered reports whether each value is covered by one of the patterns.
func (c *comparison) covered(values, patterns []string, covers func(pattern, value string) bool) bool {
	patterns = slices.Sorted(slices.Values(patterns))
	for _, value := range values {
		_, found := slices.BinarySearch(patterns, value)
		for i := 0; !found && i < len(patterns) && c.bytes < maxCompared; i++ {
			c.bytes += len(patterns[i]) + len(value)
			found = covers(patterns[i], value)
		}
		if !found {
			return false
		}
	}
	return true
}

func coversMethod(listed, method string) bool { return listed == "GET" && method == "HEAD" }

func coversPath(pattern, value string) bool {
	wide, valid := service.ParsePath(pattern)
	narrow, alsoValid := service.ParsePath(value)
	return valid && alsoValid && wide.Covers(narrow)
}
