package oauth

import (
	"context"
	"errors"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
)

// ExchangeJWT creates an access token for a JWT. The access token outlives the JWT, and becomes
// invalid with the trust. The error for a refused JWT is an *AuthenticationError.
func (o *Service) ExchangeJWT(ctx context.Context, a auth.Assertion, r AccessRequest) (IssuedToken, error) {
	if !o.core.TokenService.Enabled {
		return IssuedToken{}, ErrTokensDisabled
	}
	holder, err := o.core.AuthenticateForExchange(ctx, a, r.Scope)
	if err != nil {
		return IssuedToken{}, err
	}
	w := holder.Workload
	if w == nil { // an imported key in the form of a JWT
		return o.CreateAccessTokenFor(ctx, holder, r)
	}
	who, once, err := holder.Exchanged()
	if err != nil {
		return IssuedToken{}, err
	}
	perm, err := o.core.AuthorizeChange(ctx, who, account.ActionAuthenticate)
	if err != nil {
		return IssuedToken{}, err
	}
	t, err := o.createForWorkload(ctx, perm, r, once, time.UnixMilli(holder.Expires))
	if errors.Is(err, auth.ErrReplayed) {
		refused := &auth.AuthenticationError{Kind: auth.BadJWT, Reason: err.Error(), Principal: who.Username, TokenName: w.Trust, Subject: w.Subject}
		err = o.core.Audit.RefusedFor(ctx, account.ActionCreateToken, refused.Because(auth.CauseFor(codes.ReasonUntrustedJWT, who)))
	}
	return t, err
}

// createForWorkload creates the access token for a JWT that expires at exp. Only the usual lifetime outlives that.
func (o *Service) createForWorkload(ctx context.Context, perm auth.Permission, r AccessRequest, once *fsm.UsedJWT, exp time.Time) (IssuedToken, error) {
	// Apply settles a race. This check only keeps replays out of the log.
	if once != nil {
		if _, used := o.core.State.Current().UsedJWT(once.Digest); used {
			return IssuedToken{}, auth.ErrReplayed
		}
	}
	who, err := o.narrow(ctx, perm.Caller(), r)
	if err != nil {
		return IssuedToken{}, err
	}
	owner, err := auth.OwnerOf(who)
	if err != nil {
		return IssuedToken{}, err
	}
	err = o.checkSecret(ctx, owner, "the JWT", "let the client reuse each access token until it expires, or send the JWT itself as the bearer token")
	if err != nil {
		return IssuedToken{}, err
	}
	return o.issueAs(ctx, perm, clientOf(who), who, owner, false, once, min(o.outlasting(who, owner, r), exp.Sub(o.core.Now())))
}
