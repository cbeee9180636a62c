package security

import (
	"context"

	"jeton/auth/replica"
	"jeton/fsm"
	"jeton/model/token"
)

// fileTokenCredential is a token in this node's file service_tokens. Only built-in accounts have
// such tokens, so it does not depend on the state and works without any other node.
type fileTokenCredential struct {
	account, name string
	proof         proof
}

func (c *fileTokenCredential) identify(d *directory, _ *fsm.State) (Identity, error) {
	hash, ok := d.fileToken(c.account, c.name)
	builtIn, stored := builtInAccount(c.account), fsm.Sensitive(hash.Text())
	if !ok || builtIn == nil || !c.proof(stored) {
		return Identity{}, errInvalid
	}
	who := builtInIdentity(builtIn, TokenRef{c.name, TokenTypeFile})
	who.secret = &stored
	return who, nil
}

// byFileToken compares a token with the hash in the file. Errors: errInvalid, ErrOverloaded.
func (a *authenticator) byFileToken(ctx context.Context, b token.Bearer, hash token.Hash) (Identity, error) {
	if err := a.verify(ctx, b.QualifiedName(), hash, b.Secret); err != nil {
		return Identity{}, err
	}
	return a.acceptByFile(ctx, &fileTokenCredential{b.Account(), b.Name, byHash(hash.Text())}, replica.EmptyState)
}
