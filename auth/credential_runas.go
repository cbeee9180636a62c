package auth

import (
	"context"
	"errors"

	"jeton/fsm"
)

// runAsCredential is another credential whose holder acts as a different user. Service accounts,
// and callers that already run as another user, cannot run as anybody.
type runAsCredential struct {
	runner Credential
	name   string
}

func (c *runAsCredential) identify(d *Directory, state *fsm.State) (Identity, error) {
	by, err := c.runner.identify(d, state)
	if err != nil {
		return Identity{}, err
	}
	who, ok := d.userNamed(state, c.name)
	if !ok || by.ServiceAccount || by.RunBy != nil || !by.privileges.RunsAs(c.name) {
		return Identity{}, ErrInvalid
	}
	runner, err := OwnerOf(by)
	if err != nil {
		return Identity{}, ErrInvalid
	}
	who.Type, who.Expires = by.Type, by.Expires
	who.RunBy, who.runner = &Authenticated{Username: by.Username, Realm: by.Realm}, &runner
	return who, nil
}

// runAs returns the identity of the user that the caller wants to run as. If the caller
// may not do so, or there is no such user, the returned identity is refused by Authorize.
func (a *authenticator) runAs(ctx context.Context, who Identity, name string) (Identity, error) {
	if name == who.Username {
		return who, nil
	}
	var other Identity
	err := a.replica.Decide(ctx, func(state *fsm.State) (bool, error) {
		var refusal error
		other, refusal = a.directory.Identify(&runAsCredential{who.credential, name}, state)
		return refusal == nil, nil
	})
	switch {
	case errors.Is(err, ErrMiss):
		who.deniedRunAs = name
		return who, nil
	case err != nil:
		return Identity{}, err
	}
	return other, nil
}
