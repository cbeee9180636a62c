package oauth

import (
	"context"
	"errors"

	"jeton/auth"
	"jeton/model/token"
)

// refusedGrant turns a refusal of the ledger into a GrantError. It returns other errors unchanged.
func refusedGrant(err error) error {
	if refusal, ok := errors.AsType[ledgerRefusal](err); ok {
		return &GrantError{InvalidGrant, string(refusal)}
	}
	return err
}

// grantRefresh exchanges a refresh token for a new pair. A second request with the same
// refresh token within RefreshWindow gets the same pair.
func (o *Service) grantRefresh(ctx context.Context, perm auth.Permission, r TokenRequest) (IssuedToken, error) {
	presented, ok := token.ParseOAuth(*r.RefreshToken)
	if !ok || presented.Kind != token.RefreshToken {
		return IssuedToken{}, &GrantError{InvalidGrant, notRefreshed}
	}
	ctx, cancel := o.core.Replica.WhileConfirmed(ctx)
	defer cancel()
	// Another node may have just created the token, and a third one deleted its owner.
	state, err := o.core.Replica.Fresh(ctx)
	if err != nil {
		return IssuedToken{}, err
	}
	old, ok := state.OAuthToken(presented.ID)
	if !ok || !auth.SameHash(old.Refresh, *r.RefreshToken) {
		return IssuedToken{}, refusedGrant(o.ledger.UnknownRefresh(presented))
	}
	owner, ok := o.core.Directory.IdentityOf(state, old.Owner)
	if ok {
		old, ok = o.core.Directory.WithBoundOwner(state, old)
	}
	if !ok {
		return IssuedToken{}, &GrantError{InvalidGrant, notRefreshed}
	}
	narrow, err := o.narrowByText(ctx, o.core.Directory.Narrowed(state, owner, old.Roles), r.Scope)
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
	if record, ok := o.core.State.Current().OAuthToken(pair.ID); ok {
		narrow = o.core.Directory.Narrowed(state, owner, record.Roles)
	}
	return issued(pair, narrow, life), nil
}
