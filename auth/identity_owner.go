package auth

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"jeton/fsm"
	"jeton/model/token"
)

// ownerDetails are what a token stores about its owner besides name and realm, so that
// every node can identify the owner.
type ownerDetails struct {
	// UserID distinguishes a native or reserved user from a later one with the same name.
	UserID string `json:"user_id,omitempty"`
	// ServiceToken is the token with which a service account authenticated.
	ServiceToken *serviceTokenDetails `json:"service_token,omitempty"`
	// Trust is what has admitted the JWT with which the token was created.
	Trust *trustCredential `json:"trust,omitempty"`
	// Secret is the digest of the stored hash of the secret with which the token was
	// created. If another user ran as the owner, RunBy has it instead.
	Secret string `json:"secret,omitempty"`
	// RunBy is the user that ran as the owner.
	RunBy *fsm.Owner `json:"run_by,omitempty"`
	// SignIn is a person.Session. Earlier releases store it without reading it.
	SignIn json.RawMessage `json:"sign_in,omitempty"`
	// Session is the id of the session that a person has exchanged for the token.
	Session string `json:"session,omitempty"`
}

type serviceTokenDetails struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

// OwnerOf returns what a token stores about the identity that it authenticates.
func OwnerOf(who Identity) (fsm.Owner, error) {
	d := ownerDetails{UserID: who.userID, RunBy: who.runner, SignIn: json.RawMessage(who.signIn), Session: who.session}
	switch {
	case who.secret != nil:
		d.Secret = digestOf(*who.secret)
	case who.runner == nil:
		d.Secret = "none" // matches no digest, whereas an owner without a secret would be unbound
	}
	if who.Workload != nil {
		d.Trust = &who.Workload.admission
	} else if who.Token != nil {
		d.ServiceToken = &serviceTokenDetails{Name: who.Token.Name, Type: who.Token.Type}
	}
	details, err := json.Marshal(d)
	if err != nil {
		return fsm.Owner{}, fmt.Errorf("keep the owner of a token: %w", err)
	}
	return fsm.Owner{Username: who.Username, Realm: who.Realm.Name, Details: details}, nil
}

// userIDOf returns the User.ID of an owner, or "" if there is none.
func userIDOf(owner fsm.Owner) string {
	var d ownerDetails
	_ = json.Unmarshal(owner.Details, &d)
	return d.UserID
}

// digestOf returns a digest that identifies a stored hash without revealing it: finding
// the hash would need its salt. Only the unsalted hashes in old users files can be
// guessed.
func digestOf(hash fsm.Sensitive) string {
	sum := sha256.Sum256([]byte(hash))
	return string(hex.AppendEncode(make([]byte, 0, 32), sum[:16]))
}

// parent is the credential with which an OAuth token was created. A token that was created with
// a secret from a node's file is valid only on nodes whose files have the same line.
type parent struct {
	credential Credential // nil: this release does not know its kind
	realm      string
	userID     string
}

// parentOf is the reverse of OwnerOf.
func parentOf(owner fsm.Owner) *parent {
	if name, digest, ok := serviceTokenIn(owner.Details); ok && owner.Realm == RealmServiceAccount.Name {
		return &parent{realm: owner.Realm, credential: &serviceTokenCredential{owner.Username, name, byDigest(digest)}}
	}
	var d ownerDetails
	if err := json.Unmarshal(owner.Details, &d); err != nil {
		return &parent{}
	}
	p := &parent{realm: owner.Realm, userID: d.UserID}
	t, proof := d.ServiceToken, byDigest(d.Secret)
	switch {
	case d.unbound():
		p.credential = &unboundCredential{owner}
	case d.RunBy != nil:
		if runner := parentOf(*d.RunBy).credential; runner != nil {
			p.credential = &runAsCredential{runner, owner.Username}
		}
	case owner.Realm == RealmNative.Name || owner.Realm == RealmReserved.Name:
		p.credential = &userCredential{owner.Username, d.UserID, proof}
	case owner.Realm == RealmFile.Name:
		p.credential = &fileUserCredential{owner.Username, proof}
	case d.Session != "":
		p.credential = &sessionCredential{d.Session}
	case owner.Realm == RealmPeople.Name:
		p.credential = personCredentialOf(owner.Username, d.UserID, signIn(d.SignIn))
	case d.Trust != nil:
		d.Trust.account = owner.Username
		p.credential = d.Trust
	case t != nil && t.Type == TokenTypeIndex:
		p.credential = &serviceTokenCredential{owner.Username, t.Name, proof}
	case t != nil && t.Type == TokenTypeFile:
		p.credential = &fileTokenCredential{owner.Username, t.Name, proof}
	}
	return p
}

// serviceTokenIn reads the details that OwnerOf writes for an index-backed token, and declines any
// other text. Most access tokens have them, and encoding/json would double the cost of their check.
func serviceTokenIn(details []byte) (name, digest string, ok bool) {
	rest, begins := strings.CutPrefix(string(details), `{"service_token":{"name":"`)
	rest, ends := strings.CutSuffix(rest, `"}`)
	name, digest, found := strings.Cut(rest, `","type":"`+TokenTypeIndex+`"},"secret":"`)
	// Neither has a quotation mark or an escape if it has the alphabet of a name.
	return name, digest, begins && ends && found && token.ValidName(name) && token.ValidName(digest)
}

// owner returns the current identity of the token's owner. Errors: ErrDisabled, ErrNoRole, errParentInvalid.
func (p *parent) owner(d *Directory, state *fsm.State) (Identity, error) {
	if p.credential == nil {
		return Identity{}, errParentInvalid
	}
	who, err := p.credential.identify(d, state)
	switch {
	case errors.Is(err, ErrDisabled), errors.Is(err, ErrNoRole):
		return Identity{}, err
	case err != nil || who.Realm.Name != p.realm || who.userID != p.userID:
		return Identity{}, errParentInvalid
	}
	// The token has the rights of its owner, but not those that need the parent's secret.
	who.Type, who.secret, who.serviceToken = TypeToken, nil, nil
	return who, nil
}

// IdentityOf returns the current identity of a token's owner, if the token's parent is valid.
func (d *Directory) IdentityOf(state *fsm.State, owner fsm.Owner) (Identity, bool) {
	who, err := parentOf(owner).owner(d, state)
	return who, err == nil
}
