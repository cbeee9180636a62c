package httpapi

import (
	"context"

	"jeton/security"
)

type builtInAccount struct {
	Type           string `json:"type"`
	RoleDescriptor any    `json:"role_descriptor"` // marshals itself
}

type userManagedAccount struct {
	Type        string           `json:"type"`
	Roles       []string         `json:"roles"`
	Enabled     bool             `json:"enabled"`
	Description *string          `json:"description,omitempty"`
	CreatedBy   *security.Author `json:"created_by,omitempty"`
	CreatedAt   int64            `json:"created_at,omitempty"`
	UpdatedBy   *security.Author `json:"updated_by,omitempty"`
	UpdatedAt   int64            `json:"updated_at,omitempty"`
}

func (s *server) serviceAccounts(ctx context.Context, r *request) (answer, error) {
	var types []string
	if list, given := r.params["type"]; given {
		types = append([]string{}, namesOf(list)...)
	}
	accounts, err := s.security.ServiceAccounts(ctx, r.who, r.segment("namespace"), r.segment("service"), types)
	body := make(object, 0, len(accounts))
	for _, a := range accounts {
		if a.Type == security.BuiltIn {
			body = append(body, member{a.Principal, builtInAccount{a.Type, a.Role}})
		} else {
			body = append(body, member{a.Principal, userManagedOf(a)})
		}
	}
	return ok(body), err
}

func userManagedOf(a security.ServiceAccount) userManagedAccount {
	return userManagedAccount{
		Type: a.Type, Roles: orEmpty(a.Roles), Enabled: a.Enabled, Description: a.Description,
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

// decodeAccount reads a whole account: a field that is left out gets its default.
func (r *request) decodeAccount() (security.AccountSettings, error) {
	a := security.AccountSettings{Enabled: true}
	err := r.decodeBody("put_user_managed_service_account_request", map[string]any{
		"roles":       &texts{into: &a.Roles},
		"enabled":     &lenientBool{&a.Enabled},
		"description": &a.Description,
	})
	if err == nil && a.Roles == nil {
		err = illegalArgument("Required [roles]")
	}
	return a, err
}

func (s *server) putServiceAccount(ctx context.Context, r *request) (answer, error) {
	a, err := r.decodeAccount()
	if err != nil {
		return answer{}, err
	}
	isNew, err := s.security.PutServiceAccount(ctx, r.who, r.segment("namespace"), r.segment("service"), a)
	return ok(created{isNew}), err
}

func (s *server) deleteServiceAccount(ctx context.Context, r *request) (answer, error) {
	existed, err := s.security.DeleteServiceAccount(ctx, r.who, r.segment("namespace"), r.segment("service"), r.flag("force"))
	return foundOne(existed), err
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
	page, err := s.security.QueryServiceAccounts(ctx, r.who, r.body)
	body := queriedAccounts{Total: page.Total, Count: len(page.Hits), Accounts: make([]queriedAccount, 0, len(page.Hits))}
	for _, hit := range page.Hits {
		body.Accounts = append(body.Accounts, queriedAccount{hit.Value.Principal, userManagedOf(hit.Value), hit.Sort})
	}
	return ok(body), err
}
