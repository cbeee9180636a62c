package spec

import (
	"path"
	"slices"
)

// A restore proves that a record admits no more than another version by comparing field with field, and rule with
// the rule of the same name. Two versions that admit the same callers in different words count as incomparable.

func (service Service) admitsNoMore(other Service) bool {
	for name, rule := range service.Rules {
		if !has(other.Rules, name) || !rule.admitsNoMore(other.Rules[name]) {
			return false
		}
	}
	return service.URL == other.URL && service.TokenHeader == other.TokenHeader && service.AutoTLS == other.AutoTLS &&
		(!service.Observed || other.Observed) && (!service.Preflight || other.Preflight) && service.Outage <= other.Outage &&
		allMatch(service.Public, other.Public, covers)
}

func (rule Rule) admitsNoMore(other Rule) bool {
	return (len(rule.People) == 0) == (len(other.People) == 0) && within(rule.People, other.People) &&
		limitedBy(rule.Accounts, other.Accounts, matchesAccount) && limitedBy(rule.Roles, other.Roles, slices.Contains) &&
		limitedBy(rule.Methods, other.Methods, slices.Contains) && limitedBy(rule.Paths, other.Paths, covers) &&
		earlier(rule.Expires, other.Expires).Equal(rule.Expires)
}

func (m Mapping) admitsNoMore(other Mapping) bool {
	return m.Disabled || (!other.Disabled && m.Group == other.Group && m.Except == other.Except && within(m.Roles, other.Roles))
}

func (t Trust) admitsNoMore(other Trust) bool {
	matches, _ := path.Match(other.Subject, t.Subject)
	return matches && limitedBy(t.Only, other.Only, slices.Contains) && (t.SingleUse || !other.SingleUse)
}

func (i Issuer) admitsNoMore(other Issuer) bool {
	lacked := keep(i.Keys, func(key ID) bool { return !slices.Contains(other.Keys, key) })
	return i.Audience == other.Audience && (i.Fetches || len(lacked) == 0)
}

// limitedBy compares two lists of which an empty one admits everything.
func limitedBy(values, limits []string, matches func(patterns []string, value string) bool) bool {
	return len(limits) == 0 || (len(values) > 0 && allMatch(values, limits, matches))
}

func allMatch(values, patterns []string, matches func(patterns []string, value string) bool) bool {
	return !slices.ContainsFunc(values, func(value string) bool { return !matches(patterns, value) })
}
