package security

import (
	"context"
	"fmt"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/security/token"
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

func refusedGrant(description string) error { return &GrantError{invalidGrant, description} }

// grantRefresh exchanges a refresh token for a new pair. A second request with the same
// refresh token within refreshWindow gets the same pair.
func (o *oauthServer) grantRefresh(ctx context.Context, who Identity, r TokenRequest) (IssuedToken, error) {
	presented, ok := token.ParseOAuth(*r.RefreshToken)
	if !ok || presented.Kind != token.RefreshToken {
		return IssuedToken{}, refusedGrant(notRefreshed)
	}
	// Another node may have just created the token, and a third one deleted its owner.
	state, err := o.replica.Fresh(ctx)
	if err != nil {
		return IssuedToken{}, err
	}
	old, ok := state.OAuthToken(presented.ID)
	if !ok || !sameHash(old.Refresh, *r.RefreshToken) {
		return IssuedToken{}, o.unknownRefresh(presented)
	}
	owner, ok := o.directory.identityOf(state, old.Owner)
	if ok {
		old, ok = o.directory.bound(state, old)
	}
	if !ok {
		return IssuedToken{}, refusedGrant(notRefreshed)
	}
	narrow, err := o.narrowByText(ctx, o.directory.narrowed(state, owner, old.Roles), r.Scope)
	if err != nil {
		return IssuedToken{}, err
	}
	pair, life, err := o.refresh(ctx, who, old, narrow.limit, *r.RefreshToken)
	if err != nil {
		return IssuedToken{}, err
	}
	// A repeated request gets the first one's pair, whose scope may differ.
	if record, ok := o.state.Current().OAuthToken(pair.ID); ok {
		narrow = o.directory.narrowed(state, owner, record.Roles)
	}
	return issued(pair, narrow, life), nil
}

// unknownRefresh refuses a token that does not exist. One that is older than refreshLife
// may have been purged, so it counts as expired.
func (o *oauthServer) unknownRefresh(presented token.OAuth) error {
	if !o.now().Before(presented.Made.Add(refreshLife)) {
		return refusedGrant(refreshExpired)
	}
	return refusedGrant(notRefreshed)
}

// refresh proposes a new pair that is narrowed to the roles, and returns it with the time for which
// its access token is valid. If another refresh was applied first, it returns that one's pair.
func (o *oauthServer) refresh(ctx context.Context, who Identity, old *fsm.OAuthToken, roles []string, presented token.Secret) (token.Pair, time.Duration, error) {
	client := clientOf(who)
	// The limit is the reason only if nothing else refuses the refresh.
	if old.Refreshed == 0 && old.RefreshInvalidatedBy == "" && old.Client == client && old.Until > o.now().UnixMilli() {
		if err := o.checkOwner(ctx, old.Owner); err != nil {
			return token.Pair{}, 0, err
		}
	}
	owner, err := successorOwner(old)
	if err != nil {
		return token.Pair{}, 0, err
	}
	pair := token.NewPair(o.now())
	sealed, err := token.Seal(presented, pair)
	if err != nil {
		return token.Pair{}, 0, err
	}
	record := o.recordOf(pair, owner, client)
	record.Roles, record.Audiences = roles, old.Audiences
	code, _, err := o.proposer.propose(ctx, peer.AnyTerm, &fsm.RefreshOAuthToken{
		ID:      old.ID,
		Refresh: old.Refresh,
		Client:  client,
		Now:     o.now().UnixMilli(),
		New:     record,
		Sealed:  fsm.Sensitive(sealed),
	})
	if err != nil {
		return token.Pair{}, 0, err
	}
	switch code {
	case fsm.OK:
		return pair, o.settings.Timeout, nil
	case fsm.Refreshed: // by another request, or by an attempt whose outcome was dropped
		return o.replacementPair(old.ID, presented)
	case fsm.Expired:
		return token.Pair{}, 0, refusedGrant(refreshExpired)
	case fsm.Invalidated:
		return token.Pair{}, 0, refusedGrant(refreshInvalidated)
	case fsm.NotTheClient:
		return token.Pair{}, 0, refusedGrant(notTheClient)
	default: // NotFound: purged meanwhile
		return token.Pair{}, 0, refusedGrant(notRefreshed)
	}
}

// replacementPair decrypts the pair that replaced a token, and returns it with the time that its
// access token has left. refreshWindow applies in both directions, because the clocks of nodes
// differ.
func (o *oauthServer) replacementPair(id string, presented token.Secret) (token.Pair, time.Duration, error) {
	state := o.state.Current()
	replacement, ok := state.ReplacementPair(id)
	if !ok {
		return token.Pair{}, 0, refusedGrant(refreshedBefore) // it was purged, so it is older
	}
	ago := o.now().Sub(time.UnixMilli(replacement.At))
	switch {
	case ago > refreshWindow:
		return token.Pair{}, 0, refusedGrant(refreshedBefore)
	case ago < -refreshWindow:
		return token.Pair{}, 0, refusedGrant(refreshedAhead)
	}
	pair, err := token.Open(presented, replacement.Sealed.Reveal())
	if err != nil {
		return token.Pair{}, 0, fmt.Errorf("refresh a token: %w", err)
	}
	record, ok := state.OAuthToken(pair.ID)
	if !ok || record.AccessInvalidatedBy != "" && (record.RefreshInvalidatedBy != "" || record.Refreshed != 0) {
		return token.Pair{}, 0, refusedGrant(refreshInvalidated) // neither token of the pair is of use
	}
	left := record.Expires - max(record.Created, o.now().UnixMilli())
	return pair, time.Duration(max(0, left)) * time.Millisecond, nil
}
