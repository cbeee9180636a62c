package httpapi

import (
	"context"

	"jeton/store/records"
)

type builtInAccount struct {
	Type           string `json:"type"`
	RoleDescriptor any    `json:"role_descriptor"` // marshals itself
}

type userManagedAccount struct {
	Type string `json:"type"`
	records.AccountSettings
	CreatedBy *records.Author `json:"created_by,omitempty"`
	CreatedAt int64           `json:"created_at,omitempty"`
	UpdatedBy *records.Author `json:"updated_by,omitempty"`
	UpdatedAt int64           `json:"updated_at,omitempty"`
}

func (s *server) serviceAccounts(ctx context.Context, r *request) (answer, error) {
	var types []string
	if list, given := r.params["type"]; given {
		types = append([]string{}, namesOf(list)...)
	}
	accounts, err := s.store.Records.ServiceAccounts(ctx, r.who, r.segment("namespace"), r.segment("service"), types)
	body := make(object, 0, len(accounts))
	for _, a := range accounts {
		if a.Type == records.BuiltIn {
			body = append(body, member{a.Principal, builtInAccount{a.Type, a.Role}})
		} else {
			body = append(body, member{a.Principal, userManagedOf(a)})
		}
	}
	return ok(body), err
}

func userManagedOf(a records.ServiceAccount) userManagedAccount {
	a.Roles = orEmpty(a.Roles)
	return userManagedAccount{
		Type: a.Type, AccountSettings: a.AccountSettings,
		CreatedBy: a.CreatedBy, CreatedAt: a.CreatedAt, UpdatedBy: a.UpdatedBy, UpdatedAt: a.UpdatedAt,
	}
}

func orEmpty(names []string) []string {
	if names == nil {
		return []string{}
	}
	return names
}

type created struct {
	Created bool `json:"created"`
}

type queriedAccounts struct {
	Total    int              `json:"total"`
	Count    int              `json:"count"`
	Accounts []queriedAccount `json:"service_accounts"`
}

type queriedAccount struct {
	Username string `json:"username"`
	userManagedAccount
	Sort []any `json:"_sort,omitempty"`
}

func (s *server) queryServiceAccounts(ctx context.Context, r *request) (answer, error) {
	page, err := s.store.Records.QueryServiceAccounts(ctx, r.who, r.body)
	body := queriedAccounts{Total: page.Total, Count: len(page.Hits), Accounts: make([]queriedAccount, 0, len(page.Hits))}
	for _, hit := range page.Hits {
		body.Accounts = append(body.Accounts, queriedAccount{hit.Value.Principal, userManagedOf(hit.Value), hit.Sort})
	}
	return ok(body), err
}
