package auth

import "jeton/fsm"

// sessionCredential is the session that a person has exchanged for a token. Nobody presents it: it is the parent of
// that token, which therefore ends with it. Unlike the token's own expiry, the session's also closes open requests.
type sessionCredential struct {
	id string // of the session's record
}

func (c *sessionCredential) identify(d *Directory, state *fsm.State) (Identity, error) {
	session, exists := state.OAuthToken(c.id)
	if !exists || !IsLogin(session) || session.AccessInvalidatedBy != "" || session.Expires <= d.now().UnixMilli() {
		return Identity{}, ErrInvalid
	}
	who, err := parentOf(session.Owner).owner(d, state)
	who.Expires = session.Expires
	return who, err
}
