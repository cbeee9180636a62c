package node

import (
	"strings"
	"time"

	"jeton/fsm"
	"jeton/security/account"
)

// inUseFor is how long a token counts as in use after its last use. It covers a monthly job.
const inUseFor = 32 * 24 * time.Hour

// expiringTokens counts the service tokens that are in use and expire within each time.
type expiringTokens struct{ day, week, month int }

// countExpiring reads every token, so the upkeep calls it and a scrape does not.
func countExpiring(state *fsm.State, now time.Time) (n expiringTokens) {
	const day = 24 * time.Hour
	usedSince := now.Add(-inUseFor).UnixMilli()
	for t := range state.AllServiceTokens() {
		if t.Expires <= now.UnixMilli() || t.LastUsed < usedSince { // 0 is never
			continue
		}
		left := time.UnixMilli(t.Expires).Sub(now)
		if left > 30*day || !accountWorks(state, t.Account) {
			continue
		}
		n.month++
		if left <= 7*day {
			n.week++
		}
		if left <= day {
			n.day++
		}
	}
	return n
}

func accountWorks(state *fsm.State, principal string) bool {
	if a, ok := state.ServiceAccount(principal); ok {
		return !a.Disabled
	}
	return strings.HasPrefix(principal, account.ReservedNamespace+"/")
}
