package security

import (
	"context"
	"fmt"
	"time"

	"jeton/fsm"
	"jeton/security/account"
	"jeton/security/token"
)

// The browser console's sessions are access tokens that nothing else accepts, so they also
// work where the OAuth 2.0 token service is off. Like every access token, a session ends
// with the secret that it was created with.

// sessionLife is how long somebody stays signed in.
const sessionLife = time.Hour

// realmConsole is the realm of a session's Client.
const realmConsole = "_console"

func isSession(t *fsm.OAuthToken) bool { return t.Client.Realm == realmConsole }

func isNoSession(t *fsm.OAuthToken) bool { return !isSession(t) }

// maxSessions limits how often somebody signs in within sessionLife. Everybody may, so without a
// limit, any valid credential could fill the state.
const maxSessions = 1000

// StartSession creates a session of the caller.
func (s *Service) StartSession(ctx context.Context, who Identity) (IssuedToken, error) {
	perm, err := s.AuthorizeChange(ctx, who, account.ActionAuthenticate)
	if err != nil {
		return IssuedToken{}, err
	}
	now := s.now().UnixMilli()
	recent := func(t *fsm.OAuthToken) bool { return isSession(t) && t.Expires > now }
	err = s.oauth.checkLimit(ctx, fsm.Owner{Username: who.Username, Realm: who.Realm.Name}, maxSessions, recent,
		fmt.Sprintf("[%s] has signed in %d times within an hour, the limit: try again later", who.Username, maxSessions))
	if err != nil {
		return IssuedToken{}, err
	}
	return s.oauth.issue(ctx, perm, fsm.Client{Username: who.Username, Realm: realmConsole}, who, false)
}

// SessionOfToken returns the session for a token that somebody signs in with: a new one for a service
// token or an imported key, and an access token itself. A JWT gets none, which would outlive it.
func (s *Service) SessionOfToken(ctx context.Context, text token.Secret) (token.Secret, error) {
	p := presentation{value: valueOf(text, ""), onlyServiceTokens: true}
	if s.directory.kindOf(s.state.Current(), p.value).name == token.KindAccess {
		_, err := s.AuthenticateSession(ctx, text)
		return text, err
	}
	who, err := s.authenticateAs(ctx, p, "")
	if err != nil {
		return token.Secret{}, err
	}
	session, err := s.StartSession(ctx, who)
	return token.SecretFrom(session.AccessToken), err
}

// AuthenticateSession returns the identity of a session. An access token of the token service
// is a session too, where the service is on.
func (s *Service) AuthenticateSession(ctx context.Context, session token.Secret) (Identity, error) {
	who, err := refuseBound(s.oauth.byAccessToken(ctx, valueOf(session, ""), func(t *fsm.OAuthToken) bool {
		return isSession(t) || s.oauth.settings.Enabled
	}))
	s.audit.authentication(ctx, who, err)
	return who, err
}

// EndSession revokes the caller's session at all nodes.
func (s *Service) EndSession(ctx context.Context, who Identity, session token.Secret) error {
	perm, err := s.AuthorizeChange(ctx, who, account.ActionAuthenticate)
	if err != nil {
		return err
	}
	_, err = s.oauth.invalidateOne(ctx, perm, session, token.AccessToken)
	return err
}
