package auth

import (
	"slices"
	"strings"

	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/model/service"
)

// These methods show features what they may know about a caller. The fields stay private, so that only this package
// can give an identity a privilege.

// Privileges returns the descriptors of the caller's roles.
func (id Identity) Privileges() account.Roles { return id.privileges }

// MissingRoles returns the assigned roles that do not exist. The result must not be modified.
func (id Identity) MissingRoles() []string { return id.missing }

// RoleLimit returns all roles that a narrow credential can ever have, or nil if the credential is not narrow. The
// result must not be modified.
func (id Identity) RoleLimit() []string { return id.limit }

// ExistingRoles are the assigned roles that exist. Deleting a role takes it from everybody. The
// result must not be modified.
func (id Identity) ExistingRoles() []string {
	if len(id.missing) == 0 {
		return slices.Clip(id.Roles)
	}
	missing := slices.Sorted(slices.Values(id.missing))
	return slices.DeleteFunc(slices.Clone(id.Roles), func(name string) bool {
		_, is := slices.BinarySearch(missing, name)
		return is
	})
}

// Scope returns the identity's roles that exist as an OAuth scope, separated by spaces. It
// leaves out names that a scope cannot have: [a b] would look like the roles a and b. So
// would [a,b] behind a gateway that makes Remote-Groups of the scope.
func (id Identity) Scope() string {
	return strings.Join(slices.DeleteFunc(slices.Clone(id.ExistingRoles()), func(role string) bool {
		return strings.ContainsFunc(role, func(c rune) bool { return c <= ' ' || c > '~' || strings.ContainsRune(`",\`, c) })
	}), " ")
}

// GrantedScope is Scope for the client that has requested the token. Libraries raise an error if it
// differs from what they asked for, so a narrow token's has every name that a request can have.
func (id Identity) GrantedScope() string {
	if id.limit == nil {
		return id.Scope()
	}
	return strings.Join(slices.DeleteFunc(slices.Clone(id.ExistingRoles()), func(role string) bool { return strings.Contains(role, " ") }), " ")
}

// Credential returns what the caller has presented, or nil if the identity was not authenticated.
func (id Identity) Credential() Credential { return id.credential }

// JudgedIn returns the state that has accepted the caller's credential.
func (id Identity) JudgedIn() *fsm.State { return id.judgedIn }

// ServiceToken returns the record of the index-backed token that the caller has presented. It returns nil for every
// other credential, also for an access token that was created with such a token.
func (id Identity) ServiceToken() *fsm.ServiceToken { return id.serviceToken }

// UsesPreviousSecret reports whether the caller has presented the secret from before its token's last rotation.
func (id Identity) UsesPreviousSecret() bool {
	return id.serviceToken != nil && id.secret != &id.serviceToken.Hash
}

// Proves reports whether the caller has presented a service token whose secret has this hash.
func (id Identity) Proves(hash fsm.Sensitive) bool {
	presented, isToken := id.credential.(*serviceTokenCredential)
	return isToken && presented.proof(hash)
}

// PresentedJWT reports whether the caller has presented a platform's JWT.
func (id Identity) PresentedJWT() bool {
	_, is := id.credential.(*jwtCredential)
	return is
}

// PresentedKey reports whether the caller has presented an imported key. ambiguous is set if the key has the form of
// a service token or a JWT, so that a new token or issuer could claim it.
func (id Identity) PresentedKey() (imported, ambiguous bool) {
	key, imported := id.credential.(*importedKeyCredential)
	return imported, imported && key.text != ""
}

// JustSignedIn reports whether the identity is the result of a person's sign-in at the provider, and not of a session.
func (id Identity) JustSignedIn() bool {
	_, is := id.credential.(*personCredential)
	return is
}

// AccessToken returns the record of the access token or session that the caller has presented.
func (id Identity) AccessToken() (*fsm.OAuthToken, bool) {
	c, ok := id.credential.(*accessTokenCredential)
	if !ok {
		return nil, false
	}
	return id.judgedIn.OAuthToken(c.ID)
}

// AuthenticatedWith reports whether the caller authenticated with this index-backed
// token.
func (id Identity) AuthenticatedWith(namespace, service, name string) bool {
	return id.serviceToken != nil && id.RunBy == nil && id.deniedRunAs == "" && id.Username == namespace+"/"+service &&
		id.Token != nil && id.Token.Name == name
}

// confined reports whether the caller's token is valid only at its services.
func (id Identity) confined() bool {
	return id.Service != "" || len(id.Audiences) > 0
}

// ValidFor reports whether the caller's token may pass a gateway that states this audience.
func (id Identity) ValidFor(audience string) bool {
	return len(id.Audiences) == 0 || resource.HasAudience(id.Audiences, audience)
}

// limitedBy returns the caller as bound and as confined as an access token's record.
func (id Identity) limitedBy(t *fsm.OAuthToken) Identity {
	id.Audiences, id.Service = t.Audiences, t.Service
	if len(id.Audiences) > 0 && id.Audiences[0] == "" { // earlier releases store this marker before a service's url
		id.Audiences = id.Audiences[1:]
	}
	return id
}

// CallsAsPerson reports whether the caller has presented a person's token for a service.
func (id Identity) CallsAsPerson() bool { return id.Realm == RealmPeople && id.Service != "" }

// AsCaller returns the identity as a service's rules see it.
func (id Identity) AsCaller() service.Caller {
	return service.Caller{Account: id.Username, Roles: id.ExistingRoles(), Person: id.CallsAsPerson()}
}

// ConfinedThrough returns the owner of a token that a person gets for a service in exchange for a session.
func (id Identity) ConfinedThrough(session *fsm.OAuthToken, service string) Identity {
	id.Service, id.session, id.signIn = service, session.ID, "" // the session's record has the sign-in
	return id
}
