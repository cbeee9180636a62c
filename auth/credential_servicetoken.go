package auth

import (
	"context"
	"errors"
	"strings"

	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/lifetime"
	"jeton/model/token"
)

// serviceTokenCredential is an index-backed token of a service account.
type serviceTokenCredential struct {
	account, name string
	proof         Proof
}

func serviceTokenOf(b token.Bearer) *serviceTokenCredential {
	return &serviceTokenCredential{b.Account(), b.Name, BySecret(b.Secret)}
}

func (c *serviceTokenCredential) identify(d *Directory, state *fsm.State) (Identity, error) {
	record, ok := state.ServiceToken(c.account, c.name)
	if !ok {
		return Identity{}, ErrInvalid
	}
	return d.byTokenRecord(state, record, c.proof)
}

// byTokenRecord is identify for a token whose record has been found.
func (d *Directory) byTokenRecord(state *fsm.State, record *fsm.ServiceToken, proves Proof) (Identity, error) {
	now := d.now()
	if lifetime.HasExpired(record, now) {
		return Identity{}, ErrInvalid
	}
	secret, expires := &record.Hash, record.Expires
	if !proves(*secret) {
		// After a rotation, the previous secret is valid until its grace period ends.
		previous := record.Previous
		if previous == nil || previous.Until <= now.UnixMilli() || !proves(previous.Hash) {
			return Identity{}, ErrInvalid
		}
		secret, expires = &previous.Hash, previous.Until
	}
	who, ok := d.serviceAccount(state, record.Account, account.BuiltInNamed(record.Account), TokenRef{record.Name, TokenTypeIndex})
	if !ok {
		if _, exists := state.ServiceAccount(record.Account); exists {
			return Identity{}, ErrDisabled
		}
		return Identity{}, ErrInvalid
	}
	who.secret, who.serviceToken, who.Issued, who.Expires = secret, record, record.Created, expires
	return d.Narrowed(state, who, record.Roles), nil
}

// byServiceToken tries the node's own file first, then the replicated state.
func (a *authenticator) byServiceToken(ctx context.Context, b token.Bearer) (Identity, error) {
	_, builtIn := account.Lookup(b.Namespace, b.Service)
	if !builtIn && strings.EqualFold(b.Namespace, account.ReservedNamespace) || b.Secret.TooShort() {
		return Identity{}, badServiceToken(b)
	}
	indexed := serviceTokenOf(b)
	fileErr := ErrInvalid
	// A token that the current state accepts is not compared with the file: that hash is slow, and
	// the request would wait behind attempts to guess a secret for the same name.
	if hash, ok := a.directory.FileToken(indexed.account, b.Name); ok && builtIn && !a.acceptsNow(indexed) {
		var who Identity
		if who, fileErr = a.byFileToken(ctx, b, hash); fileErr == nil {
			return who, nil
		}
	}
	who, err := a.accept(ctx, indexed)
	switch {
	case err == nil:
		a.uses.NoteToken(who.serviceToken, *who.secret, a.now())
		return who, nil
	case !errors.Is(err, ErrMiss):
		return Identity{}, err
	case !errors.Is(fileErr, ErrMiss):
		return Identity{}, fileErr
	}
	return Identity{}, badServiceToken(b)
}

// acceptsNow reports whether accept would succeed without a round with the leader.
func (a *authenticator) acceptsNow(c Credential) bool {
	return a.replica.Accepts(func(state *fsm.State) (bool, error) {
		_, err := c.identify(a.directory, state)
		return err == nil, nil
	})
}

func badServiceToken(b token.Bearer) error {
	return &AuthenticationError{Kind: BadServiceToken, Principal: b.Account(), TokenName: b.Name}
}

// AcceptsToken reports whether a state accepts the secret of a token's record. It does not count as a use.
func (d *Directory) AcceptsToken(state *fsm.State, record *fsm.ServiceToken, proves Proof) bool {
	_, refusal := d.byTokenRecord(state, record, proves)
	return refusal == nil
}
