package budget

import (
	"cmp"
	"fmt"
	"slices"

	"jeton/fsm"
	"jeton/internal/bytesize"
	"jeton/internal/clustersettings"
)

// kindNames are the names of the stored kinds, by fsm.Usage.
var kindNames = [fsm.UsageOfLogins]string{"accounts", "tokens", "receipts", "trusts", "services", "callers"}

// warnAt is the percentage of a limit from which a Usage has a warning.
const warnAt = 80

// Report says how much of their budgets the namespaces use.
type Report struct {
	Budget     int64 `json:"budget_in_bytes"`
	LoginLimit int64 `json:"login_limit_in_bytes"`
	// Enforced is false in an upgraded cluster until namespace.budget is set.
	Enforced   bool    `json:"enforced"`
	Namespaces []Usage `json:"namespaces"` // the largest first
}

// Usage is the usage of one Budget.
type Usage struct {
	Name     string           `json:"name"`
	Bytes    int64            `json:"stored_in_bytes"`
	Kinds    map[string]int64 `json:"kinds_in_bytes"`
	Largest  string           `json:"largest_kind,omitempty"` // "" if nothing is stored
	Logins   int64            `json:"logins_in_bytes"`
	Warnings []string         `json:"warnings,omitempty"`
}

func (u *Usage) add(kind string, bytes int64) {
	if bytes != 0 {
		u.Bytes += bytes
		if u.Kinds[kind] += bytes; u.Kinds[kind] > u.Kinds[u.Largest] {
			u.Largest = kind
		}
	}
}

// Report lists the budgets that have a visible owner.
func (t *Table) Report(state *fsm.State, visible func(owner string) bool) Report {
	usages, shown := map[Budget]*Usage{}, map[Budget]bool{}
	for kind := range fsm.UsageOfLogins + 1 {
		for owner, bytes := range state.Owners(kind, "") {
			b := t.Of(owner)
			if usages[b] == nil {
				usages[b] = &Usage{Name: b.Name, Kinds: map[string]int64{}}
			}
			if kind == fsm.UsageOfLogins {
				usages[b].Logins += bytes
			} else {
				usages[b].add(kindNames[kind], bytes)
			}
			shown[b] = shown[b] || visible(owner)
		}
	}
	r := Report{Namespaces: []Usage{}}
	r.Budget, r.Enforced = clustersettings.BudgetOf(state)
	r.LoginLimit = LoginLimit(r.Budget)
	for b, u := range usages {
		if shown[b] {
			u.Warnings = r.warnings(b, u)
			r.Namespaces = append(r.Namespaces, *u)
		}
	}
	slices.SortFunc(r.Namespaces, func(a, b Usage) int { return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Name, b.Name)) })
	return r
}

func (r Report) warnings(b Budget, u *Usage) (warnings []string) {
	refused := "are refused"
	if !r.Enforced {
		refused = "will be refused once budgets are enforced"
	}
	if percent := 100 * u.Bytes / r.Budget; percent >= warnAt {
		warnings = append(warnings, fmt.Sprintf("%s uses %d%% of its budget of %s, most of it for %s; beyond it, the team's additions %s: "+
			"delete what is no longer needed, or ask an administrator to raise the cluster setting namespace.budget", b.subject(), percent, bytesize.Text(r.Budget), u.Largest, refused))
	}
	if percent := 100 * u.Logins / r.LoginLimit; percent >= warnAt {
		warnings = append(warnings, fmt.Sprintf("the access tokens of %s take %d%% of their limit of %s; beyond it, logins %s: "+
			"let clients reuse their access tokens, or ask an administrator to raise the cluster setting namespace.budget", b.subject(), percent, bytesize.Rounded(r.LoginLimit), refused))
	}
	return warnings
}
