package node

import (
	"strings"
	"time"

	"jeton/fsm"
	"jeton/security"
	"jeton/security/account"
)

// inUseFor is how long a token counts as in use after its last use. It covers a monthly job.
const inUseFor = 32 * 24 * time.Hour

// expiringTokens counts the service tokens that are in use and expire within each time.
type expiringTokens struct {
	day, week, month int
	// oldValues counts the tokens whose old value is in use, by the end of the grace period.
	oldValues struct{ day, week, month int }
}

// countExpiring reads every token, so the upkeep calls it and a scrape does not.
func countExpiring(state *fsm.State, now time.Time) (n expiringTokens) {
	const day = 24 * time.Hour
	count := func(principal string, expires int64, inDay, inWeek, inMonth *int) {
		left := time.UnixMilli(expires).Sub(now)
		if left > 30*day || !accountWorks(state, principal) {
			return
		}
		*inMonth++
		if left <= 7*day {
			*inWeek++
		}
		if left <= day {
			*inDay++
		}
	}
	usedSince := now.Add(-inUseFor).UnixMilli()
	for t := range state.AllServiceTokens() {
		if t.Expires > now.UnixMilli() && t.LastUsed >= usedSince && !state.RenewsInTime(&t, now.UnixMilli()) { // 0 is never
			count(t.Account, t.Expires, &n.day, &n.week, &n.month)
		}
		if security.OldValueInUse(&t, now) {
			count(t.Account, t.Previous.Until, &n.oldValues.day, &n.oldValues.week, &n.oldValues.month)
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
