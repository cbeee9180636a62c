package oauth

import (
	"context"
	"fmt"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/token"
)

// The operations of the standard OAuth 2.0 endpoints. Every authenticated caller may use
// them; whose tokens a caller may revoke is checked in RevokeToken.

// maxTokensOfSecret limits the valid access tokens that were created with one secret of a
// service account: a client that wants a new one for each request would fill the state.
const maxTokensOfSecret = 1000

// CreateAccessTokenFor creates an access token for a service account that authenticated with
// an index-backed token. The access token becomes invalid with that token, and is never wider. A person
// who has sent a session of the command line gets one too, if the request names a service.
func (o *Service) CreateAccessTokenFor(ctx context.Context, who auth.Identity, r AccessRequest) (IssuedToken, error) {
	perm, err := o.core.AuthorizeChange(ctx, who, account.ActionAuthenticate)
	if err != nil {
		return IssuedToken{}, err
	}
	return o.createForAccount(ctx, perm, r)
}

func (o *Service) createForAccount(ctx context.Context, perm auth.Permission, r AccessRequest) (IssuedToken, error) {
	if !o.core.TokenService.Enabled {
		return IssuedToken{}, ErrTokensDisabled
	}
	who := perm.Caller()
	if session, is := who.AccessToken(); is && auth.IsLogin(session) && who.RunBy == nil && r.Service != "" {
		return o.exchangeSession(ctx, perm, session, r)
	}
	if who.ServiceToken() == nil {
		return IssuedToken{}, codes.NotServiceAccount.Wrap(&GrantError{InvalidClient, "only service accounts get access tokens here: send the account as client_id, and as client_secret a token that was created through the API"})
	}
	who, err := o.narrow(ctx, who, r)
	if err != nil {
		return IssuedToken{}, err
	}
	owner, err := auth.OwnerOf(who)
	if err != nil {
		return IssuedToken{}, err
	}
	if err := o.checkSecret(ctx, owner, "the client_secret", "let the client reuse each access token until it expires, "+
		"revoke unused ones at /oauth2/revoke, or give each instance of the client its own service token"); err != nil {
		return IssuedToken{}, err
	}
	return o.issueAs(ctx, perm, clientOf(who), who, owner, false, nil, o.outlasting(who, owner, r))
}

// checkSecret refuses a token above maxTokensOfSecret. secret and advice are parts of the message.
func (o *Service) checkSecret(ctx context.Context, owner fsm.Owner, secret, advice string) error {
	// The owner's details have the digest of the secret or the JWT, so pods that share a trust do not
	// share this limit.
	return o.checkRoom(ctx, owner,
		func(state *fsm.State) bool {
			return state.ValidAccessTokens(owner, o.core.Now().UnixMilli()) < maxTokensOfSecret
		},
		func() string {
			return fmt.Sprintf("%s already has %d valid access tokens, the limit: %s", secret, maxTokensOfSecret, advice)
		})
}

// IntrospectToken returns the identity that a service token or an access token
// authenticates; active is false if the token is not valid.
func (o *Service) IntrospectToken(ctx context.Context, who auth.Identity, presented token.Secret) (owner auth.Identity, active bool, err error) {
	if err := o.core.Authorize(ctx, who, account.ActionAuthenticate); err != nil {
		return auth.Identity{}, false, err
	}
	if !o.core.TokenService.Enabled {
		return auth.Identity{}, false, ErrTokensDisabled
	}
	owner, err = o.core.Identify(ctx, "Bearer "+presented.Reveal())
	if auth.IsRefusal(err) {
		_ = o.core.Audit.RefusedFor(ctx, account.ActionAuthenticate, err)
		return auth.Identity{}, false, nil
	}
	if err != nil || owner.LooksLikeAccount() || !mayIntrospect(who, owner) || o.isForOtherServices(o.core.State.Current(), who, owner) {
		return auth.Identity{}, false, err
	}
	return owner, true, nil
}

// whyNotRevoked says why RevokeToken does not revoke a kind of credential, or returns "".
func whyNotRevoked(kind token.Kind) string {
	switch kind {
	case token.KindImported:
		return "an imported key is not revoked here: use `jeton token revoke --value-file`"
	case token.KindService:
		return "a service token is not revoked here: delete it with DELETE /_security/service/{namespace}/{service}/credential/token/{name}"
	case token.KindJWT:
		return "a platform's JWT cannot be revoked: delete or change the trust that admits it"
	case token.KindAccess, token.KindFile, token.KindRefresh, token.KindSession, token.KindJoin, token.KindEnrollment:
		// Of these, KindOf returns only the first. There is no default, so that the linter asks for a new kind.
	}
	return ""
}

// RevokeToken invalidates an access token, or a refresh token with all tokens of its grant.
// Callers may revoke their own tokens; those of others need a privilege. A token that does
// not exist is not an error.
func (o *Service) RevokeToken(ctx context.Context, who auth.Identity, presented token.Secret) error {
	perm, err := o.core.AuthorizeChange(ctx, who, account.ActionAuthenticate)
	if err != nil {
		return err
	}
	if !o.core.TokenService.Enabled {
		return ErrTokensDisabled
	}
	state, err := o.core.Fresh(ctx) // another node may have just created the token
	if err != nil {
		return err
	}
	v := auth.ValueOf(presented, "")
	if why := whyNotRevoked(o.core.Directory.KindOf(state, v)); why != "" {
		return &GrantError{unsupportedTokenType, why}
	}
	t, ok := state.OAuthToken(v.OAuth.ID)
	if !ok || !auth.SameHash(t.Access, presented) && !auth.SameHash(t.Refresh, presented) {
		return perm.ConfirmUnknown(ctx)
	}
	if t.Owner.Username != who.Username || t.Owner.Realm != who.Realm.Name {
		forOthers, err := o.core.AuthorizeChange(ctx, who, account.ActionInvalidateToken)
		if err != nil {
			return err
		}
		perm = perm.And(forOthers)
	}
	return o.ledger.RevokePresented(ctx, perm, t, v.OAuth.Kind)
}

// Revoke revokes an access token alone, or a refresh token with all tokens of its grant. It is for a token that another
// feature has found.
func Revoke(ctx context.Context, core *auth.Core, perm auth.Permission, t *fsm.OAuthToken, kind token.OAuthKind) error {
	return newLedger(core).RevokePresented(ctx, perm, t, kind)
}
