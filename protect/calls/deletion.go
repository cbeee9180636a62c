package calls

import (
	"fmt"
	"slices"
	"strings"

	"jeton/fsm"
	"jeton/model/service"
)

// Searched counts the bytes that the deletions of one plan have searched in each budget. They share the limits of one
// account's view, because a plan can delete a thousand accounts.
type Searched map[string]int

// AddRemainingRules adds the rules that outlast a deleted account to the impact of its deletion.
func (r Report) AddRemainingRules(impact *Impact, who service.Caller, candidates []*fsm.Record, policies Policies, budgetOf func(name string) string, searched Searched) {
	view := viewSize{own: budgetOf(who.Account), used: searched}
	grants, complete := r.grants(who, slices.Values(candidates), policies, budgetOf, view)
	if len(grants) > 0 {
		text := "the rules that admit this account stay, and a new account with the same name would inherit them"
		if len(who.Roles) > 0 {
			text += " (except those that require a role that it lacks)"
		}
		impact.addLoss(text + ": " + someGrants(grants, func(name string) bool { return budgetOf(name) == view.own }))
	}
	if !complete {
		impact.addLoss("there are too many rules to search, so a new account with the same name may inherit rules that are not named here; review them with 'jeton service rules'")
	}
}

// someGrants begins with the account's own team, whose rules those of other teams must not displace.
func someGrants(grants []service.Grant, isOwn func(service string) bool) string {
	const shown = 20
	var names, foreign []string
	for _, g := range grants {
		if name := "[" + g.Rule + "] of " + g.Service; isOwn(g.Service) {
			names = append(names, name)
		} else {
			foreign = append(foreign, name)
		}
	}
	if names = append(names, foreign...); len(names) > shown {
		names = append(names[:shown], fmt.Sprintf("and %d more", len(names)-shown))
	}
	return strings.Join(names, ", ")
}
