package storetest

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"testing"

	"jeton/auth"
	"jeton/model/person"
	"jeton/model/resource"
	"jeton/model/rolemapping"
	"jeton/model/token"
)

var (
	PKCEVerifier  = token.SecretFrom("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk")
	PKCEChallenge = func() string {
		sum := sha256.Sum256([]byte(PKCEVerifier.Reveal()))
		return base64.RawURLEncoding.EncodeToString(sum[:])
	}()
)

// ClaimsOf returns what the provider says about a person.
func ClaimsOf(name string, groups ...string) person.Claims {
	return person.Claims{Issuer: "https://id.example", Subject: "1", Realm: "corp", Name: name, Groups: groups, GroupsKnown: true}
}

// NewRequest returns the context of a client's request, in which a change must be authorized.
func (n *Node) NewRequest() context.Context {
	return auth.WithRequest(n.World.T.Context(), &auth.Request{ID: "r1"})
}

// WithPeople is a node at which the group admins are superusers, and the group staff are viewers.
func WithPeople(t *testing.T) *Node {
	n := OneNode(t)
	for group, role := range map[string]string{"admins": "superuser", "staff": "viewer"} {
		m := &rolemapping.Mapping{Enabled: true, Roles: []string{role}, Rules: []byte(`{"field":{"groups":"` + group + `"}}`)}
		_, _, err := n.Put(t.Context(), Elastic, resource.RoleMappings, resource.Name{group}, m)
		n.NoError(err)
	}
	return n
}

// SignInAs returns the identity of a person who has just come back from the provider.
func (n *Node) SignInAs(claims person.Claims) auth.Identity {
	n.World.T.Helper()
	who, err := n.SignIn(n.NewRequest(), claims)
	n.NoError(err)
	return who
}

// SessionOf returns a person's session of the command line.
func (n *Node) SessionOf(claims person.Claims) token.Secret {
	n.World.T.Helper()
	code, err := n.CreateLoginCode(n.NewRequest(), n.SignInAs(claims), PKCEChallenge)
	n.NoError(err)
	issued, err := n.RedeemLoginCode(n.NewRequest(), n.World.Secret(code.Reveal()), PKCEVerifier)
	n.NoError(err)
	return n.World.Secret(issued.AccessToken)
}

// HolderOf authenticates a session.
func (n *Node) HolderOf(session token.Secret) (auth.Identity, error) {
	return n.Authenticate(n.NewRequest(), "Bearer "+session.Reveal(), "")
}
