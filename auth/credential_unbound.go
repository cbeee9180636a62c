package auth

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"

	"jeton/auth/budget"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/model/account"
)

// unboundCredential is the parent of an OAuth token of the first release, which did not record the
// secret with which a token was created.
type unboundCredential struct{ owner fsm.Owner }

func (c *unboundCredential) identify(d *Directory, state *fsm.State) (Identity, error) {
	if who, ok := d.unboundOwner(state, c.owner); ok {
		return who, nil
	}
	return Identity{}, ErrInvalid
}

// unbound reports whether the first release recorded the owner. It did not record the
// secret with which a token was created.
func (d ownerDetails) unbound() bool { return d.Secret == "" && d.RunBy == nil }

func isUnbound(owner fsm.Owner) bool {
	var d ownerDetails
	return json.Unmarshal(owner.Details, &d) == nil && d.unbound()
}

// unboundOwner identifies an owner whose secret is not known: a native user or an index-backed
// token by its id, and a user or token of a file by its name in this node's file.
func (d *Directory) unboundOwner(state *fsm.State, owner fsm.Owner) (Identity, bool) {
	var details struct {
		UserID       string `json:"user_id"`
		ServiceToken struct {
			serviceTokenDetails
			ID string `json:"id"`
		} `json:"service_token"`
	}
	if json.Unmarshal(owner.Details, &details) != nil {
		return Identity{}, false
	}
	switch owner.Realm {
	case RealmFile.Name:
		if u, ok := d.FileUser(owner.Username); ok {
			return d.fileIdentity(state, u), true
		}
	case RealmNative.Name, RealmReserved.Name:
		if u, ok := state.User(owner.Username); ok && u.ID == details.UserID && !u.Disabled {
			return d.userIdentity(state, u), true
		}
	case RealmServiceAccount.Name:
		t := details.ServiceToken
		record, ok := state.ServiceToken(owner.Username, t.Name)
		valid := ok && record.ID == t.ID && (record.Expires == 0 || d.now().UnixMilli() < record.Expires)
		_, inFile := d.FileToken(owner.Username, t.Name)
		if t.Type == TokenTypeFile && inFile || t.Type == TokenTypeIndex && valid {
			return d.serviceAccount(state, owner.Username, account.BuiltInNamed(owner.Username), TokenRef(t.serviceTokenDetails))
		}
	}
	return Identity{}, false
}

// WithBoundOwner returns the token to refresh with an owner that is bound to the user's current
// password, so that refreshes do not pass on an unbound owner for ever. It returns false
// for a file user whom this node does not know.
func (d *Directory) WithBoundOwner(state *fsm.State, t *fsm.OAuthToken) (*fsm.OAuthToken, bool) {
	if !isUnbound(t.Owner) {
		return t, true
	}
	var who Identity
	if u, ok := d.FileUser(t.Owner.Username); ok && t.Owner.Realm == RealmFile.Name {
		who = d.fileIdentity(state, u)
		who.secret = new(fsm.Sensitive(u.Hash.Text()))
	} else if u, ok := state.User(t.Owner.Username); ok && t.Owner.Realm != RealmFile.Name {
		who = d.userIdentity(state, u)
		who.secret = &u.Password
	} else {
		return nil, false
	}
	owner, err := OwnerOf(who)
	bound := *t
	bound.Owner = owner
	return &bound, err == nil
}

// endUnboundTokens invalidates a user's unbound tokens after a command has changed the
// password. Other tokens become invalid by themselves.
func (p *proposer) endUnboundTokens(ctx context.Context, perm Permission, c fsm.Command, code fsm.Code) error {
	var name string
	if set, ok := c.(*fsm.SetPassword); ok && code == fsm.OK {
		name = set.Name
	} else if put, ok := c.(*fsm.PutUser); ok && code == fsm.Replaced && put.User.Password != "" {
		name = put.User.Name
	} else {
		return nil
	}
	realm := RealmNative.Name
	if _, reserved := account.LookupReservedUser(name); reserved {
		realm = RealmReserved.Name
	}
	for t := range p.state.Current().OAuthTokensOf(name, realm) {
		if !isUnbound(t.Owner) {
			continue
		}
		// The caller is not checked again: it may just have changed its own password.
		all := &fsm.InvalidateOAuthTokens{Username: name, Realm: realm, By: rand.Text(), Now: p.reached().UnixMilli()}
		if _, _, err := p.carryOut(ctx, perm, peer.AnyTerm, all, nil, budget.Change{}, nil); err != nil {
			return fmt.Errorf("%w: the password was changed, but older access tokens may still be valid: %s", ErrOutcomeUnknown, err.Error())
		}
		break
	}
	return nil
}
