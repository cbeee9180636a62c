package budget

import (
	"time"

	"jeton/fsm"
	"jeton/model/clustersettings"
)

// countedAfterEnd is how long an OAuth token counts against the limits of logins after it has ended. That is
// about as long as the leader takes to purge it, so short-lived tokens cannot pile up.
const countedAfterEnd = time.Minute

// Lapsed sums up the OAuth tokens of service accounts that count against no limit of logins, although the
// state still has them. A guard can keep such a token from being purged, and HeldLimit bounds that instead.
type Lapsed struct {
	tokens    map[string]int // by account
	bytes     map[Budget]int64
	ofAccount map[string]int64 // the bytes, by account
	// largest has the account with the most logins that still count, so that a refused login need not search for it.
	largest map[Budget]accountLogins
}

// Lapsed reads all OAuth tokens of the state.
func (t *Table) Lapsed(state *fsm.State, realm string, now time.Time) Lapsed {
	l := Lapsed{map[string]int{}, map[Budget]int64{}, map[string]int64{}, map[Budget]accountLogins{}}
	ended := now.Add(-countedAfterEnd).UnixMilli()
	for token := range state.OAuthTokens() {
		if token.Until <= ended && token.Owner.Realm == realm {
			l.tokens[token.Owner.Username]++
			l.ofAccount[token.Owner.Username] += token.Bytes()
		}
	}
	for account, bytes := range state.Owners(fsm.UsageOfLogins, "") {
		b := t.Of(account)
		l.bytes[b] += l.ofAccount[account]
		l.largest[b] = l.largest[b].orLarger(l.deductFrom(account, bytes))
	}
	return l
}

// deductFrom returns the logins that count for an account whose tally has these bytes.
func (l Lapsed) deductFrom(account string, bytes int64) accountLogins {
	return accountLogins{account, max(0, bytes-l.ofAccount[account])}
}

// loginsOf returns the logins that count for an account. It takes logarithmic time.
func (l Lapsed) loginsOf(state *fsm.State, account string) accountLogins {
	var tally int64
	for first, bytes := range state.Owners(fsm.UsageOfLogins, account) {
		if first == account { // longer names with this prefix sort after it
			tally = bytes
		}
		break
	}
	return l.deductFrom(account, tally)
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
