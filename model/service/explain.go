package service

import (
	"fmt"
	"strings"
	"time"

	"jeton/internal/text/timevalue"
)

// Question describes a request that somebody wants explained. Every field is optional.
type Question struct {
	Account string   `json:"account,omitempty"` // "" is a caller without a credential
	Roles   []string `json:"roles,omitzero"`    // to which its credential is narrowed; nil is all
	// People asks about a person with these roles, and excludes Account and Roles.
	People []string `json:"people,omitzero"`
	Method string   `json:"method,omitempty"`
	Path   string   `json:"path,omitempty"`
}

// Explanation says which rule admits a request, or why none does.
type Explanation struct {
	Outcome Outcome `json:"outcome"`
	Rule    string  `json:"rule,omitempty"` // that admits the request
	// Observed is set if the service is in mode Observe, so that even a refused request passes.
	Observed bool     `json:"observed"`
	Reasons  []string `json:"reasons"` // sentences for people, the most important one first
}

// Outcome is what mode Enforce decides about a request.
type Outcome string

// The outcomes of an Explanation.
const (
	OutcomeAllowed Outcome = "allowed"
	OutcomePublic  Outcome = "public"
	OutcomeRefused Outcome = "refused"
	OutcomeUnknown Outcome = "unknown" // it depends on roles that the asker may not see
)

// Sight says what the asker of a Question may see.
type Sight struct {
	Rules bool // all rules, not only those that name the caller
	Roles bool // of the caller; otherwise they are unknown
}

// Explain compares a request with the rules. If the request is not public and has no
// caller, the explanation has no reasons.
func (p *Policy) Explain(c Caller, r Request, sees Sight) Explanation {
	e := Explanation{Outcome: OutcomeRefused, Observed: p.Mode == Observe}
	if p.IsPublic(r) {
		e.Outcome, e.Reasons = OutcomePublic, []string{"The path is public, so the request needs no credential."}
		return e
	}
	if c.Account == "" && !c.Person {
		return e
	}
	for _, rules := range []*Policy{p.At(time.Time{}), p} { // a check also tries the permanent rules first
		if rule, admitted := rules.Admits(c, r); admitted {
			e.Outcome, e.Rule, e.Reasons = OutcomeAllowed, rule, []string{"The rule [" + rule + "] admits this request" + until(p.Allow[rule]) + "."}
			return e
		}
	}
	target := r.path()
	method := p.refusedMethod(c, r, &target)
	for _, rule := range p.rules {
		caller := c
		if !sees.Roles {
			caller.Roles = rule.Roles // the best case
		}
		reason := ""
		unmet := rule.unmet(caller, method, &target)
		if !p.applies(&rule.Rule) && rule.unmetBy(caller) == "" {
			unmet = "expires"
		}
		switch unmet {
		case "expires":
			reason = "expired at " + timevalue.InstantText(rule.Expires)
		case "":
			e.Outcome, reason = OutcomeUnknown, "admits this request"+until(rule.Rule)+" if the credential has one of the roles "+list(rule.Roles)
		case "roles":
			if sees.Rules {
				reason = "needs one of the roles " + list(rule.Roles) + ", and the credential has " + list(c.Roles)
			}
		case "people":
			reason = "admits only people with one of the roles " + list(rule.People)
		case "methods":
			reason = "admits only the methods " + list(rule.Methods)
		case "paths":
			reason = "admits only paths at or below " + list(rule.Paths)
		}
		if reason != "" {
			e.Reasons = append(e.Reasons, fmt.Sprintf("The rule [%s] %s.", rule.name, reason))
		}
	}
	switch {
	case e.Reasons != nil:
	case c.Person:
		e.Reasons = []string{"No rule has [people], and only such a rule admits a person."}
	default:
		e.Reasons = []string{"No rule names [" + c.Account + "] or one of its roles."}
	}
	if r.Override != "" {
		e.Reasons = append(e.Reasons, "A service may run the method that _method names, so the rules must admit both methods.")
	}
	if target.parsed && !target.plain && r.Target != "" {
		e.Reasons = append(e.Reasons, `The path matches no pattern, because a service could read it differently. It must begin with /, and have no dot segment, //, ; or \ in any encoding.`)
	}
	return e
}

func until(r Rule) string {
	if !r.IsTemporary() {
		return ""
	}
	return " until " + timevalue.InstantText(r.Expires)
}

func list(values []string) string { return "[" + strings.Join(values, ", ") + "]" }
