package console

import (
	"slices"

	"jeton/auth"
	"jeton/model/account"
	"jeton/store/records"
)

// maxShownRoles keeps a list of credentials from growing with the roles of their accounts.
const maxShownRoles = 10

// loadAccount reads the account of a credential for RolesOf, once for each page, if the caller may see the account.
func (c *console) loadAccount(r *request, principal string) error {
	if _, loaded := r.accounts[principal]; loaded || !r.who.MayOn(account.ActionGetServiceAccounts, principal) {
		return nil
	}
	a, err := c.accountNamed(r, principal)
	if err != nil && as[*auth.UnknownAccountError](err) == nil { // the tokens of a deleted account have no roles
		return err
	}
	if r.accounts == nil {
		r.accounts = map[string]records.ServiceAccount{}
	}
	r.accounts[principal] = a
	return c.loadRoles(r)
}

// credentialRoles says which roles a token or a trust has.
type credentialRoles struct {
	Roles   []string
	More    int  // roles that are left out of Roles
	Limited bool // it does not get every role of its account
	Lacking int  // roles in its limit that the account lacks
	BuiltIn bool // its account has fixed privileges instead of roles
	Unknown bool // the caller may not see its account, so Roles has only the limit
}

// RolesOf returns the roles that a credential of an account has now. limit is nil unless the credential is down-scoped.
func (l layout) RolesOf(principal string, limit []string) credentialRoles {
	a, known := l.r.accounts[principal]
	has := credentialRoles{Roles: limit, Limited: limit != nil, BuiltIn: a.Type == records.BuiltIn, Unknown: !known}
	if held := sorted(a.Roles); known && limit == nil {
		has.Roles = held
	} else if known {
		has.Roles = slices.DeleteFunc(slices.Clone(limit), func(role string) bool {
			_, isHeld := slices.BinarySearch(held, role)
			return !isHeld
		})
		has.Lacking = len(limit) - len(has.Roles)
	}
	shown := min(len(has.Roles), maxShownRoles)
	has.Roles, has.More = has.Roles[:shown], len(has.Roles)-shown
	return has
}
