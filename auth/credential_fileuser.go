package auth

import (
	"context"

	"jeton/auth/files"
	"jeton/fsm"
	"jeton/model/token"
)

// fileUserCredential is the password of a user in this node's file users.
type fileUserCredential struct {
	name  string
	proof Proof
}

func (c *fileUserCredential) identify(d *Directory, state *fsm.State) (Identity, error) {
	u, ok := d.FileUser(c.name)
	stored := fsm.Sensitive(u.Hash.Text())
	if !ok || !c.proof(stored) {
		return Identity{}, ErrInvalid
	}
	who := d.fileIdentity(state, u)
	who.secret = &stored
	return who, nil
}

// byFileUser compares a password with the hash in the file. It needs no other node: without a
// lease, the user lacks its replicated roles until Authorize looks them up. Errors: ErrInvalid,
// ErrOverloaded.
func (a *authenticator) byFileUser(ctx context.Context, u files.User, password token.Secret) (Identity, error) {
	if err := a.verify(ctx, userQueue(u.Name), u.Hash, password); err != nil {
		return Identity{}, err
	}
	return a.acceptByFile(ctx, &fileUserCredential{u.Name, byHash(u.Hash.Text())}, a.replica.Trusted(ctx))
}
