package budget

import (
	"cmp"
	"fmt"
	"slices"

	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/internal/text/bytesize"
	"jeton/model/clustersettings"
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
	Name    string           `json:"name"`
	Bytes   int64            `json:"stored_in_bytes"`
	Kinds   map[string]int64 `json:"kinds_in_bytes"`
	Largest string           `json:"largest_kind,omitempty"` // "" if nothing is stored
	Logins  int64            `json:"logins_in_bytes"`
	// LargestLoginAccount has the most of the Logins. It is "" if there are none, or if the account is not visible.
	LargestLoginAccount string          `json:"largest_login_account,omitempty"`
	LargestLoginBytes   int64           `json:"largest_login_account_in_bytes,omitempty"`
	Warnings            []string        `json:"warnings,omitempty"`
	Problems            []codes.Problem `json:"-"` // the Warnings with their codes
}

func (u *Usage) add(kind string, bytes int64) {
	if bytes != 0 {
		u.Bytes += bytes
		if u.Kinds[kind] += bytes; u.Kinds[kind] > u.Kinds[u.Largest] {
			u.Largest = kind
		}
	}
}

// remedy says how the team can make room.
func (u *Usage) remedy() string {
	if u.Largest == kindNames[fsm.UsageOfReceipts] {
		return "the receipts of imported keys cannot be deleted, so delete other records"
	}
	return "delete what is no longer needed"
}

// Report lists the budgets that have a visible owner.
func (t *Table) Report(state *fsm.State, lapsed Lapsed, visible func(owner string) bool) Report {
	usages, shown, largest := map[Budget]*Usage{}, map[Budget]bool{}, map[Budget]accountLogins{}
	for kind := range fsm.UsageOfLogins + 1 {
		for owner, bytes := range state.Owners(kind, "") {
			b := t.Of(owner)
			if usages[b] == nil {
				usages[b] = &Usage{Name: b.Name, Kinds: map[string]int64{}}
			}
			if kind == fsm.UsageOfLogins {
				usages[b].Logins += bytes
				largest[b] = largest[b].orLarger(lapsed.deductFrom(owner, bytes))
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
			u.Logins = max(0, u.Logins-lapsed.bytes[b])
			if a := largest[b]; a.bytes > 0 && visible(a.account) {
				u.LargestLoginAccount, u.LargestLoginBytes = a.account, a.bytes
			}
			u.Problems = r.warnings(b, u)
			u.Warnings = codes.ProblemSentences(u.Problems)
			r.Namespaces = append(r.Namespaces, *u)
		}
	}
	slices.SortFunc(r.Namespaces, func(a, b Usage) int { return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Name, b.Name)) })
	return r
}

// Warning returns a warning if the change from one state to the other adds to a budget that is nearly used up,
// or else "". It does not state the usage, so that a command with many changes can print it once.
func (t *Table) Warning(before, after *fsm.State, c Change) string {
	limit, _ := clustersettings.BudgetOf(after)
	nearlyFull := func(bytes int64) bool { return 100*bytes/limit >= warnAt }
	seen := map[Budget]bool{}
	for _, owner := range c.Owners {
		b := t.Of(owner)
		// The sum of the prefix comes first, because that of a shared budget may read many tallies.
		if all := after.Stored(b.prefix); !seen[b] && all > before.Stored(b.prefix) && nearlyFull(all) && nearlyFull(t.stored(after, b)) {
			return fmt.Sprintf("with this change, %s uses %d%% or more of its budget of %s; `jeton budget` shows the usage and what to do",
				b.subject(), warnAt, bytesize.Text(limit))
		}
		seen[b] = true
	}
	return ""
}

func (r Report) warnings(b Budget, u *Usage) (warnings []codes.Problem) {
	refused := "are refused"
	if !r.Enforced {
		refused = "will be refused once budgets are enforced"
	}
	const orRaise = ", or ask an administrator to raise the cluster setting namespace.budget"
	if percent := 100 * u.Bytes / r.Budget; percent >= warnAt {
		cause := fmt.Sprintf("%s uses %d%% of its budget of %s, most of it for %s", b.subject(), percent, bytesize.Text(r.Budget), u.Largest)
		warnings = append(warnings, codes.ProblemBudgetLow.New(cause, "beyond it, the team's additions "+refused+": "+u.remedy()+orRaise))
	}
	if percent := 100 * u.Logins / r.LoginLimit; percent >= warnAt {
		cause := fmt.Sprintf("the access tokens of %s take %d%% of their limit of %s", b.subject(), percent, bytesize.Rounded(r.LoginLimit))
		if u.LargestLoginAccount != "" {
			cause += ", and " + accountLogins{u.LargestLoginAccount, u.LargestLoginBytes}.asLargest()
		}
		warnings = append(warnings, codes.ProblemBudgetLow.New(cause, "beyond the limit, the logins of all but small accounts "+refused+": "+loginRemedy+orRaise))
	}
	return warnings
}
