package auth

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"time"

	"jeton/auth/files"
	"jeton/auth/jwt"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/token"
)

// Directory finds users, service accounts and roles: in this node's files, and in a state of
// the cluster that the caller has chosen. It checks no credentials and asks no other node.
type Directory struct {
	files     *files.TokenStore
	fileUsers *files.UserStore
	fileRoles *files.RoleStore
	roles     roleCache
	issuers   jwt.IssuerIndex
	trusts    *jwt.TrustIndex
	mappings  mappingCache

	budgetCache atomic.Pointer[cachedBudgets]
	lapsedCache cachedLapsed
	now         func() time.Time
}

// FileUser finds a user in the node's own file, which has no reserved users.
func (d *Directory) FileUser(name string) (files.User, bool) {
	return d.fileUsers.Current().Lookup(name)
}

// FileToken finds a service token in the node's own file.
func (d *Directory) FileToken(principal, name string) (token.Hash, bool) {
	return d.files.Current().Lookup(principal, name)
}

// userNamed finds a user by name, in the order of the realms. A reserved user without a
// password may have a record, but cannot log in.
func (d *Directory) userNamed(state *fsm.State, name string) (Identity, bool) {
	if u, ok := d.FileUser(name); ok {
		return d.fileIdentity(state, u), true
	}
	u, ok := state.User(name)
	if !ok || u.Disabled || u.Password == "" {
		return Identity{}, false
	}
	return d.userIdentity(state, u), true
}

// userIdentity returns the identity of a replicated user.
func (d *Directory) userIdentity(state *fsm.State, u *fsm.User) Identity {
	if reserved, ok := account.LookupReservedUser(u.Name); ok {
		return d.WithRoles(state, Identity{
			Username: u.Name, Roles: reserved.Roles, Metadata: ReservedMetadata(reserved), Realm: RealmReserved, Type: TypeRealm, userID: u.ID,
		})
	}
	id := Identity{
		Username: u.Name, Roles: u.Roles, FullName: u.FullName, Email: u.Email, Metadata: u.Metadata,
		Realm: RealmNative, Type: TypeRealm, userID: u.ID,
	}
	return d.WithRoles(state, id)
}

// fileIdentity returns the identity of a user in the users file.
func (d *Directory) fileIdentity(state *fsm.State, u files.User) Identity {
	return d.WithRoles(state, Identity{Username: u.Name, Roles: u.Roles, Realm: RealmFile, Type: TypeRealm})
}

// serviceAccount returns the identity of a service account. builtIn is nil for a
// user-managed account, which must exist and be enabled.
func (d *Directory) serviceAccount(state *fsm.State, principal string, builtIn *account.Account, ref TokenRef) (Identity, bool) {
	if builtIn != nil {
		return builtInIdentity(builtIn, ref), true
	}
	a, ok := state.ServiceAccount(principal)
	if !ok || a.Disabled {
		return Identity{}, false
	}
	full := "User-managed service account - " + a.Name
	return d.WithRoles(state, Identity{
		Username: a.Name, Roles: a.Roles, FullName: &full, Token: &ref, Metadata: userManagedMetadata,
		Realm: RealmServiceAccount, Type: TypeToken, ServiceAccount: true,
	}), true
}

func builtInIdentity(a *account.Account, ref TokenRef) Identity {
	principal := a.Principal()
	full := "Service account - " + principal
	return Identity{
		Username: principal, Roles: []string{}, FullName: &full, Token: &ref, Metadata: accountMetadata,
		Realm: RealmServiceAccount, Type: TypeToken, ServiceAccount: true, privileges: account.Roles{&a.Role},
	}
}

var (
	reservedMetadata    = json.RawMessage(`{"_reserved":true}`)
	accountMetadata     = json.RawMessage(`{"_elastic_service_account":true}`)
	userManagedMetadata = json.RawMessage(`{"_user_managed_service_account":true}`)
)

// WithRoles sets the privileges of an identity from its roles.
func (d *Directory) WithRoles(state *fsm.State, who Identity) Identity {
	who.privileges, who.missing = nil, nil
	for _, name := range who.Roles {
		if role, ok := d.RoleNamed(state, name); ok {
			who.privileges = append(who.privileges, role)
		} else {
			who.missing = append(who.missing, name)
		}
	}
	return who
}

// RoleNamed finds a role's descriptor: a reserved role first, then the node's
// own file, then the replicated state.
func (d *Directory) RoleNamed(state *fsm.State, name string) (*account.Descriptor, bool) {
	if role, ok := account.ReservedRole(name); ok {
		return role, true
	}
	file := d.fileRoles.Current()
	if role, ok := file.Lookup(name); ok || file.Withdrawn(name) {
		return role, ok
	}
	return d.ReplicatedRole(state, name)
}

// ReplicatedRole is RoleNamed without the roles of the node's own file.
func (d *Directory) ReplicatedRole(state *fsm.State, name string) (*account.Descriptor, bool) {
	if role, ok := account.ReservedRole(name); ok {
		return role, true
	}
	if r, ok := state.Role(name); ok {
		return d.roles.Descriptor(state, r)
	}
	return nil, false
}

// IsUser reports whether the state or this node's file has a user of that name.
func (d *Directory) IsUser(state *fsm.State, name string) bool {
	_, inFile := d.FileUser(name)
	_, replicated := state.User(name)
	return inFile || replicated
}

// ReservedMetadata returns the metadata of a reserved user.
func ReservedMetadata(u account.ReservedUser) json.RawMessage {
	if u.Deprecated == "" {
		return reservedMetadata
	}
	text, err := json.Marshal(map[string]any{"_deprecated": true, "_deprecated_reason": u.Deprecated, "_reserved": true})
	if err != nil {
		return reservedMetadata
	}
	return text
}

// RealmType returns the type of the realm with that name, or "" if there is no such realm.
func RealmType(name string) string {
	for _, r := range []Realm{RealmReserved, RealmFile, RealmNative, RealmServiceAccount, RealmPeople} {
		if r.Name == name {
			return r.Type
		}
	}
	return ""
}

// FileTokens returns the names of an account's tokens in the node's own file.
func (d *Directory) FileTokens(ctx context.Context, principal string) []string {
	return files.TokenNames(ctx, d.files, principal)
}

// FileUsers returns the users in the node's own files.
func (d *Directory) FileUsers() *files.Users { return d.fileUsers.Current() }

// FileRoles returns the roles in the node's own file.
func (d *Directory) FileRoles() *files.Roles { return d.fileRoles.Current() }

// Descriptor returns a replicated role in its parsed form, or false if this release cannot read it.
func (d *Directory) Descriptor(state *fsm.State, r *fsm.Role) (*account.Descriptor, bool) {
	return d.roles.Descriptor(state, r)
}

// Account returns a built-in or user-managed service account with all of its roles, or false if the account is
// disabled or does not exist.
func (d *Directory) Account(state *fsm.State, principal string) (Identity, bool) {
	return d.serviceAccount(state, principal, account.BuiltInNamed(principal), TokenRef{})
}
