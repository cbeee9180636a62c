package console

import (
	"slices"
	"time"

	"jeton/model/person"
	"jeton/model/service"
)

// outcome is a row of calls. Calls are history, so the rule that allowed them may not allow the next call.
type outcome struct {
	service.Calls
	Since string // what has happened to the rule since then; "": it still admits the caller
}

// Outcome compares calls with the service's present rules.
func (p servicePage) Outcome(c service.Calls) outcome {
	rule, exists := p.Settings.Allow[c.Rule]
	switch {
	case c.Rule == "", c.Rule == service.OtherCallers:
		return outcome{Calls: c}
	case !exists:
		return outcome{c, "The rule was deleted or renamed."}
	case rule.HasExpired(p.now):
		return outcome{c, "The rule has expired."}
	case !mayAdmit(rule, c.Account):
		return outcome{c, "The rule no longer names this caller."}
	}
	return outcome{Calls: c}
}

// mayAdmit reports whether a rule could admit the caller, ignoring the rule's paths and expiry. It assumes that the caller
// has the rule's roles, because the service's owner may lack permission to see the caller's real roles.
func mayAdmit(rule service.Rule, caller string) bool {
	rule.Paths, rule.Expires = nil, time.Time{}
	policy := service.Compile(service.Service{Allow: map[string]service.Rule{"": rule}})
	return policy.Positions(service.Caller{Account: caller, Roles: slices.Concat(rule.Roles, rule.People), Person: person.IsPrincipal(caller)}) != nil
}

// Outcome compares calls with what the account may call now.
func (p accountPage) Outcome(c service.Calls) outcome {
	switch {
	case c.Rule == "", slices.ContainsFunc(p.Calls.MayCall, func(g service.Grant) bool { return g.Service == c.Service && g.Rule == c.Rule }):
		return outcome{Calls: c}
	case p.Calls.Truncated != nil:
		return outcome{c, "The rule is not in the incomplete list above."}
	}
	return outcome{c, "The rule no longer admits this account."}
}
