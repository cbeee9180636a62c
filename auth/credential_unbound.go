package auth

import "jeton/fsm"

// unboundCredential is the parent of an OAuth token of the first release, which did not record the
// secret with which a token was created.
type unboundCredential struct{ owner fsm.Owner }

func (c *unboundCredential) identify(d *Directory, state *fsm.State) (Identity, error) {
	if who, ok := d.unboundOwner(state, c.owner); ok {
		return who, nil
	}
	return Identity{}, ErrInvalid
}
