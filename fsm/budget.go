package fsm

import "slices"

// BudgetLevel is the feature level that Guard.Bounds, PutSettings.Budget, UsedJWT.Account and
// ImportServiceTokens.Originals need.
const BudgetLevel = 5

// OverBudget: the command would have passed one of its Guard's Bounds; nothing changed.
const OverBudget Code = "over_budget"

// Bound refuses a command that increases State.Stored(Prefix) to more than Bytes.
type Bound struct {
	Prefix string `json:"prefix"`
	Bytes  int64  `json:"bytes"`
}

// PassedBy reports whether the bound refuses the change from one state to the other.
func (b Bound) PassedBy(before, after *State) bool {
	stored := after.Stored(b.Prefix)
	return stored > b.Bytes && stored > before.Stored(b.Prefix)
}

// applyWithin applies the command unless it passes one of the bounds.
func applyWithin(next *State, c Command, bounds []Bound) Code {
	if len(bounds) == 0 {
		return c.apply(next)
	}
	// A separate draft leaves next alone if the command is refused.
	after := *next
	after.draft = new(draft)
	code := c.apply(&after)
	if slices.ContainsFunc(bounds, func(b Bound) bool { return b.PassedBy(next, &after) }) {
		return OverBudget
	}
	after.draft = next.draft
	*next = after
	return code
}

// budgetSetting is the cluster setting namespace.budget.
type budgetSetting struct {
	Bytes int64 `json:"bytes,omitempty"` // 0 is unset
	// NewCluster is set if the cluster has had budgets from its beginning.
	NewCluster bool `json:"new_cluster,omitempty"`
}

// Budget returns the setting namespace.budget, which is 0 if it is unset. It is enforced if it is set,
// or if the cluster has had budgets from its beginning.
func (s *State) Budget() (bytes int64, enforced bool) {
	return s.budget.Bytes, s.budget != budgetSetting{}
}

// isNew reports whether the state's level was never raised, and no team can have stored anything.
func (s *State) isNew() bool { return s.level == 0 && s.serviceAccounts == nil && s.roles == nil }

// keepUsed stores a used JWT or a receipt. From BudgetLevel on, it is charged to the account.
func (s *State) keepUsed(used UsedJWT, account string) {
	if s.Level() >= BudgetLevel {
		used.Account = account
	}
	s.usedJWTs = putCharged(s, s.draft, s.usedJWTs, &used)
}
