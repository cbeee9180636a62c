package auth

import (
	"context"
	"errors"
	"time"

	"jeton/auth/replica"
	"jeton/fsm"
	"jeton/model/token"
)

// accessTokenCredential is an OAuth access token or a session of the console. It is valid only
// while its parent is: the credential with which it was created.
type accessTokenCredential struct {
	token.OAuth
	secret  token.Secret
	accepts func(*fsm.OAuthToken) bool // selects sessions, other access tokens, or both
	// parent is decoded from the record once, by the first call of identify that finds it. That
	// call returns before the credential is shared.
	parent *parent
	// extended is set if the token expired during an outage of the service at which it is presented.
	extended bool
}

func (c *accessTokenCredential) identify(d *Directory, state *fsm.State) (Identity, error) {
	record, ok := state.OAuthToken(c.ID)
	if !ok || !SameHash(record.Access, c.secret) || !c.accepts(record) {
		return Identity{}, ErrInvalid
	}
	if record.AccessInvalidatedBy != "" || record.Expires <= d.now().UnixMilli() && !c.extended {
		return Identity{}, errExpired
	}
	if c.parent == nil {
		c.parent = parentOf(record.Owner)
	}
	who, err := c.parent.owner(d, state)
	if err != nil {
		return Identity{}, err
	}
	if who.Expires == 0 || who.Expires > record.Expires {
		who.Expires = record.Expires
	}
	who.Issued = record.Created
	return d.Narrowed(state, who.limitedBy(record), record.Roles), nil
}

// byAccessToken returns the identity for an access token that accepts returns true for.
func (s *Core) byAccessToken(ctx context.Context, v Value, accepts func(*fsm.OAuthToken) bool) (Identity, error) {
	if v.OAuth.Kind != token.AccessToken {
		return Identity{}, &AuthenticationError{Kind: BadBearer}
	}
	c := &accessTokenCredential{OAuth: v.OAuth, secret: token.SecretFrom(v.Text.Reveal()), accepts: accepts}
	who, err := s.authenticator.accept(ctx, c)
	if errors.Is(err, errExpired) && s.expiredInOutage(ctx, c.ID) {
		c.extended = true
		who, err = s.authenticator.accept(ctx, c)
	}
	if who.CallsAsPerson() && replica.HasOutage(ctx) { // no outage time admits a person, or extends their token
		c.extended = false
		who, err = s.authenticator.accept(replica.WithoutOutage(ctx), c)
	}
	switch {
	case !errors.Is(err, ErrInvalid):
		return who, explained(err)
	case s.now().Before(c.Made.Add(s.TokenService.Timeout)):
		return Identity{}, &AuthenticationError{Kind: BadBearer}
	}
	// An unknown token that is older than the lifetime of a token has been purged.
	return Identity{}, explained(errExpired)
}

// expiredInOutage reports whether an access token was valid when the outage of the request's service began.
// It then stays valid there, because nobody can get a new one.
func (s *Core) expiredInOutage(ctx context.Context, id string) bool {
	record, exists := s.State.Current().OAuthToken(id)
	return exists && record.AccessInvalidatedBy == "" && s.Replica.OutageBeganBefore(ctx, s.now().Sub(time.UnixMilli(record.Expires)))
}

// explained turns a refusal into the error for a caller who has shown that it holds the
// credential, and so may learn why it is no longer valid. It returns other errors unchanged.
func explained(err error) error {
	switch {
	case errors.Is(err, errExpired):
		return &AuthenticationError{Kind: TokenExpired}
	case errors.Is(err, ErrDisabled):
		return &AuthenticationError{Kind: TokenExpired, Reason: "the service account or user of the token is disabled"}
	case errors.Is(err, ErrNoRole):
		return &AuthenticationError{Kind: TokenExpired, Reason: "no role mapping gives the person a role any longer"}
	case errors.Is(err, ErrMiss):
		return &AuthenticationError{Kind: TokenExpired, Reason: "the token or password with which the token was created is no longer valid"}
	}
	return err
}

// SameHash compares in constant time. An empty stored hash matches no secret.
func SameHash(stored fsm.Sensitive, secret token.Secret) bool {
	return token.VerifyOAuth(stored.Reveal(), secret)
}

// RealmConsole is the realm of a session's Client.
const RealmConsole = "_console"

// IsSession reports whether the token is a session of the console.
func IsSession(t *fsm.OAuthToken) bool { return t.Client.Realm == RealmConsole }

func isNoSession(t *fsm.OAuthToken) bool { return !IsSession(t) }

// The realms of the Client of a login, and of a code that can be redeemed for one.
const (
	RealmLogin     = "_login"
	RealmLoginCode = "_login_code"
)

// IsLogin reports whether the token is a session of the command line.
func IsLogin(t *fsm.OAuthToken) bool { return t.Client.Realm == RealmLogin }

// ByLoginCode returns the owner of a login code. bound is the code together with its PKCE challenge.
func (d *Directory) ByLoginCode(state *fsm.State, code token.OAuth, bound token.Secret) (Identity, error) {
	return d.Identify(&accessTokenCredential{
		OAuth: code, secret: bound, accepts: func(t *fsm.OAuthToken) bool { return t.Client.Realm == RealmLoginCode },
	}, state)
}

// AccessTokenIn returns the record of the access token in an Authorization header, even if the token is refused.
func AccessTokenIn(state *fsm.State, authorization string) (*fsm.OAuthToken, bool) {
	presented := inHeader(authorization, false)
	t, ok := state.OAuthToken(presented.OAuth.ID)
	return t, ok && SameHash(t.Access, token.SecretFrom(presented.Text.Reveal()))
}
