package security

import (
	"context"
	"errors"

	"jeton/model/token"
	"jeton/security/internal/oauthledger"
)

// refusedGrant turns a refusal of the ledger into a GrantError. It returns other errors unchanged.
func refusedGrant(err error) error {
	if refusal, ok := errors.AsType[oauthledger.Refusal](err); ok {
		return &GrantError{invalidGrant, string(refusal)}
	}
	return err
}

// grantRefresh exchanges a refresh token for a new pair. A second request with the same
// refresh token within oauthledger.RefreshWindow gets the same pair.
func (o *oauthServer) grantRefresh(ctx context.Context, perm Permission, r TokenRequest) (IssuedToken, error) {
	presented, ok := token.ParseOAuth(*r.RefreshToken)
	if !ok || presented.Kind != token.RefreshToken {
		return IssuedToken{}, &GrantError{invalidGrant, oauthledger.NotRefreshed}
	}
	ctx, cancel := o.core.replica.WhileConfirmed(ctx)
	defer cancel()
	// Another node may have just created the token, and a third one deleted its owner.
	state, err := o.core.replica.Fresh(ctx)
	if err != nil {
		return IssuedToken{}, err
	}
	old, ok := state.OAuthToken(presented.ID)
	if !ok || !sameHash(old.Refresh, *r.RefreshToken) {
		return IssuedToken{}, refusedGrant(o.ledger.UnknownRefresh(presented))
	}
	owner, ok := o.core.directory.identityOf(state, old.Owner)
	if ok {
		old, ok = o.core.directory.bound(state, old)
	}
	if !ok {
		return IssuedToken{}, &GrantError{invalidGrant, oauthledger.NotRefreshed}
	}
	narrow, err := o.narrowByText(ctx, o.core.directory.narrowed(state, owner, old.Roles), r.Scope)
	if err != nil {
		return IssuedToken{}, err
	}
	client := clientOf(perm.Caller())
	// The limit is the reason only if nothing else refuses the refresh.
	if old.Refreshed == 0 && old.RefreshInvalidatedBy == "" && old.Client == client && old.Until > o.core.Now().UnixMilli() {
		if err := o.checkOwner(ctx, old.Owner, narrow); err != nil {
			return IssuedToken{}, err
		}
	}
	pair, life, err := o.ledger.Refresh(ctx, perm, client, old, narrow.RoleLimit(), *r.RefreshToken)
	if err != nil {
		return IssuedToken{}, refusedGrant(err)
	}
	// A repeated request gets the first one's pair, whose scope may differ.
	if record, ok := o.core.state.Current().OAuthToken(pair.ID); ok {
		narrow = o.core.directory.narrowed(state, owner, record.Roles)
	}
	return issued(pair, narrow, life), nil
}
