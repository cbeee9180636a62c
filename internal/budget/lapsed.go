package budget

import (
	"time"

	"jeton/fsm"
	"jeton/internal/clustersettings"
)

// countedAfterEnd is how long an OAuth token counts against the limits of logins after it has ended. That is
// about as long as the leader takes to purge it, so short-lived tokens cannot pile up.
const countedAfterEnd = time.Minute

// Lapsed sums up the OAuth tokens of service accounts that count against no limit of logins, although the
// state still has them. A guard can keep such a token from being purged, and HeldLimit bounds that instead.
type Lapsed struct {
	tokens map[string]int // by account
	bytes  map[Budget]int64
}

// Lapsed reads all OAuth tokens of the state.
func (t *Table) Lapsed(state *fsm.State, realm string, now time.Time) Lapsed {
	l, ended := Lapsed{map[string]int{}, map[Budget]int64{}}, now.Add(-countedAfterEnd).UnixMilli()
	ofAccount := map[string]int64{}
	for token := range state.OAuthTokens() {
		if token.Until <= ended && token.Owner.Realm == realm {
			l.tokens[token.Owner.Username]++
			ofAccount[token.Owner.Username] += token.Bytes()
		}
	}
	for account, bytes := range ofAccount {
		l.bytes[t.Of(account)] += bytes
	}
	return l
}

// Tokens returns how many of them an account has.
func (l Lapsed) Tokens(account string) int { return l.tokens[account] }

// HeldLimit returns how many bytes of expired access tokens the services of one budget may keep for their open
// requests. No other limit counts those, so it also applies while budgets are not enforced, but is then wider.
func HeldLimit(state *fsm.State) int64 {
	budget, enforced := clustersettings.BudgetOf(state)
	if !enforced {
		return budget
	}
	return max(budget/4, 4<<20)
}
