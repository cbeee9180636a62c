package security

import (
	"context"
	"errors"

	"jeton/fsm"
	"jeton/security/token"
)

// byPassword tries the realms in order: reserved, file, native. A reserved name
// exists only in the reserved realm. An unknown name takes as long as a wrong password.
func (a *authenticator) byPassword(ctx context.Context, name string, password token.Secret) (Identity, error) {
	var overloaded error
	spent := false // a hash has been computed for this name
	if u, ok := a.directory.fileUser(name); ok {
		matches, err := a.verifier.verify(ctx, userQueue(name), u.Hash, password)
		if matches {
			reportOf(ctx).readBy(ReadByFile)
			who := a.directory.fileIdentity(a.replica.trusted(ctx), u)
			who.secret = new(fsm.Sensitive(u.Hash.Text()))
			who.reload = func(state *fsm.State) (Identity, bool) {
				now, ok := a.directory.fileUser(name)
				return a.directory.fileIdentity(state, now), ok && now.Hash.Text() == u.Hash.Text()
			}
			return who, nil
		}
		overloaded, spent = err, true
	}
	who, err := a.replicatedUser(ctx, name, password, spent)
	switch {
	case errors.Is(err, errMiss) && overloaded != nil:
		return Identity{}, overloaded
	case errors.Is(err, errMiss):
		return Identity{}, &AuthenticationError{Kind: BadUser, Principal: name}
	}
	return who, err
}

// userQueue returns the name of a user's hash queue, which differs from those of tokens.
// It truncates long names, because the verifier stores them.
func userQueue(name string) string { return "user " + name[:min(len(name), 64)] }

// replicatedUser checks the password of a reserved or native user. spent: a hash
// was already computed, so an unknown name needs no further one. Errors: errMiss and
// those of decide.
func (a *authenticator) replicatedUser(ctx context.Context, name string, password token.Secret, spent bool) (Identity, error) {
	var who Identity
	var wrong fsm.Sensitive // the hash that did not match
	err := a.replica.authenticate(ctx, func(state *fsm.State) (bool, error) {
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
			return false, a.verifier.refuse(ctx, userQueue(name), a.unknownUser, tried)
		}
		if user.Password == wrong {
			return false, nil
		}
		hash, err := token.ParseHash(user.Password.Reveal())
		if err != nil {
			return false, err
		}
		matches, err := a.verifier.verify(ctx, userQueue(name), hash, password)
		if !matches && err == nil {
			wrong = user.Password
		}
		if err != nil || !matches {
			return false, err
		}
		who = a.directory.userIdentity(state, user)
		who.secret = &user.Password
		who.reload = func(state *fsm.State) (Identity, bool) { return a.directory.userOf(state, user) }
		return true, nil
	})
	return who, err
}

// runAs returns the identity of the user that the caller wants to run as. If the caller
// may not do so, or there is no such user, the returned identity is refused by authorize.
// Service accounts, and callers that already run as another user, cannot run as anybody.
func (a *authenticator) runAs(ctx context.Context, who Identity, name string) (Identity, error) {
	if name == who.Username {
		return who, nil
	}
	runner, err := ownerOf(who)
	if err != nil {
		return Identity{}, err
	}
	by := &Authenticated{Username: who.Username, Realm: who.Realm}
	look := func(state *fsm.State) (other Identity, ok bool) {
		if who.ServiceAccount || who.RunBy != nil || !who.reloadedIn(state).privileges.RunsAs(name) {
			return Identity{}, false
		}
		other, ok = a.directory.userNamed(state, name)
		other.Type, other.RunBy, other.runner = who.Type, by, &runner
		return other, ok
	}
	var other Identity
	err = a.replica.decide(ctx, func(state *fsm.State) (ok bool, _ error) {
		other, ok = look(state)
		return ok, nil
	})
	switch {
	case errors.Is(err, errMiss):
		who.deniedRunAs = name
		return who, nil
	case err != nil:
		return Identity{}, err
	}
	other.reload = look
	return other, nil
}
