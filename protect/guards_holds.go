package protect

import (
	"cmp"
	"slices"
	"strings"

	"jeton/fsm"
)

// A hold says that a guard of a service has an open request with an access token.
type hold struct{ Service, Token string }

// holdLimit limits the expired access tokens that the services of one budget can keep from being purged.
type holdLimit struct {
	State    *fsm.State
	BudgetOf func(owner string) string
	Bytes    int64
}

// weighed is a hold whose token exists.
type weighed struct {
	hold
	budget, callerBudget string
	bytes                int64
	turn                 int64 // see takeTurns
}

// Apply divides holds into those within the bound and the rest. It discards those of unknown tokens.
//
// A budget that is over the bound loses the holds of the service that has the most. That service loses those of
// the callers' budget that has the most, the oldest tokens first. Every beginning of kept is just as fair.
func (b holdLimit) Apply(holds []hold) (kept, excess []hold) {
	slices.SortFunc(holds, func(x, y hold) int { // ids sort by age
		return cmp.Or(strings.Compare(y.Token, x.Token), strings.Compare(x.Service, y.Service))
	})
	var all []weighed
	for _, h := range slices.Compact(holds) {
		if t, exists := b.State.OAuthToken(h.Token); exists {
			all = append(all, weighed{hold: h, budget: b.BudgetOf(h.Service), callerBudget: b.BudgetOf(t.Owner.Username), bytes: t.Bytes()})
		}
	}
	takeTurns(all, func(w weighed) [2]string { return [2]string{w.Service, w.callerBudget} })
	takeTurns(all, func(w weighed) string { return w.Service })
	takeTurns(all, func(w weighed) string { return w.budget })
	for _, w := range all {
		if w.turn <= b.Bytes {
			kept = append(kept, w.hold)
		} else {
			excess = append(excess, w.hold)
		}
	}
	return kept, excess
}

// takeTurns interleaves groups of holds, and keeps the order within each. It sets each turn to the bytes that
// the group has up to and including that hold.
func takeTurns[G comparable](all []weighed, groupOf func(weighed) G) {
	taken := map[G]int64{}
	for i, w := range all {
		taken[groupOf(w)] += w.bytes
		all[i].turn = taken[groupOf(w)]
	}
	slices.SortStableFunc(all, func(x, y weighed) int { return cmp.Compare(x.turn, y.turn) })
}
