package auth

import (
	"fmt"

	"jeton/fsm"
	"jeton/model/person"
)

// RealmPeople is the realm of everybody who signs in through the OpenID Connect provider.
var RealmPeople = Realm{Name: person.Realm, Type: "oidc"}

// ErrNoRole refuses a person whom no mapping gives a role.
var ErrNoRole = fmt.Errorf("no role mapping matches the person: %w", ErrMiss)

// personCredential records that a person has signed in at the provider. Nobody presents it: it is the
// parent of their sessions.
type personCredential struct {
	id         string
	generation string // see fsm.Person
	signIn     signIn
}

func personCredentialOf(principal, generation string, own signIn) *personCredential {
	_, id, _ := person.Parse(principal)
	return &personCredential{id, generation, own}
}

func (c *personCredential) identify(d *Directory, state *fsm.State) (Identity, error) {
	p, ok := state.Person(c.id)
	switch {
	case ok && p.Disabled:
		return Identity{}, ErrDisabled
	case !ok || p.Generation == "" || p.Generation != c.generation:
		return Identity{}, ErrInvalid
	}
	who := Identity{
		Username: p.Principal(), Roles: d.mappings.of(state).verdictOn(p, c.signIn).roles, FullName: &p.Claims.Name,
		Realm: RealmPeople, Type: TypeToken, userID: p.Generation, signIn: c.signIn,
	}
	if _, taken := state.User(who.Username); taken {
		return Identity{}, ErrInvalid // by a user from before the form was reserved
	}
	if len(who.Roles) == 0 {
		return Identity{}, ErrNoRole
	}
	return d.WithRoles(state, who), nil
}

// BySignIn returns the person whom the provider has just authenticated with these claims. The state must have the
// sign-in. Errors include ErrDisabled and ErrNoRole.
func (d *Directory) BySignIn(state *fsm.State, claims *person.Claims) (Identity, error) {
	c := &personCredential{id: claims.ID(), signIn: signInOf(claims)}
	if p, known := state.Person(c.id); known {
		c.generation = p.Generation
	}
	return d.Identify(c, state)
}
