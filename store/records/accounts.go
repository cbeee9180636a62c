package records

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"jeton/auth"
	"jeton/auth/stored"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/resource"
	"jeton/store/query"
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
type AccountSettings account.Settings

// Author is who created or updated a service account.
type Author struct {
	Username  string `json:"username"`
	Realm     string `json:"realm"`
	RealmType string `json:"realm_type"`
}

// PutServiceAccount creates or replaces a user-managed service account. Its roles need not
// exist, and may grant more than the caller holds: a caller that may put accounts may put
// roles too, and a delegate gives only those of its delegation.
func (s *Service) PutServiceAccount(ctx context.Context, who auth.Identity, namespace, service string, a AccountSettings) (created bool, err error) {
	created, _, err = s.Put(ctx, who, resource.Accounts, resource.Name{namespace, service}, (*account.Settings)(&a))
	return created, err
}

// DeleteServiceAccount removes a user-managed service account. An account with tokens or
// trusts is removed only with force, and its trusts with it; the tokens stay, but are no longer accepted.
func (s *Service) DeleteServiceAccount(ctx context.Context, who auth.Identity, namespace, service string, force bool) (found bool, err error) {
	return s.Delete(ctx, who, resource.Accounts, resource.Name{namespace, service}, force)
}

// ServiceAccounts lists the accounts of a namespace and a service ("" means all) with one
// of the types, sorted by principal. Without types (nil) it lists both types if there is a
// namespace, else only BuiltIn accounts: clients that do not ask for types expect no
// others. An unknown namespace or service has no accounts.
func (s *Service) ServiceAccounts(ctx context.Context, who auth.Identity, namespace, service string, types []string) ([]ServiceAccount, error) {
	visible, err := s.core.AuthorizeList(ctx, who, account.ActionGetServiceAccounts)
	if err != nil {
		return nil, err
	}
	if err := s.core.CheckTLS(featureServiceAccounts); err != nil {
		return nil, err
	}
	const all = "[" + BuiltIn + ", " + UserManaged + "]"
	for _, t := range types {
		if t != BuiltIn && t != UserManaged {
			return nil, &auth.ArgumentError{Reason: "invalid type value [" + t + "]; must be one of " + all}
		}
	}
	list := []ServiceAccount{}
	switch {
	case types == nil && namespace == "":
		types = []string{BuiltIn}
	case types == nil:
		types = []string{BuiltIn, UserManaged}
	case len(types) == 0:
		return nil, &auth.ValidationError{Reasons: []string{"type must name at least one of " + all}}
	}
	if slices.Contains(types, BuiltIn) {
		list = builtInAccounts()
	}
	if slices.Contains(types, UserManaged) {
		state, err := s.core.Fresh(ctx)
		if err != nil {
			return nil, err
		}
		records := slices.DeleteFunc(userManagedAccounts(state, namespace, service), func(a *fsm.ServiceAccount) bool { return !visible.Has(a.Name) })
		list = slices.Grow(list, len(records))
		for _, a := range records {
			list = append(list, shownAccount(a))
		}
	}
	list = slices.DeleteFunc(list, func(a ServiceAccount) bool {
		ns, svc, _ := strings.Cut(a.Principal, "/")
		return namespace != "" && namespace != ns || service != "" && service != svc || !visible.Has(a.Principal)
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
		AccountSettings: AccountSettings(*stored.AccountSettings(a)),
		CreatedBy:       authorOf(&a.CreatedBy), CreatedAt: a.CreatedAt,
		UpdatedBy: authorOf(a.UpdatedBy), UpdatedAt: a.UpdatedAt,
	}
}

func authorOf(c *fsm.Creator) *Author {
	if c == nil || *c == (fsm.Creator{}) { // the first release recorded no author
		return nil
	}
	return &Author{Username: c.Principal, Realm: c.Realm, RealmType: auth.RealmType(c.Realm)}
}

// QueryServiceAccounts searches the user-managed service accounts.
func (s *Service) QueryServiceAccounts(ctx context.Context, who auth.Identity, body []byte) (query.Page[ServiceAccount], error) {
	visible, err := s.core.AuthorizeList(ctx, who, account.ActionQueryServiceAccount)
	if err != nil {
		return query.Page[ServiceAccount]{}, err
	}
	if err := s.core.CheckTLS(featureServiceAccounts); err != nil {
		return query.Page[ServiceAccount]{}, err
	}
	search, err := query.Parse(body, query.AccountFields)
	if err != nil {
		return query.Page[ServiceAccount]{}, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return query.Page[ServiceAccount]{}, err
	}
	return query.RunListing(ctx, accountIndex(state, visible), search, shownAccount)
}

// accountIndex returns the index of the visible user-managed accounts.
func accountIndex(state *fsm.State, v auth.Visible) query.Index[*fsm.ServiceAccount] {
	all := state.ServiceAccountList()
	count, at := all.Len(), all.At
	if !v.All {
		some := auth.VisibleAccounts(state, v)
		count, at = len(some), func(i int) *fsm.ServiceAccount { return some[i] }
	}
	return query.Index[*fsm.ServiceAccount]{
		Field: "username", Len: count, Value: at,
		Name:   func(i int) string { return at(i).Name },
		Record: func(a *fsm.ServiceAccount) query.Record { return query.AccountRecord(a, auth.RealmType) },
	}
}

// The features that need TLS in production mode, by Elasticsearch's names.
const (
	featureServiceAccounts = "get service accounts"
	featurePutAccount      = "put service account"
	featureDeleteAccount   = "delete service account"
)

// SearchServiceAccounts returns a page of the user-managed and built-in service accounts.
func (s *Service) SearchServiceAccounts(ctx context.Context, who auth.Identity, q query.NameSearch) (query.NamePage[ServiceAccount], error) {
	visible, err := s.core.AuthorizeList(ctx, who, account.ActionGetServiceAccounts)
	if err != nil {
		return query.NamePage[ServiceAccount]{}, err
	}
	if err := s.core.CheckTLS(featureServiceAccounts); err != nil {
		return query.NamePage[ServiceAccount]{}, err
	}
	state, err := s.core.Fresh(ctx)
	if err != nil {
		return query.NamePage[ServiceAccount]{}, err
	}
	builtIn := slices.DeleteFunc(builtInAccounts(), func(a ServiceAccount) bool { return !visible.Has(a.Principal) })
	return query.PageOf(q, query.Shown(accountIndex(state, visible), shownAccount), query.IndexOf(builtIn, func(a ServiceAccount) string { return a.Principal })), nil
}
