package budget

import (
	"fmt"
	"slices"

	"jeton/fsm"
	"jeton/internal/text/bytesize"
	"jeton/model/clustersettings"
)

// Change is a change that a delegation has authorized.
type Change struct {
	Owners []string // the accounts or services that it changes
	// Reduces is set if it only takes access away. That can add bytes, as a further claim of a trust does,
	// so such a change may pass the budget by an eighth.
	Reduces bool
}

// maxGrowth is more than one log entry can add to the stored bytes.
const maxGrowth = 16 * fsm.MaxEntry

// Bounds returns what the change must stay within; nil if budgets are not enforced.
func (t *Table) Bounds(state *fsm.State, c Change) (bounds []fsm.Bound) {
	for _, b := range t.bounding(state, c) {
		bounds = append(bounds, t.bound(state, b, c))
	}
	return bounds
}

// bounding returns the budgets that bound a change. A namespace is bounded even if patterns such as
// */ci and */web divide it among several budgets.
func (t *Table) bounding(state *fsm.State, c Change) (budgets []Budget) {
	if _, enforced := clustersettings.BudgetOf(state); !enforced {
		return nil
	}
	for _, owner := range c.Owners {
		for _, b := range []Budget{t.Of(owner), ofNamespace(owner)} {
			if !slices.Contains(budgets, b) {
				budgets = append(budgets, b)
			}
		}
	}
	return budgets
}

// bound allows for what other budgets have stored under the same prefix, because Apply only sums prefixes.
// Finding that out may read many tallies, so it is left out while the limit is far away.
func (t *Table) bound(state *fsm.State, b Budget, c Change) fsm.Bound {
	limit, _ := clustersettings.BudgetOf(state)
	if c.Reduces {
		limit += limit / 8
	}
	if all := state.Stored(b.prefix); !b.whole && all+maxGrowth > limit {
		limit += all - t.stored(state, b)
	}
	return fsm.Bound{Prefix: b.prefix, Bytes: limit}
}

// Check returns an error, in words for the team, if the change from one state to the other passes its Bounds.
func (t *Table) Check(before, after *fsm.State, c Change) error {
	for _, b := range t.bounding(before, c) {
		if !t.bound(before, b, c).PassedBy(before, after) {
			continue
		}
		limit, _ := clustersettings.BudgetOf(before)
		u := Usage{Kinds: map[string]int64{}}
		for kind, name := range kindNames {
			u.add(name, t.usage(before, b, fsm.Usage(kind)))
		}
		largest := ""
		if u.Largest != "" {
			largest = fmt.Sprintf(", most of it for %s (%s)", u.Largest, bytesize.Rounded(u.Kinds[u.Largest]))
		}
		return fmt.Errorf("%s uses %s of its budget of %s%s, and this change needs %s more; nothing was changed: "+
			"%s, or ask an administrator to raise the cluster setting [namespace.budget]%s",
			b.subject(), bytesize.Rounded(u.Bytes), bytesize.Text(limit), largest, bytesize.Rounded(after.Stored(b.prefix)-before.Stored(b.prefix)),
			u.remedy(), insteadOfNarrowing(before, after, b))
	}
	return nil
}

// insteadOfNarrowing advises a team whose refused change may have been meant to take access away.
func insteadOfNarrowing(before, after *fsm.State, b Budget) string {
	grows := func(kind fsm.Usage) bool { return after.Usage(kind, b.prefix) > before.Usage(kind, b.prefix) }
	switch {
	case grows(fsm.UsageOfServices):
		return "; to take access away, remove a rule, a public path or the outage time, which always works"
	case grows(fsm.UsageOfTrusts):
		return "; to take access away, delete the trust, which always works"
	}
	return ""
}

// LoginLimit returns how many bytes the OAuth tokens and used JWTs of one budget may take. They are
// bounded separately, so that stored data never makes a login fail.
func LoginLimit(budget int64) int64 { return max(budget/4, 1<<20) }

// HasSpareLogins reports whether the account's budget uses less than half of its limit for OAuth tokens.
func (t *Table) HasSpareLogins(state *fsm.State, principal string, lapsed func() Lapsed) bool {
	stored, enforced := clustersettings.BudgetOf(state)
	half := LoginLimit(stored) / 2
	return !enforced || t.loginsAgainst(state, t.Of(principal), half, lapsed) < half
}

// loginsAgainst returns the bytes of the budget's logins, to be compared with the limit. A result below the limit
// may be too high, because loginsAgainst calls lapsed only if the logins seem to have reached the limit.
func (t *Table) loginsAgainst(state *fsm.State, b Budget, limit int64, lapsed func() Lapsed) int64 {
	if all := state.Usage(fsm.UsageOfLogins, b.prefix); all < limit {
		return all
	}
	used := t.usage(state, b, fsm.UsageOfLogins)
	if used < limit {
		return used
	}
	return used - lapsed().bytes[b]
}

// Beyond the limit of logins, small accounts share a reserve, so that one account that logs in for every request
// cannot lock out its team. Both constants divide the limit.
const smallAccountDivisor, reserveDivisor = 64, 4

// CheckLogin returns an error, in words for the team, if the account's budget has no room for another OAuth token.
// The error names the budget's largest account only if that is the principal, or is visible.
func (t *Table) CheckLogin(state *fsm.State, principal string, lapsed func() Lapsed, visible func(account string) bool) error {
	stored, enforced := clustersettings.BudgetOf(state)
	if !enforced {
		return nil
	}
	b, limit := t.Of(principal), LoginLimit(stored)
	used := t.loginsAgainst(state, b, limit, lapsed)
	if used < limit {
		return nil
	}
	l := lapsed()
	own, small := l.loginsOf(state, principal), limit/smallAccountDivisor
	why := fmt.Sprintf("only accounts with less than %s of them may log in", bytesize.Rounded(small))
	if own.bytes < small {
		if used < limit+limit/reserveDivisor {
			return nil
		}
		why = "the reserve for small accounts is used up too"
	}
	whose := "`jeton budget` shows the team its largest account"
	if largest := own.orLarger(l.loginsOf(state, l.largest[b].account)); largest.account == principal || visible(largest.account) {
		whose = largest.asLargest()
	}
	return fmt.Errorf("the access tokens and used JWTs of %s have reached their limit of %s, and %s; %s; %s, "+
		"or ask an administrator to raise the cluster setting [namespace.budget]", b.subject(), bytesize.Rounded(limit), why, whose, loginRemedy)
}
