package auth

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"strings"

	"jeton/fsm"
)

// Basis is the credential of a request in progress at a guard. It is valid while the presented credential
// would be if access tokens and JWTs did not expire. A guard holds it, and cannot make one up: it has the
// digest of a stored hash, or the random ids of a trust and its issuer.
type Basis struct {
	// Access is the id of an access token. The other kinds have Account.
	Access  string `json:"access,omitempty"`
	Account string `json:"account,omitempty"`
	// Token is the name of a service token or an imported key.
	Token  string `json:"token,omitempty"`
	InFile bool   `json:"file,omitempty"`
	Digest string `json:"digest,omitempty"` // of the stored hash of either token
	// Trust has admitted a JWT for Audience.
	Trust    *trustCredential `json:"trust,omitempty"`
	Audience string           `json:"audience,omitempty"`
}

// Admission is what a guard keeps about the caller of a request.
type Admission struct {
	Basis
	Roles []string `json:"roles,omitempty"` // that the service was told about
}

// AdmissionOf describes a service account or a person that the state has accepted.
func AdmissionOf(state *fsm.State, who Identity) Admission {
	b := Basis{Account: who.Username}
	switch access, isAccess := who.credential.(*accessTokenCredential); {
	case isAccess:
		record, _ := state.OAuthToken(access.ID)
		b = Basis{Access: record.ID, Digest: digestOf(record.Access)}
	case who.Workload != nil:
		b.Trust, b.Audience = &who.Workload.admission, audienceOf(state, who.Workload.record)
	default:
		b.Token, b.InFile, b.Digest = who.Token.Name, who.Token.Type == TokenTypeFile, digestOf(*who.secret)
	}
	return Admission{*b.Essence(), who.Roles}
}

// audienceOf returns what the JWTs of a trust must name.
func audienceOf(state *fsm.State, t *fsm.Trust) string {
	issuer, _ := state.Issuer(t.Issuer)
	return cmp.Or(issuer.Audience, state.TokenSettings().Issuer)
}

// Essence returns only the fields that identify compares with a record. So a valid basis is small, whatever a
// guard has added to it. It copies the strings that can be parts of a large record.
func (b Basis) Essence() *Basis {
	switch t := b.Trust; {
	case b.Access != "":
		return &Basis{Access: strings.Clone(b.Access), Digest: b.Digest}
	case t != nil:
		return &Basis{Account: b.Account, Audience: b.Audience, Trust: &trustCredential{account: b.Account, Name: t.Name, ID: t.ID, IssuerID: t.IssuerID, Key: t.Key, KeyAdded: t.KeyAdded}}
	}
	return &Basis{Account: b.Account, Token: strings.Clone(b.Token), InFile: b.InFile, Digest: b.Digest}
}

// Encode returns the string that ParseAdmission reads.
func (a Admission) Encode() string {
	text, _ := json.Marshal(a) // strings and numbers cannot fail
	return base64.RawURLEncoding.EncodeToString(text)
}

// ParseAdmission returns one that is never valid if the text is malformed.
func ParseAdmission(text string) (a Admission) {
	if decoded, err := base64.RawURLEncoding.DecodeString(text); err != nil || json.Unmarshal(decoded, &a) != nil {
		return Admission{}
	}
	return Admission{*a.Essence(), a.Roles}
}

func (b *Basis) identify(d *Directory, state *fsm.State) (Identity, error) {
	switch {
	case b.Access != "":
		// The record outlives the token while a request is open: see protect/guards_expired.go.
		record, exists := state.OAuthToken(b.Access)
		if !exists || digestOf(record.Access) != b.Digest || record.AccessInvalidatedBy != "" {
			return Identity{}, ErrInvalid
		}
		who, err := parentOf(record.Owner).owner(d, state)
		if err != nil || !who.ServiceAccount && !who.limitedBy(record).CallsAsPerson() {
			return Identity{}, ErrInvalid
		}
		return d.Narrowed(state, who.limitedBy(record), record.Roles), nil
	case b.Trust != nil:
		who, err := b.Trust.identify(d, state)
		if err != nil || audienceOf(state, who.Workload.record) != b.Audience {
			return Identity{}, ErrInvalid
		}
		return who, nil
	case b.InFile:
		return (&fileTokenCredential{b.Account, b.Token, byDigest(b.Digest)}).identify(d, state)
	}
	return (&serviceTokenCredential{b.Account, b.Token, byDigest(b.Digest)}).identify(d, state)
}

// IsOfPerson reports whether an open request is that of a person. The admission may be nil.
func (a *Admission) IsOfPerson(state *fsm.State) bool {
	if a == nil || a.Access == "" {
		return false
	}
	t, exists := state.OAuthToken(a.Access)
	return exists && t.Owner.Realm == RealmPeople.Name
}
