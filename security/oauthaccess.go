package security

import (
	"context"
	"crypto/subtle"
	"errors"

	"jeton/fsm"
	"jeton/security/token"
)

// authenticate returns the identity for an OAuth access token that accepts returns true for.
// An expired or invalidated token is refused without a round with the leader, because it can
// never become valid again.
func (o *oauthServer) authenticate(ctx context.Context, value string, accepts func(*fsm.OAuthToken) bool) (Identity, error) {
	secret := token.SecretFrom(value)
	presented, ok := token.ParseOAuth(secret)
	if !ok || presented.Kind != token.AccessToken {
		return Identity{}, &AuthenticationError{Kind: BadBearer}
	}
	// An unknown token that is older than the lifetime of a token has been purged.
	existed := !o.now().Before(presented.Made.Add(o.settings.Timeout))
	look := func(state *fsm.State) (Identity, bool, error) {
		record, ok := state.OAuthToken(presented.ID)
		if !ok || !sameHash(record.Access, secret) || !accepts(record) {
			return Identity{}, false, nil
		}
		if record.AccessInvalidatedBy != "" || record.Expires <= o.now().UnixMilli() {
			return Identity{}, false, &AuthenticationError{Kind: TokenExpired}
		}
		existed = true
		who, ok := o.directory.identityOf(state, record.Owner)
		who.Expires = record.Expires
		return who, ok, nil
	}
	var who Identity
	err := o.replica.authenticate(ctx, func(state *fsm.State) (yes bool, err error) {
		who, yes, err = look(state)
		return yes, err
	})
	switch {
	case errors.Is(err, errMiss) && existed:
		return Identity{}, &AuthenticationError{Kind: TokenExpired}
	case errors.Is(err, errMiss):
		return Identity{}, &AuthenticationError{Kind: BadBearer}
	case err != nil:
		return Identity{}, err
	}
	who.reload = func(state *fsm.State) (Identity, bool) {
		now, ok, err := look(state)
		return now, ok && err == nil
	}
	return who, nil
}

// sameHash compares in constant time. An empty stored hash matches no secret.
func sameHash(stored fsm.Sensitive, secret token.Secret) bool {
	return subtle.ConstantTimeCompare([]byte(stored.Reveal()), []byte(token.HashOAuth(secret))) == 1
}
