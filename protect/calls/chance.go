package calls

import (
	"slices"

	"jeton/internal/codes"
	"jeton/internal/text/wildcard"
	"jeton/model/service"
)

// chance says whether rules admit calls of which only a part is known.
type chance int

const (
	never chance = iota
	maybe
	always
)

// Account is an account as the reader of a plan may know it.
type Account struct {
	service.Caller
	// Hidden accounts belong to other teams, so a plan must not depend on their roles or their existence.
	Hidden bool
	Gone   bool // deleted or disabled
}

// each combines the chances of several kinds of calls. Without any, the calls could be anything.
func each[T any](kinds []T, of func(T) chance) chance {
	switch {
	case len(kinds) == 0:
		return maybe
	case !slices.ContainsFunc(kinds, func(kind T) bool { return of(kind) != always }):
		return always
	case !slices.ContainsFunc(kinds, func(kind T) bool { return of(kind) != never }):
		return never
	}
	return maybe
}

func when(holds bool) chance {
	if holds {
		return always
	}
	return never
}

// maxSteps limits the work for one change. A team could otherwise keep a node busy for hours, because
// each caller compares each value of the previous rules with each value of the new ones.
const maxSteps = 10_000_000

// comparison compares counted calls with rules. After maxSteps, its results are maybe.
type comparison struct{ steps int }

// affords counts further steps, and reports whether they are within the limit.
func (m *comparison) affords(steps int) bool {
	m.steps += steps
	return m.steps <= maxSteps
}

// admits says whether the settings would admit the calls. bounds is what is known about them: a rule that
// they have all met.
func (m *comparison) admits(settings service.Service, who Account, c service.Calls, bounds service.Rule) chance {
	admissible := who.Account != "" && !who.Gone && c.Token != service.BoundToken && (codes.RuleCanHelp(c.Reason) || c.Reason == codes.ReasonRuleExpired)
	if rule, stays := settings.Allow[c.Rule]; stays && admissible && m.ruleAdmits(rule, who, c, bounds) == always {
		return always // the usual case, which needs no search
	}
	best := m.coversPaths(settings.Public, c, bounds)
	if best == maybe && c.Outcome == service.Allowed {
		best = never // these calls were not public
	}
	for _, rule := range settings.Allow {
		if !admissible || best == always {
			break
		}
		if !m.affords(1) {
			return maybe
		}
		best = max(best, m.ruleAdmits(rule, who, c, bounds))
	}
	return best
}

func (m *comparison) ruleAdmits(rule service.Rule, who Account, c service.Calls, bounds service.Rule) chance {
	this := m.names(rule, who, bounds)
	if this == never || !m.affords(len(rule.Methods)*len(bounds.Methods)) {
		return min(this, maybe)
	}
	if rule.Roles != nil && c.Token == service.NarrowToken {
		this = maybe
	}
	if rule.Methods != nil {
		this = min(this, each(bounds.Methods, func(method string) chance { return when(rule.HasMethod(method)) }))
	}
	if rule.Paths != nil && this != never && !slices.Equal(rule.Paths, bounds.Paths) {
		this = min(this, m.coversPaths(rule.Paths, c, bounds))
	}
	return this
}

func (m *comparison) names(rule service.Rule, who Account, bounds service.Rule) chance {
	inRule := func(role string) bool { return slices.Contains(rule.Roles, role) }
	switch {
	case who.Person != (rule.People != nil):
		return never
	case who.Person: // a person's roles belong to a session, so only the rule that has admitted them shows any
		return m.names(service.Rule{Roles: rule.People}, Account{Hidden: true}, service.Rule{Roles: bounds.People})
	case !m.affords(len(rule.Accounts) + len(rule.Roles)*max(1, len(bounds.Roles), len(who.Roles))):
		return maybe
	case rule.Accounts != nil && !slices.ContainsFunc(rule.Accounts, func(pattern string) bool { return wildcard.MatchStars(pattern, who.Account) }):
		return never
	case rule.Roles == nil:
		return always
	case who.Hidden:
		return max(maybe, each(bounds.Roles, func(role string) chance { return when(inRule(role)) }))
	}
	return when(slices.ContainsFunc(who.Roles, inRule))
}

func (m *comparison) coversPaths(patterns []string, c service.Calls, bounds service.Rule) chance {
	if len(patterns) == 0 {
		return never
	}
	called := bounds.Paths
	if called == nil {
		called = []string{"/"}
	}
	return each(called, func(text string) (best chance) {
		if !m.affords(len(text)) {
			return maybe
		}
		path, _ := service.ParsePath(text)
		for _, text := range patterns {
			switch pattern, _ := service.ParsePath(text); {
			case pattern.Covers(path):
				return always
			case !m.affords(len(text)):
				return maybe
			case c.Path != "/" && overlap(pattern, path): // a first segment of / is the whole path
				best = maybe
			}
		}
		return best
	})
}

// overlap reports whether both patterns cover some path.
func overlap(a, b service.Path) bool {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] && a[i] != "*" && b[i] != "*" {
			return false
		}
	}
	return true
}

// boundsOf returns rules of which each of the calls has met one. It returns none if the service already
// refuses them.
func (m *comparison) boundsOf(c service.Calls, settings service.Service, who Account) (bounds []service.Rule) {
	var known service.Rule
	if c.Method != "" {
		known.Methods = []string{c.Method}
	}
	if c.Path != "" {
		known.Paths = []string{c.Path}
	}
	if !m.affords(1) {
		return []service.Rule{known}
	}
	if c.Outcome == service.Allowed {
		if rule, exists := settings.Allow[c.Rule]; exists && m.names(rule, who, known) != never {
			return []service.Rule{rule}
		}
		for _, rule := range settings.Allow { // the rule may have a new name
			if m.names(rule, who, known) != never {
				bounds = append(bounds, rule)
			}
		}
	}
	if bounds == nil && (settings.Mode == service.Observe || c.Outcome == service.Refused && m.admits(settings, who, c, known) == always) {
		return []service.Rule{known}
	}
	return bounds
}
