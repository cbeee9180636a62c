package security

import (
	"fmt"

	"jeton/fsm"
	"jeton/model/person"
)

// realmPeople is the realm of everybody who signs in through the OpenID Connect provider.
var realmPeople = Realm{Name: person.Realm, Type: "oidc"}

// errNoRole refuses a person whom no mapping gives a role.
var errNoRole = fmt.Errorf("no role mapping matches the person: %w", errMiss)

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

func (c *personCredential) identify(d *directory, state *fsm.State) (Identity, error) {
	p, ok := state.Person(c.id)
	switch {
	case ok && p.Disabled:
		return Identity{}, errDisabled
	case !ok || p.Generation == "" || p.Generation != c.generation:
		return Identity{}, errInvalid
	}
	who := Identity{
		Username: p.Principal(), Roles: d.mappings.of(state).verdictOn(p, c.signIn).roles, FullName: &p.Claims.Name,
		Realm: realmPeople, Type: TypeToken, userID: p.Generation, signIn: c.signIn,
	}
	if _, taken := state.User(who.Username); taken {
		return Identity{}, errInvalid // by a user from before the form was reserved
	}
	if len(who.Roles) == 0 {
		return Identity{}, errNoRole
	}
	return d.withRoles(state, who), nil
}

// BySignIn returns the person whom the provider has just authenticated with these claims. The state must have the
// sign-in. Errors include errDisabled and errNoRole.
func (d *directory) BySignIn(state *fsm.State, claims *person.Claims) (Identity, error) {
	c := &personCredential{id: claims.ID(), signIn: signInOf(claims)}
	if p, known := state.Person(c.id); known {
		c.generation = p.Generation
	}
	return d.identify(c, state)
}
