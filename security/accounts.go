package security

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"

	"jeton/fsm"
	"jeton/security/account"
	"jeton/security/query"
)

// The types of service accounts.
const (
	BuiltIn     = "built_in"
	UserManaged = "user_managed"
)

// ServiceAccount is a service account as the APIs show it.
type ServiceAccount struct {
	Principal string // NAMESPACE/SERVICE
	Type      string // BuiltIn or UserManaged
	// Role is the descriptor of a built-in account, which has none of the other fields.
	Role *account.Descriptor
	AccountSettings
	CreatedBy, UpdatedBy *Author
	CreatedAt, UpdatedAt int64 // Unix milliseconds; 0: it was never updated
}

// AccountSettings are what the caller of PutServiceAccount decides.
type AccountSettings struct {
	Roles       []string
	Enabled     bool
	Description *string // nil: none
}

// Author is who created or updated a service account.
type Author struct {
	Username  string `json:"username"`
	Realm     string `json:"realm"`
	RealmType string `json:"realm_type"`
}

// The limits of AccountSettings. A description is counted in UTF-16 units.
const (
	maxAccountRoles       = 1000
	maxAccountDescription = 1000
)

// check returns everything that is wrong with the settings.
func (a AccountSettings) check() (faults []string) {
	for _, name := range a.Roles {
		if err := account.CheckName("role", name); err != nil {
			faults = append(faults, err.Error())
			break // the text is the same for every name
		}
	}
	if n := len(a.Roles); n > maxAccountRoles {
		faults = append(faults, fmt.Sprintf("a service account may not have more than %d roles, but [%d] were given", maxAccountRoles, n))
	}
	if a.Description != nil {
		if n := len(utf16.Encode([]rune(*a.Description))); n > maxAccountDescription {
			faults = append(faults, fmt.Sprintf("a service account description may not be more than %d characters long, but [%d] were given", maxAccountDescription, n))
		}
	}
	return faults
}

// PutServiceAccount creates or replaces a user-managed service account. Its roles need not
// exist, and may grant more than the caller holds: a caller that may put accounts may put
// roles too, and a delegate gives only those of its delegation.
func (s *Service) PutServiceAccount(ctx context.Context, who Identity, namespace, service string, a AccountSettings) (created bool, err error) {
	principal := namespace + "/" + service
	err = s.putReducing(ctx, who, putAccountClaim(principal, a), accountReduction(principal, a), func(ctx context.Context, c claim) (err error) {
		created, err = s.putServiceAccount(ctx, who, c, namespace, service, a)
		return err
	})
	return created, err
}

func putAccountClaim(principal string, a AccountSettings) claim {
	return claim{action: account.ActionPutServiceAccount, accounts: []string{principal}, roles: a.Roles}
}

func (s *Service) putServiceAccount(ctx context.Context, who Identity, c claim, namespace, service string, a AccountSettings) (created bool, err error) {
	principal := namespace + "/" + service
	ctx, _, err = s.authorizeClaim(ctx, who, c)
	if err != nil {
		return false, err
	}
	if err := s.CheckTLS(featurePutAccount); err != nil {
		return false, err
	}
	if faults := append(s.checkAccountName(namespace, service), a.check()...); faults != nil {
		return false, &ValidationError{faults}
	}
	code, again, err := s.Propose(ctx, &fsm.PutServiceAccount{Account: fsm.ServiceAccount{
		Name: principal, Roles: slices.Compact(slices.Sorted(slices.Values(a.Roles))), Disabled: !a.Enabled, Description: a.Description,
		CreatedBy: who.Creator(), CreatedAt: s.now().UnixMilli(),
	}})
	switch {
	case err != nil:
		return false, err
	case again && code != fsm.OK:
		return false, ErrOutcomeUnknown // an earlier attempt may have created it
	case code == fsm.HasTokens:
		return false, leftoverTokens(principal)
	}
	return code == fsm.OK, nil
}

func leftoverTokens(principal string) error {
	return &ArgumentError{"cannot create service account [" + principal + "] because it has leftover service tokens; delete the tokens first"}
}

// DeleteServiceAccount removes a user-managed service account. An account with tokens or
// trusts is removed only with force, and its trusts with it; the tokens stay, but are no longer accepted.
func (s *Service) DeleteServiceAccount(ctx context.Context, who Identity, namespace, service string, force bool) (found bool, err error) {
	ctx, err = s.authorizeAccounts(ctx, who, account.ActionDeleteServiceAccount, namespace+"/"+service)
	if err != nil {
		return false, err
	}
	if err := s.CheckTLS(featureDeleteAccount); err != nil {
		return false, err
	}
	if faults := s.checkAccountName(namespace, service); faults != nil {
		return false, &ValidationError{faults}
	}
	principal := namespace + "/" + service
	code, again, err := s.Propose(ctx, &fsm.DeleteServiceAccount{Name: principal, Force: force})
	switch {
	case err != nil:
		return false, err
	case again && code != fsm.OK:
		return false, ErrOutcomeUnknown // an earlier attempt may have deleted it
	case code == fsm.HasTokens:
		return false, &ArgumentError{"cannot delete service account [" + principal + "] because it has service tokens; delete the tokens first, or set force=true to delete the account and leave its tokens in place"}
	case code == fsm.HasTrusts:
		return false, &ArgumentError{"cannot delete service account [" + principal + "] because it has trusts; delete the trusts first, or set force=true to delete them with the account"}
	}
	return code == fsm.OK, nil
}

// ServiceAccounts lists the accounts of a namespace and a service ("" means all) with one
// of the types, sorted by principal. Without types (nil) it lists both types if there is a
// namespace, else only BuiltIn accounts: clients that do not ask for types expect no
// others. An unknown namespace or service has no accounts.
func (s *Service) ServiceAccounts(ctx context.Context, who Identity, namespace, service string, types []string) ([]ServiceAccount, error) {
	visible, err := s.authorizeList(ctx, who, account.ActionGetServiceAccounts)
	if err != nil {
		return nil, err
	}
	if err := s.CheckTLS(featureServiceAccounts); err != nil {
		return nil, err
	}
	const all = "[" + BuiltIn + ", " + UserManaged + "]"
	for _, t := range types {
		if t != BuiltIn && t != UserManaged {
			return nil, &ArgumentError{"invalid type value [" + t + "]; must be one of " + all}
		}
	}
	list := []ServiceAccount{}
	switch {
	case types == nil && namespace == "":
		types = []string{BuiltIn}
	case types == nil:
		types = []string{BuiltIn, UserManaged}
	case len(types) == 0:
		return nil, &ValidationError{[]string{"type must name at least one of " + all}}
	}
	if slices.Contains(types, BuiltIn) {
		list = builtInAccounts()
	}
	if slices.Contains(types, UserManaged) {
		state, err := s.Fresh(ctx)
		if err != nil {
			return nil, err
		}
		records := userManagedAccounts(state, namespace, service)
		list = slices.Grow(list, len(records))
		for _, a := range records {
			list = append(list, shownAccount(a))
		}
	}
	list = slices.DeleteFunc(list, func(a ServiceAccount) bool {
		ns, svc, _ := strings.Cut(a.Principal, "/")
		return namespace != "" && namespace != ns || service != "" && service != svc || !visible.has(a.Principal)
	})
	slices.SortFunc(list, func(a, b ServiceAccount) int { return cmp.Compare(a.Principal, b.Principal) })
	return list, nil
}

func builtInAccounts() []ServiceAccount {
	var list []ServiceAccount
	for _, a := range account.All() {
		list = append(list, ServiceAccount{Principal: a.Principal(), Type: BuiltIn, Role: &a.Role})
	}
	return list
}

// userManagedAccounts returns one account, those of a namespace if service is "", or all if
// namespace is "".
func userManagedAccounts(state *fsm.State, namespace, service string) []*fsm.ServiceAccount {
	switch {
	case namespace == "":
		return slices.Collect(state.ServiceAccounts())
	case service == "":
		return slices.Collect(state.ServiceAccountsIn(namespace))
	}
	if a, ok := state.ServiceAccount(namespace + "/" + service); ok {
		return []*fsm.ServiceAccount{a}
	}
	return nil
}

func shownAccount(a *fsm.ServiceAccount) ServiceAccount {
	return ServiceAccount{
		Principal: a.Name, Type: UserManaged,
		AccountSettings: AccountSettings{Roles: a.Roles, Enabled: !a.Disabled, Description: a.Description},
		CreatedBy:       authorOf(&a.CreatedBy), CreatedAt: a.CreatedAt,
		UpdatedBy: authorOf(a.UpdatedBy), UpdatedAt: a.UpdatedAt,
	}
}

func authorOf(c *fsm.Creator) *Author {
	if c == nil || *c == (fsm.Creator{}) { // the first release recorded no author
		return nil
	}
	a := &Author{Username: c.Principal, Realm: c.Realm}
	for _, r := range []Realm{realmReserved, realmFile, realmNative, realmServiceAccount} {
		if r.Name == c.Realm {
			a.RealmType = r.Type
		}
	}
	return a
}

// accountFields are the fields that a query for service accounts may use; username is the
// principal. No account is made with an API key.
var accountFields = query.Fields{
	"username":                query.Keyword,
	"roles":                   query.Keyword,
	"enabled":                 query.Boolean,
	"description":             query.Text,
	"created_at":              query.Time,
	"created_by.username":     query.Keyword,
	"created_by.realm":        query.Keyword,
	"created_by.realm_type":   query.Keyword,
	"created_by.api_key.id":   query.Keyword,
	"created_by.api_key.name": query.Keyword,
	"updated_at":              query.Time,
	"updated_by.username":     query.Keyword,
	"updated_by.realm":        query.Keyword,
	"updated_by.realm_type":   query.Keyword,
	"updated_by.api_key.id":   query.Keyword,
	"updated_by.api_key.name": query.Keyword,
}

// QueryServiceAccounts searches the user-managed service accounts.
func (s *Service) QueryServiceAccounts(ctx context.Context, who Identity, body []byte) (query.Page[ServiceAccount], error) {
	visible, err := s.authorizeList(ctx, who, account.ActionQueryServiceAccount)
	if err != nil {
		return query.Page[ServiceAccount]{}, err
	}
	if err := s.CheckTLS(featureServiceAccounts); err != nil {
		return query.Page[ServiceAccount]{}, err
	}
	search, err := query.Parse(body, accountFields)
	if err != nil {
		return query.Page[ServiceAccount]{}, err
	}
	state, err := s.Fresh(ctx)
	if err != nil {
		return query.Page[ServiceAccount]{}, err
	}
	return accountIndex(state, visible).Run(ctx, search)
}

// accountIndex returns the index of the visible user-managed accounts.
func accountIndex(state *fsm.State, v visible) query.Index[ServiceAccount] {
	all := state.ServiceAccountList()
	count, at := all.Len(), all.At
	if !v.all {
		some := visibleAccounts(state, v)
		count, at = len(some), func(i int) *fsm.ServiceAccount { return some[i] }
	}
	return query.Index[ServiceAccount]{
		Field: "username", Len: count, Record: accountRecord,
		Name:  func(i int) string { return at(i).Name },
		Value: func(i int) ServiceAccount { return shownAccount(at(i)) },
	}
}

func accountRecord(a ServiceAccount) query.Record {
	r := query.Record{
		"_id": a.Principal, "username": a.Principal, "roles": a.Roles, "enabled": a.Enabled,
	}
	if by := a.CreatedBy; by != nil {
		r["created_at"] = a.CreatedAt
		r["created_by.username"], r["created_by.realm"], r["created_by.realm_type"] = by.Username, by.Realm, by.RealmType
	}
	if a.Description != nil {
		r["description"] = *a.Description
	}
	if by := a.UpdatedBy; by != nil {
		r["updated_at"] = a.UpdatedAt
		r["updated_by.username"], r["updated_by.realm"], r["updated_by.realm_type"] = by.Username, by.Realm, by.RealmType
	}
	return r
}
