package account

import (
	"context"
	"slices"
	"strings"
)

// The actions on an account's trusts and imported keys. Like the tokens of user-managed
// accounts, they need manage_security or a delegation, except for reading.
const (
	ActionPutTrust     = "cluster:admin/xpack/security/user_managed_service_account/trust/put"
	ActionDeleteTrust  = "cluster:admin/xpack/security/user_managed_service_account/trust/delete"
	ActionGetTrusts    = "cluster:admin/xpack/security/service_account/trust/get"
	ActionImportTokens = "cluster:admin/xpack/security/user_managed_service_account/token/import"
)

// Delegation is a role's global.service_account.manage: its holder manages the user-managed
// accounts that match Names, and may give them the roles that match Roles.
type Delegation struct {
	Names, Roles []string
}

const (
	delegationCategory  = "service_account"
	delegationOperation = "manage"
)

// Global returns the delegation as a role has it.
func (d Delegation) Global() Global {
	return Global{delegationCategory: {delegationOperation: {"names": orEmpty(d.Names), "roles": orEmpty(d.Roles)}}}
}

// Delegation returns the role's delegation, if it has one.
func (d Descriptor) Delegation() (Delegation, bool) {
	lists, ok := d.Global[delegationCategory][delegationOperation]
	return Delegation{lists["names"], lists["roles"]}, ok
}

// delegation reads global.service_account.manage.
func (r *reader) delegation(into *Global) error {
	var d Delegation
	hasRoles := false
	err := r.object(delegationOperation, fields{
		"names": r.texts(&d.Names),
		"roles": func(name string) error { hasRoles = true; return r.texts(&d.Roles)(name) },
	})
	switch {
	case err != nil:
		return err
	case len(d.Names) == 0 || !hasRoles:
		return malformed("%s. [global.service_account.manage] requires [names] with at least one pattern of accounts, and [roles], which may be empty", r.what)
	}
	for _, p := range slices.Concat(d.Names, d.Roles) {
		if p == "" || p[0] == '/' && !isRegex(p) {
			return invalid("[global.service_account.manage] has the invalid pattern [%s]: use a name, * and ?, or a /regular expression/", clip(p))
		}
	}
	if *into == nil {
		*into = Global{}
	}
	(*into)[delegationCategory] = d.Global()[delegationCategory]
	return nil
}

// Effect is what an action that can be delegated does to an account.
type Effect int

// The effects.
const (
	NotDelegable     Effect = iota
	GivesNothing            // reads or takes away
	GivesRoles              // sets the account's roles
	GivesCredentials        // lets somebody act with the account's roles
)

var delegable = map[string]Effect{
	ActionGetServiceAccounts:    GivesNothing,
	ActionQueryServiceAccount:   GivesNothing,
	ActionGetServiceCredentials: GivesNothing,
	ActionAllCredentials:        GivesNothing,
	ActionGetIssuers:            GivesNothing,
	ActionGetTrusts:             GivesNothing,
	ActionClearCache:            GivesNothing,
	ActionDeleteServiceAccount:  GivesNothing,
	ActionDeleteTrust:           GivesNothing,
	ActionPutServiceAccount:     GivesRoles,
	ActionPutTrust:              GivesCredentials,
	ActionImportTokens:          GivesCredentials,

	GrantAction(true): GivesRoles,

	TokenAction("", ActionDeleteServiceToken): GivesNothing,
	TokenAction("", ActionCreateServiceToken): GivesCredentials,
	TokenAction("", ActionRotateServiceToken): GivesCredentials,
}

// EffectOf returns the effect of an action.
func EffectOf(action string) Effect {
	if strings.HasPrefix(action, teamRecordActions) && action != GrantAction(true) {
		return GivesNothing // such a record gives its owner's account no role and no credential
	}
	return delegable[action]
}

// takeovers are the actions, beside those that give something to an account, with which a
// caller can become somebody else or change what a role grants.
var takeovers = []string{
	ActionPutUser, ActionChangePassword, ActionSetEnabled, ActionPutRole, ActionBulkPutRole, ActionPutPrivileges, ActionPutIssuer,
	ActionCreateServiceToken, ActionRotateServiceToken, ActionPutRoleMapping, GrantAction(false),
	AlsoNeeds(ActionSaveBackup), AlsoNeeds(ActionRestoreBackup), AlsoNeeds(ActionCreateJoinToken), AlsoNeeds(ActionRotateCA),
	AlsoNeeds(ActionPutTokenSettings),
}

// administers reports whether the role's cluster privileges lead to other identities.
func (d *Descriptor) administers() bool {
	for action, effect := range delegable {
		if effect != GivesNothing && d.grants(action) {
			return true
		}
	}
	return slices.ContainsFunc(takeovers, d.grants)
}

// Delegate decides what the delegations of a caller's roles permit. It is not safe for
// concurrent use.
type Delegate struct {
	delegations []Delegation
	work        *Work
}

// Delegate returns nil if none of the roles has a delegation. A nil Delegate permits nothing.
func (r Roles) Delegate() *Delegate {
	var delegations []Delegation
	for _, role := range r {
		if role == nil {
			continue
		}
		if d, ok := role.Delegation(); ok {
			delegations = append(delegations, d)
		}
	}
	if delegations == nil {
		return nil
	}
	return &Delegate{delegations, NewWork(context.Background())}
}

// Manages reports whether the account is one of the delegate's.
func (d *Delegate) Manages(principal string) bool { return d.MayGive(principal, nil) }

// MayGive reports whether a single delegation names both the account and all of the roles.
func (d *Delegate) MayGive(principal string, roles []string) bool {
	namespace, _, _ := strings.Cut(principal, "/")
	if d == nil || strings.EqualFold(namespace, ReservedNamespace) {
		return false
	}
	return slices.ContainsFunc(d.delegations, func(g Delegation) bool {
		return d.matches(g.Names, principal) && !slices.ContainsFunc(roles, func(role string) bool { return !d.matches(g.Roles, role) })
	})
}

// NamesRole reports whether the delegate may give a role of that name to any account.
func (d *Delegate) NamesRole(role string) bool {
	return d != nil && slices.ContainsFunc(d.delegations, func(g Delegation) bool { return d.matches(g.Roles, role) })
}

// ManagesAccess reports whether the role administers security or has a delegation. No team may grant such a
// role, because the team would keep that right through an account after its own delegation has ended.
func (d *Descriptor) ManagesAccess() bool {
	_, delegates := d.Delegation()
	return delegates || d.administers()
}

func (d *Delegate) matches(patterns []string, name string) bool {
	d.work.renew()
	return slices.ContainsFunc(patterns, func(p string) bool { return d.work.matches(p, name) })
}

// renew gives the next comparison the whole limit, so that the end of a long list is
// filtered like its beginning.
func (w *Work) renew() { w.left, w.err = maxWork, nil }
