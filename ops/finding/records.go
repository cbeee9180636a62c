package finding

import (
	"cmp"
	"fmt"

	"jeton/internal/text/bytesize"
	"jeton/model/person"
	"jeton/model/rolemapping"
	"jeton/model/trust"
)

func (a *assessment) checkTrusts() {
	for _, i := range a.Issuers {
		f := Finding{Code: "issuer_keys", Title: "issuer " + i.Name + " lacks current keys", Page: "issuer?issuer=" + i.Name,
			Remedy: "make its keys reachable from the leader; see", Command: a.Command("jeton issuer show", "", i.Name)}
		switch i.Keys.State {
		case trust.Failing:
			f.Severity, f.Cause = Warning, fmt.Sprintf("the keys of issuer %s cannot be fetched, and its JWTs will be refused from %s", i.Name, a.Minute(i.Keys.Expires))
		case trust.Stale, trust.Missing:
			f.Severity, f.Cause = Critical, "issuer "+i.Name+" has no usable keys, so its JWTs are refused"
		default:
			continue
		}
		a.add(f)
	}
	if exposed := a.ExposedTrusts; exposed != nil {
		a.add(Finding{Code: "trust_open", Severity: Warning, Title: count(len(exposed), "trust admits", "trusts admit") + " others' workloads", Page: "trusts",
			Cause:  "trusts that admit workloads which others can start: " + SomeOf(exposed),
			Remedy: "narrow their claims; see", Command: a.Command("jeton trust show", "", exposed[0])})
	}
	if a.UnusedTrusts > 0 {
		a.add(Finding{Code: "trusts_unused", Severity: Warning, Title: "trusts are unused", Page: "trusts?show=unused-90",
			Cause:  fmt.Sprintf("trusts that were not used for %s: %d", UnusedText, a.UnusedTrusts),
			Remedy: "delete those that nothing needs; list them with", Command: a.Command("jeton trust list", "--unused "+UnusedText)})
	}
}

// RoleMappings names the role mappings that match everybody, and the other mappings that have warnings.
type RoleMappings struct {
	Open         []string `json:"open,omitempty"`
	Doubtful     []string `json:"doubtful,omitempty"`
	FirstWarning string   `json:"first_warning,omitempty"`
}

// AddRoleMapping judges a mapping by the provider of the Nodes.
func (f *Facts) AddRoleMapping(name string, m *rolemapping.Mapping) {
	var provider person.Provider
	if n, exists := f.withProvider(); exists {
		s := n.Provider.Settings
		provider = person.Provider{Name: s["name"], Issuer: s["op.issuer"], GroupClaim: s["claims.groups"], TrustEmail: s["claims.trust_email"] == "true"}
	}
	if found := &f.RoleMappings; m.MatchesEverybody() {
		found.Open = append(found.Open, name)
	} else if warnings := m.WarningsAt(provider); warnings != nil {
		found.Doubtful, found.FirstWarning = append(found.Doubtful, name), cmp.Or(found.FirstWarning, warnings[0])
	}
}

func (a *assessment) checkRoleMappings() {
	open, doubtful, first := a.RoleMappings.Open, a.RoleMappings.Doubtful, a.RoleMappings.FirstWarning
	if open != nil {
		a.add(Finding{Code: "mapping_open", Severity: Critical, Title: count(len(open), "role mapping matches", "role mappings match") + " everybody", Page: "role-mappings",
			Cause:  "role mappings that match everybody who can sign in at the provider: " + SomeOf(open),
			Remedy: "require a group, a name or a claim in their rules"})
	}
	if len(doubtful) > 0 {
		a.add(Finding{Code: "mapping_doubtful", Severity: Warning, Title: count(len(doubtful), "role mapping has a warning", "role mappings have warnings"), Page: "role-mappings",
			Cause:  "role mappings with warnings: " + SomeOf(doubtful) + "; in " + doubtful[0] + ", " + first,
			Remedy: "correct their rules"})
	}
}

func (a *assessment) checkBudgets() {
	if a.UnenforcedBudget > 0 {
		a.add(Finding{Code: "budgets_unenforced", Severity: Warning, Title: "budgets are not enforced",
			Cause:  "budgets only warn in this upgraded cluster, so one team can exhaust the memory of all nodes",
			Remedy: "enforce them with", Command: a.Command("jeton settings set", "", "namespace.budget="+bytesize.Text(a.UnenforcedBudget))})
	}
}

func (a *assessment) checkPeople() {
	if a.DisabledEarlier != nil {
		a.add(Finding{Code: "disabled_may_sign_in", Severity: Warning, Title: "disabled people may sign in again", Page: "people",
			Cause: "people who were disabled under a different op.issuer or rp.client_id can sign in again if their name and identifiers have changed: " +
				SomeOf(a.DisabledEarlier),
			Remedy: "make sure that the provider refuses them, then clear this warning with", Command: a.Command("jeton user enable", "", "USERNAME")})
	}
}
