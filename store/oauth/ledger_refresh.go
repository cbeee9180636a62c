package oauth

import (
	"context"
	"fmt"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/token"
)

// Descriptions of refused refreshes, in Elasticsearch's words.
const (
	notRefreshed       = "could not refresh the requested token"
	refreshExpired     = "token document has expired"
	refreshInvalidated = "token has been invalidated"
	notTheClient       = "tokens must be refreshed by the creating client"
	refreshedBefore    = "token has already been refreshed more than 30 seconds in the past"
	refreshedAhead     = "token has been refreshed more than 30 seconds in the future, clock skew too great"
)

// ledgerRefusal is the description of a refused refresh.
type ledgerRefusal string

func (r ledgerRefusal) Error() string { return string(r) }

// UnknownRefresh refuses a token that does not exist. One that is older than refreshLife
// may have been purged, so it counts as expired.
func (l *ledger) UnknownRefresh(presented token.OAuth) error {
	if !l.Now().Before(presented.Made.Add(refreshLife)) {
		return ledgerRefusal(refreshExpired)
	}
	return ledgerRefusal(notRefreshed)
}

// Refresh proposes a new pair that is narrowed to the roles, and returns it with the time for which
// its access token is valid. If another refresh was applied first, it returns that one's pair.
func (l *ledger) Refresh(ctx context.Context, perm auth.Permission, client fsm.Client, old *fsm.OAuthToken, roles []string, presented token.Secret) (token.Pair, time.Duration, error) {
	owner, err := successorOwner(old)
	if err != nil {
		return token.Pair{}, 0, err
	}
	pair := token.NewPair(l.Now())
	sealed, err := token.Seal(presented, pair)
	if err != nil {
		return token.Pair{}, 0, err
	}
	record := l.RecordOf(pair, owner, client, l.Timeout)
	record.Roles, record.Audiences = roles, old.Audiences
	code, err := perm.Outcome(ctx, &fsm.RefreshOAuthToken{
		ID:      old.ID,
		Refresh: old.Refresh,
		Client:  client,
		Now:     l.Now().UnixMilli(),
		New:     record,
		Sealed:  fsm.Sensitive(sealed),
	})
	if err != nil {
		return token.Pair{}, 0, err
	}
	switch code {
	case fsm.OK:
		return pair, l.Timeout, nil
	case fsm.Refreshed: // by another request, or by an attempt whose outcome was dropped
		return l.replacementPair(old.ID, presented)
	case fsm.Expired:
		return token.Pair{}, 0, ledgerRefusal(refreshExpired)
	case fsm.Invalidated:
		return token.Pair{}, 0, ledgerRefusal(refreshInvalidated)
	case fsm.NotTheClient:
		return token.Pair{}, 0, ledgerRefusal(notTheClient)
	default: // NotFound: purged meanwhile
		return token.Pair{}, 0, ledgerRefusal(notRefreshed)
	}
}

// replacementPair decrypts the pair that replaced a token, and returns it with the time that its
// access token has left. RefreshWindow applies in both directions, because the clocks of nodes
// differ.
func (l *ledger) replacementPair(id string, presented token.Secret) (token.Pair, time.Duration, error) {
	state := l.State.Current()
	replacement, ok := state.ReplacementPair(id)
	if !ok {
		return token.Pair{}, 0, ledgerRefusal(refreshedBefore) // it was purged, so it is older
	}
	ago := l.Now().Sub(time.UnixMilli(replacement.At))
	switch {
	case ago > RefreshWindow:
		return token.Pair{}, 0, ledgerRefusal(refreshedBefore)
	case ago < -RefreshWindow:
		return token.Pair{}, 0, ledgerRefusal(refreshedAhead)
	}
	pair, err := token.Open(presented, replacement.Sealed.Reveal())
	if err != nil {
		return token.Pair{}, 0, fmt.Errorf("refresh a token: %w", err)
	}
	record, ok := state.OAuthToken(pair.ID)
	if !ok || record.AccessInvalidatedBy != "" && (record.RefreshInvalidatedBy != "" || record.Refreshed != 0) {
		return token.Pair{}, 0, ledgerRefusal(refreshInvalidated) // neither token of the pair is of use
	}
	left := record.Expires - max(record.Created, l.Now().UnixMilli())
	return pair, time.Duration(max(0, left)) * time.Millisecond, nil
}
