package auth

import (
	"context"

	"jeton/auth/replica"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/token"
)

// fileTokenCredential is a token in this node's file service_tokens. Only built-in accounts have
// such tokens, so it does not depend on the state and works without any other node.
type fileTokenCredential struct {
	account, name string
	proof         Proof
}

func (c *fileTokenCredential) identify(d *Directory, _ *fsm.State) (Identity, error) {
	hash, ok := d.FileToken(c.account, c.name)
	builtIn, stored := account.BuiltInNamed(c.account), fsm.Sensitive(hash.Text())
	if !ok || builtIn == nil || !c.proof(stored) {
		return Identity{}, ErrInvalid
	}
	who := builtInIdentity(builtIn, TokenRef{c.name, TokenTypeFile})
	who.secret = &stored
	return who, nil
}

// byFileToken compares a token with the hash in the file. Errors: ErrInvalid, ErrOverloaded.
func (a *authenticator) byFileToken(ctx context.Context, b token.Bearer, hash token.Hash) (Identity, error) {
	if err := a.verify(ctx, b.QualifiedName(), hash, b.Secret); err != nil {
		return Identity{}, err
	}
	return a.acceptByFile(ctx, &fileTokenCredential{b.Account(), b.Name, byHash(hash.Text())}, replica.EmptyState)
}
