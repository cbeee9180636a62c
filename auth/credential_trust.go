package auth

import (
	"jeton/fsm"
	"jeton/model/account"
)

// TokenTypeTrust is the TokenRef.Type of a caller that a trust has admitted. TokenRef.Name is the
// trust's name.
const TokenTypeTrust = "_service_account_trust"

// Workload is a caller that a trust has admitted, with a JWT or an access token for one.
type Workload struct {
	Trust   string // its name
	Subject string // the JWT's sub, which the workload's owner may have chosen

	admission trustCredential
	record    *fsm.Trust
}

// trustCredential records that a trust has admitted a JWT. It is the parent of the access tokens
// that were obtained with the JWT, and their owner's details store it. It outlives the JWT, and is
// valid as long as the trust, the issuer and the signing key are the same.
type trustCredential struct {
	account  string
	Name     string `json:"name"`
	ID       string `json:"id"`
	IssuerID string `json:"issuer_id"`
	Key      string `json:"key"`       // its thumbprint
	KeyAdded int64  `json:"key_added"` // a withdrawn key that is published again revives nothing
	Subject  string `json:"subject,omitempty"`
	// JWT is the token's digest. It makes the limit of access tokens count for each JWT.
	JWT string `json:"jwt"`
}

func (c *trustCredential) identify(d *Directory, state *fsm.State) (Identity, error) {
	trust, ok := state.Trust(c.account, c.Name)
	if !ok || trust.ID != c.ID {
		return Identity{}, ErrInvalid
	}
	issuer, ok := state.Issuer(trust.Issuer)
	if !ok || issuer.ID != c.IssuerID {
		return Identity{}, ErrInvalid
	}
	if key, ok := issuer.Key(c.Key); !ok || key.Added != c.KeyAdded {
		return Identity{}, ErrInvalid
	}
	who, ok := d.serviceAccount(state, c.account, account.BuiltInNamed(c.account), TokenRef{c.Name, TokenTypeTrust})
	if !ok {
		return Identity{}, ErrDisabled // an account is not deleted without its trusts
	}
	who.Workload = &Workload{c.Name, c.Subject, *c, trust}
	return d.Narrowed(state, who, trust.Roles), nil
}
