package oauth

import (
	"context"
	"fmt"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/token"
)

// The browser console's sessions are access tokens that nothing else accepts, so they also
// work where the OAuth 2.0 token service is off. Like every access token, a session ends
// with the secret that it was created with.

// sessionLife is how long somebody stays signed in.
const sessionLife = time.Hour

// maxSessions limits how often somebody signs in within sessionLife. Everybody may, so without a
// limit, any valid credential could fill the state.
const maxSessions = 1000

// StartSession creates a session of the caller.
func (o *Service) StartSession(ctx context.Context, who auth.Identity) (IssuedToken, error) {
	perm, err := o.core.AuthorizeChange(ctx, who, account.ActionAuthenticate)
	if err != nil {
		return IssuedToken{}, err
	}
	now := o.core.Now().UnixMilli()
	recent := func(t *fsm.OAuthToken) bool { return auth.IsSession(t) && t.Expires > now }
	err = o.checkLimit(ctx, fsm.Owner{Username: who.Username, Realm: who.Realm.Name}, maxSessions, recent,
		fmt.Sprintf("[%s] has signed in %d times within an hour, the limit: try again later", who.Username, maxSessions))
	if err != nil {
		return IssuedToken{}, err
	}
	return o.issue(ctx, perm, fsm.Client{Username: who.Username, Realm: auth.RealmConsole}, who, false)
}

// SessionOfToken returns the session for a token that somebody signs in with: a new one for a service
// token or an imported key, and an access token itself. A JWT gets none, which would outlive it.
func (o *Service) SessionOfToken(ctx context.Context, text token.Secret) (token.Secret, error) {
	if o.core.Directory.KindOf(o.core.State.Current(), auth.ValueOf(text, "")) == token.KindAccess {
		_, err := o.core.Service.AuthenticateSession(ctx, text)
		return text, err
	}
	who, err := o.core.AuthenticateServiceToken(ctx, text)
	if err != nil {
		return token.Secret{}, err
	}
	session, err := o.StartSession(ctx, who)
	return token.SecretFrom(session.AccessToken), err
}

// EndSession revokes the caller's session at all nodes.
func (o *Service) EndSession(ctx context.Context, who auth.Identity, session token.Secret) error {
	perm, err := o.core.AuthorizeChange(ctx, who, account.ActionAuthenticate)
	if err != nil {
		return err
	}
	_, err = o.invalidateOne(ctx, perm, session, token.AccessToken)
	return err
}
