package oauth

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/codes"
	"jeton/model/account"
	"jeton/model/token"
)

// A login is the session of the command line: an access token with a longer life, which also works where
// the token service is off. Only a password or a sign-in at the provider starts one, so it cannot
// extend itself.

// loginCodeLife leaves time to copy the code from a browser on a different machine.
const loginCodeLife = 5 * time.Minute

// newRecord returns a token of the client's realm that cannot be refreshed, and its record.
func (o *Service) newRecord(ctx context.Context, owner fsm.Owner, realm string, life time.Duration) (token.Pair, fsm.OAuthToken, error) {
	now := o.core.Now().UnixMilli()
	counts := func(t *fsm.OAuthToken) bool { return t.Client.Realm == realm && t.Expires > now }
	if err := o.checkLimit(ctx, owner, maxSessions, counts, "["+owner.Username+"] has logged in too often: try again later"); err != nil {
		return token.Pair{}, fsm.OAuthToken{}, err
	}
	pair := token.NewPair(o.core.Now())
	record := o.ledger.RecordOf(pair, owner, fsm.Client{Username: owner.Username, Realm: realm}, life)
	pair.Refresh, record.Refresh, record.Until = token.Secret{}, "", record.Expires
	return pair, record, nil
}

// CreateLoginCode returns a code for RedeemLoginCode. The caller is a local user who has sent their password,
// or the result of SignIn. challenge is the command's PKCE challenge, with the method S256.
func (o *Service) CreateLoginCode(ctx context.Context, who auth.Identity, challenge string) (token.Secret, error) {
	perm, err := o.core.AuthorizeChange(ctx, who, account.ActionAuthenticate)
	if err != nil {
		return token.Secret{}, err
	}
	if !who.JustSignedIn() && !who.HasPasswordOf(who.Username) {
		return token.Secret{}, &auth.ArgumentError{Reason: "a token cannot start a session: sign in with a password or at the provider"}
	}
	if digest, err := base64.RawURLEncoding.DecodeString(challenge); err != nil || len(digest) != sha256.Size {
		return token.Secret{}, &auth.ArgumentError{Reason: "the code challenge is not a SHA-256 digest in base64url: run `jeton login` again"}
	}
	owner, err := auth.OwnerOf(who)
	if err != nil {
		return token.Secret{}, err
	}
	pair, record, err := o.newRecord(ctx, owner, auth.RealmLoginCode, loginCodeLife)
	if err != nil {
		return token.Secret{}, err
	}
	record.Access = fsm.Sensitive(token.HashOAuth(boundCode(pair.Access, challenge)))
	if _, err := perm.Outcome(ctx, &fsm.CreateOAuthToken{Token: record}); err != nil {
		return token.Secret{}, err
	}
	return pair.Access, nil
}

// boundCode returns the string whose hash is stored for a code. A code has the form of an access token,
// but is never accepted as one, because that hash also covers the challenge.
func boundCode(code token.Secret, challenge string) token.Secret {
	return token.SecretFrom(code.Reveal() + challenge)
}

// RedeemLoginCode exchanges a code for a session of the command line. It works once, at any node, and only
// with the PKCE verifier of the code's challenge. A refusal is a *GrantError.
func (o *Service) RedeemLoginCode(ctx context.Context, code, verifier token.Secret) (IssuedToken, error) {
	named, ok := token.ParseOAuth(code)
	if !ok {
		return IssuedToken{}, o.refuseCode(ctx)
	}
	state, err := o.core.Fresh(ctx) // another node may have just created it
	if err != nil {
		return IssuedToken{}, err
	}
	digest := sha256.Sum256([]byte(verifier.Reveal()))
	who, err := o.core.Directory.ByLoginCode(state, named, boundCode(code, base64.RawURLEncoding.EncodeToString(digest[:])))
	if err != nil {
		return IssuedToken{}, o.refuseCode(ctx)
	}
	t, _ := who.AccessToken()
	pair, record, err := o.newRecord(ctx, t.Owner, auth.RealmLogin, o.core.TokenService.LoginLifetime)
	if err != nil {
		return IssuedToken{}, err
	}
	perm := o.core.AuthorizeOwn(ctx, who, account.ActionAuthenticate)
	switch outcome, err := perm.Outcome(ctx, &fsm.RedeemLoginCode{ID: t.ID, Session: record}); {
	case err != nil:
		return IssuedToken{}, err
	case outcome == fsm.NotFound:
		return IssuedToken{}, o.refuseCode(ctx)
	}
	who.Expires = record.Expires
	return issued(pair, who, o.core.TokenService.LoginLifetime), nil
}

func (o *Service) refuseCode(ctx context.Context) error {
	const why = "the login code is wrong, has expired, was used, or is for a different run of the command"
	o.core.Audit.RefusedSignIn(ctx, "", codes.ReasonUnknownCredential, why)
	return &GrantError{InvalidGrant, why + ": run `jeton login` again"}
}

// Logout revokes the session or access token in the value of an Authorization header, at all nodes. That
// includes a login that is refused at present, because it would work again when its owner's access returns.
func (o *Service) Logout(ctx context.Context, authorization string) error {
	who, err := o.core.Service.Authenticate(ctx, authorization, "")
	if err != nil && !auth.IsRefusal(err) {
		return err
	}
	t, ok := auth.AccessTokenIn(o.core.State.Current(), authorization)
	switch {
	case err != nil && ok && auth.IsLogin(t) && t.AccessInvalidatedBy == "":
		who = auth.Identity{Username: t.Owner.Username, Realm: auth.Realm{Name: t.Owner.Realm}} // only for the audit log
	case err != nil:
		return err
	case !ok:
		return &auth.ArgumentError{Reason: "the request's credential is not a session, so there is nothing to revoke"}
	}
	perm := o.core.AuthorizeOwn(ctx, who, account.ActionAuthenticate)
	return o.ledger.RevokePresented(ctx, perm, t, token.AccessToken)
}
