package auth

import (
	"context"
	"errors"

	"jeton/fsm"
	"jeton/model/token"
)

// userCredential is the password of a reserved or native user.
type userCredential struct {
	name  string
	id    string // distinguishes the user from a later one with the same name
	proof Proof
}

func (c *userCredential) identify(d *Directory, state *fsm.State) (Identity, error) {
	u, ok := state.User(c.name)
	switch {
	case !ok || u.ID != c.id || !c.proof(u.Password):
		return Identity{}, ErrInvalid
	case u.Disabled:
		return Identity{}, ErrDisabled
	}
	who := d.userIdentity(state, u)
	who.secret = &u.Password
	return who, nil
}

// byPassword tries the realms in order: reserved, file, native. A reserved name
// exists only in the reserved realm. An unknown name takes as long as a wrong password.
func (a *authenticator) byPassword(ctx context.Context, name string, password token.Secret) (Identity, error) {
	fileErr := ErrInvalid
	u, inFile := a.directory.FileUser(name)
	if inFile {
		var who Identity
		if who, fileErr = a.byFileUser(ctx, u, password); fileErr == nil {
			return who, nil
		}
	}
	who, err := a.replicatedUser(ctx, name, password, inFile)
	switch {
	case !errors.Is(err, ErrMiss):
		return who, err
	case !errors.Is(fileErr, ErrMiss):
		return Identity{}, fileErr
	}
	return Identity{}, &AuthenticationError{Kind: BadUser, Principal: name}
}

// userQueue returns the name of a user's hash queue, which differs from those of tokens.
// It truncates long names, because the verifier stores them.
func userQueue(name string) string { return "user " + name[:min(len(name), 64)] }

// replicatedUser checks the password of a reserved or native user. spent: a hash
// was already computed, so an unknown name needs no further one. Errors: ErrMiss and
// those of decide.
func (a *authenticator) replicatedUser(ctx context.Context, name string, password token.Secret, spent bool) (Identity, error) {
	var who Identity
	var wrong fsm.Sensitive // the hash that did not match
	err := a.replica.Authenticate(ctx, func(state *fsm.State) (bool, error) {
		user, known := state.User(name)
		// A disabled user counts as unknown: the verifier may still remember the correct
		// password, and its fast answer would reveal that the password is correct.
		known = known && user.Password != "" && !user.Disabled
		if !known && spent {
			return false, nil
		}
		spent = true
		if !known {
			// All unknown users share this hash. Without the name, a password that was
			// tried for one of them would be remembered for all, and the fast answer
			// would reveal that they are unknown.
			tried := token.SecretFrom(name + ":" + password.Reveal())
			return false, a.verifier.Refuse(ctx, userQueue(name), a.unknownUser, tried)
		}
		if user.Password == wrong {
			return false, nil
		}
		hash, err := token.ParseHash(user.Password.Reveal())
		if err != nil {
			return false, err
		}
		if err = a.verify(ctx, userQueue(name), hash, password); err == nil {
			who, err = a.directory.Identify(&userCredential{name, user.ID, byHash(hash.Text())}, state)
		}
		if errors.Is(err, ErrMiss) {
			wrong = user.Password
			return false, nil
		}
		return err == nil, err
	})
	return who, err
}

// HashPassword hashes a user's new password. It waits in the same queue as that user's logins. Errors: ErrOverloaded.
func (s *Core) HashPassword(ctx context.Context, name string, password token.Secret) (token.Hash, error) {
	return s.Verifier.Hash(ctx, userQueue(name), s.Hashing, password)
}
