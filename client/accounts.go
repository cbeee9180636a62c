package client

import (
	"context"
	"iter"
	"net/http"
	"strings"
	"time"
)

// An Account is a service account: a machine or a program that has roles, and proves who it is
// with its tokens or through its trusts.
type Account struct {
	Name        string // NAMESPACE/SERVICE, such as apps/ci
	Roles       []string
	Description string
	Disabled    bool // no node accepts its credentials

	// Jeton sets these fields. A built-in account has fixed privileges, and neither roles nor
	// a history.
	BuiltIn              bool
	Created, Updated     time.Time
	CreatedBy, UpdatedBy Author
}

// An Author is the user or service account that made a change.
type Author struct {
	Username  string `json:"username"`
	Realm     string `json:"realm"`
	RealmType string `json:"realm_type"` // recorded only for accounts
}

// wireCreator is the Author of a token or a trust.
type wireCreator struct{ Principal, Realm string }

func (w wireCreator) author() Author { return Author{Username: w.Principal, Realm: w.Realm} }

type wireAccount struct {
	Type        string   `json:"type,omitzero"`
	Roles       []string `json:"roles"`
	Enabled     bool     `json:"enabled"`
	Description string   `json:"description,omitzero"`
	CreatedAt   millis   `json:"created_at,omitzero"`
	UpdatedAt   millis   `json:"updated_at,omitzero"`
	CreatedBy   Author   `json:"created_by,omitzero"`
	UpdatedBy   Author   `json:"updated_by,omitzero"`
}

func (w wireAccount) named(name string) Account {
	builtIn := w.Type == "built_in"
	return Account{
		Name: name, Roles: w.Roles, Description: w.Description, Disabled: !w.Enabled && !builtIn, BuiltIn: builtIn,
		Created: w.CreatedAt.time(), Updated: w.UpdatedAt.time(), CreatedBy: w.CreatedBy, UpdatedBy: w.UpdatedBy,
	}
}

const (
	accountsPath = "/_security/service"
	allTypes     = "?type=built_in,user_managed"
)

func accountPath(name string) (string, error) {
	namespace, service, _ := strings.Cut(name, "/")
	if namespace == "" || service == "" || strings.Contains(service, "/") {
		return "", invalidf("an account's name must have the form NAMESPACE/SERVICE, such as apps/ci")
	}
	return accountsPath + "/" + segment(namespace) + "/" + segment(service), nil
}

// Account returns one account, or [ErrNotFound].
func (c *Client) Account(ctx context.Context, name string) (Account, error) {
	path, err := accountPath(name)
	if err != nil {
		return Account{}, err
	}
	return only(list(ctx, c, path+allTypes, "", wireAccount.named), "account "+name, func(a Account) bool { return a.Name == name })
}

// Accounts lists all accounts, including the built-in ones. An error ends the list.
func (c *Client) Accounts(ctx context.Context) iter.Seq2[Account, error] {
	return list(ctx, c, accountsPath+allTypes, "", wireAccount.named)
}

// PutAccount creates an account, or replaces all of its settings, and reports whether it is new.
func (c *Client) PutAccount(ctx context.Context, a Account) (created bool, err error) {
	path, err := accountPath(a.Name)
	if err != nil {
		return false, err
	}
	var r putResponse
	if err := c.call(ctx, http.MethodPut, path, wireAccount{Roles: append([]string{}, a.Roles...), Enabled: !a.Disabled, Description: a.Description}, &r); err != nil {
		return false, err
	}
	return *r.Created, nil
}

// DeleteAccount deletes an account. If it still has tokens or trusts, the error is [ErrInvalid].
// To stop an account at once, disable it.
func (c *Client) DeleteAccount(ctx context.Context, name string) error {
	path, err := accountPath(name)
	if err != nil {
		return err
	}
	return c.delete(ctx, path, "account "+name)
}
