// Code generated from internal/resource by "go test ./internal/resource -update". DO NOT EDIT.

package client

import (
	"context"
	"encoding/json"
	"iter"
	"time"
)

// readOnly has the keys that Jeton sets, by kind. Those of "" are in the records of newer kinds.
var readOnly = map[string][]string{
	"":        {"name", "creation", "creator"},
	"issuer":  {"name", "creation", "creator", "last_used", "expected_audience", "keys", "trusts"},
	"account": {"name", "role_descriptor", "type", "created_at", "updated_at", "created_by", "updated_by"},
	"trust":   {"name", "service_account", "creation", "creator", "last_used", "warnings"},
	"service": {"name", "creation", "creator"},
}

// IssuerKind is the kind of [Issuer].
var IssuerKind = Kind{"issuer", "/_jeton/issuer/:name"}

// An issuer is a platform that signs JWTs for its workloads.
type Issuer struct {
	Name string

	Preset          string          // The platform, if Jeton knows it.
	URL             string          // The iss of its JWTs. Some presets have a default.
	Audience        string          // What aud must contain. The default is the setting oauth.issuer.
	JWKSURL         string          // Where its keys are, in place of discovery.
	JWKS            json.RawMessage // A JWK set of pasted keys. With it, nothing is fetched.
	CA              string          // Certificates in PEM that replace the system's CAs for fetching.
	BearerTokenFile string          // A file at each node with a token for fetching.
	AllowPrivate    bool            // Allows fetching from private and loopback addresses.

	// Other has the fields of a newer release, so that putting the record back loses none.
	Other Fields `json:",omitempty"`

	// Jeton sets these fields.
	Created          time.Time
	CreatedBy        Author
	LastUsed         time.Time // The beginning of the hour; zero means never.
	ExpectedAudience string    // Audience, or else the setting oauth.issuer.
	Keys             IssuerKeys
	Trusts           int // How many trusts name it.
}

func (v *Issuer) layout(name string) (kind Kind, settings, status members, other *Fields) {
	v.Name = name
	settings = members{"preset": &v.Preset, "url": &v.URL, "audience": &v.Audience, "jwks_url": &v.JWKSURL, "jwks": &v.JWKS, "ca": &v.CA, "bearer_token_file": &v.BearerTokenFile, "allow_private_addresses": &v.AllowPrivate}
	status = members{"creation": (*timestamp)(&v.Created), "creator": (*creator)(&v.CreatedBy), "last_used": (*timestamp)(&v.LastUsed), "expected_audience": &v.ExpectedAudience, "keys": &v.Keys, "trusts": &v.Trusts}
	return IssuerKind, settings, status, &v.Other
}

// Issuer returns one issuer, or [ErrNotFound].
func (c *Client) Issuer(ctx context.Context, name string) (Issuer, error) {
	return decoded[Issuer](c.DescribeRecord(ctx, IssuerKind, name))
}

// Issuers lists all issuers. An error ends the list.
func (c *Client) Issuers(ctx context.Context) iter.Seq2[Issuer, error] {
	return typedList[Issuer](c.DescribeRecords(ctx, IssuerKind, Filter{}))
}

// PutIssuer creates the issuer, or replaces all of its settings, and reports whether it is new. Show
// the warnings to a person. A new URL or audience revokes what was obtained through it.
func (c *Client) PutIssuer(ctx context.Context, v Issuer) (created bool, warnings []string, err error) {
	result, err := putTyped(ctx, c, v.Name, &v)
	return result.Created, result.Warnings, err
}

// DeleteIssuer deletes one issuer. If it still has trusts, the error is [ErrInvalid].
func (c *Client) DeleteIssuer(ctx context.Context, name string) error {
	return c.DeleteRecord(ctx, IssuerKind, name, DeleteOptions{})
}

// AccountKind is the kind of [Account].
var AccountKind = Kind{"account", "/_security/service/:namespace/:service"}

// A service account is a machine or a program that has roles, and proves who it is with its tokens or
// through its trusts.
type Account struct {
	Name string // NAMESPACE/SERVICE

	Description string   // What the account is for.
	Disabled    bool     // No node accepts its credentials.
	Roles       []string // The account's roles, which need not exist yet.

	// Other has the fields of a newer release, so that putting the record back loses none.
	Other Fields `json:",omitempty"`

	// Jeton sets these fields.
	BuiltIn   bool // It has fixed privileges, and neither roles nor a history.
	Created   time.Time
	Updated   time.Time
	CreatedBy Author
	UpdatedBy Author
}

func (v *Account) layout(name string) (kind Kind, settings, status members, other *Fields) {
	v.Name = name
	settings = members{"description": &v.Description, "enabled": (*negated)(&v.Disabled), "roles": (*nameList)(&v.Roles)}
	status = members{"type": (*builtIn)(&v.BuiltIn), "created_at": (*timestamp)(&v.Created), "updated_at": (*timestamp)(&v.Updated), "created_by": &v.CreatedBy, "updated_by": &v.UpdatedBy}
	return AccountKind, settings, status, &v.Other
}

// Account returns one account, or [ErrNotFound].
func (c *Client) Account(ctx context.Context, name string) (Account, error) {
	return decoded[Account](c.DescribeRecord(ctx, AccountKind, name))
}

// Accounts lists all accounts. An error ends the list. It includes the built-in ones.
func (c *Client) Accounts(ctx context.Context) iter.Seq2[Account, error] {
	return typedList[Account](c.DescribeRecords(ctx, AccountKind, Filter{}))
}

// PutAccount creates the account, or replaces all of its settings, and reports whether it is new.
func (c *Client) PutAccount(ctx context.Context, v Account) (created bool, err error) {
	result, err := putTyped(ctx, c, v.Name, &v)
	return result.Created, err
}

// DeleteAccount deletes one account. If it still has tokens or trusts, the error is [ErrInvalid]. To
// stop an account at once, disable it.
func (c *Client) DeleteAccount(ctx context.Context, name string) error {
	return c.DeleteRecord(ctx, AccountKind, name, DeleteOptions{})
}

// TrustKind is the kind of [Trust].
var TrustKind = Kind{"trust", "/_security/service/:namespace/:service/credential/trust/:name"}

// A trust lets workloads act as an account, with the JWTs that their platform gives them.
type Trust struct {
	Account string // NAMESPACE/SERVICE
	Name    string

	Description string            // What the trust is for.
	Issuer      string            // The issuer's name.
	Claims      map[string]string // All must match. A * matches any text, and a name that begins with / is a JSON pointer.
	Roles       []string          // Limits the workloads to these of the account's roles. Nil means all, and an empty slice none.
	SingleUse   bool              // A JWT can only be exchanged, and only once.

	// Other has the fields of a newer release, so that putting the record back loses none.
	Other Fields `json:",omitempty"`

	// Jeton sets these fields.
	Created   time.Time
	CreatedBy Author
	LastUsed  time.Time // The beginning of the hour; zero means never.
	Warnings  []string  // Why it may admit more than was meant.
}

func (v *Trust) layout(name string) (kind Kind, settings, status members, other *Fields) {
	v.Account, v.Name = AccountKind.cut(name)
	settings = members{"description": &v.Description, "issuer": &v.Issuer, "claims": &v.Claims, "roles": &v.Roles, "single_use": &v.SingleUse}
	status = members{"creation": (*timestamp)(&v.Created), "creator": (*creator)(&v.CreatedBy), "last_used": (*timestamp)(&v.LastUsed), "warnings": &v.Warnings}
	return TrustKind, settings, status, &v.Other
}

// Trust returns one trust, or [ErrNotFound].
func (c *Client) Trust(ctx context.Context, account, name string) (Trust, error) {
	if _, err := AccountKind.path(account); err != nil {
		return Trust{}, err
	}
	return decoded[Trust](c.DescribeRecord(ctx, TrustKind, account+"/"+name))
}

// Trusts lists the trusts of one account. An error ends the list.
func (c *Client) Trusts(ctx context.Context, account string) iter.Seq2[Trust, error] {
	if _, err := AccountKind.path(account); err != nil {
		return failed[Trust](err)
	}
	return typedList[Trust](c.DescribeRecords(ctx, TrustKind, Filter{Parent: account}))
}

// PutTrust creates the trust, or replaces all of its settings, and reports whether it is new. Show the
// warnings to a person. A real change revokes the access tokens that were obtained through it.
func (c *Client) PutTrust(ctx context.Context, v Trust) (created bool, warnings []string, err error) {
	if _, err := AccountKind.path(v.Account); err != nil {
		return false, nil, err
	}
	result, err := putTyped(ctx, c, v.Account+"/"+v.Name, &v)
	return result.Created, result.Warnings, err
}

// DeleteTrust deletes one trust. Then no node accepts a JWT because of it, or any access token that
// was obtained through it.
func (c *Client) DeleteTrust(ctx context.Context, account, name string) error {
	if _, err := AccountKind.path(account); err != nil {
		return err
	}
	return c.DeleteRecord(ctx, TrustKind, account+"/"+name, DeleteOptions{})
}

// ServiceKind is the kind of [Service].
var ServiceKind = Kind{"service", "/_jeton/service/:namespace/:name"}

// A service is something that accounts call. Its rules say who may.
type Service struct {
	Name string // NAMESPACE/NAME

	Description string          // What the service is for.
	URL         string          // Where callers reach it. This is also its OAuth audience.
	Upstream    string          // Where a gateway sends the requests that may pass.
	Mode        string          // observe refuses nobody, and records whom enforce would refuse.
	ForwardKeys bool            // Passes imported keys, and values that Jeton does not know, on to the service.
	Public      []string        // Paths that need no credential.
	Allow       map[string]Rule // The rules, by their names. A request passes if one of them admits it.

	// Other has the fields of a newer release, so that putting the record back loses none.
	Other Fields `json:",omitempty"`

	// Jeton sets these fields.
	Created   time.Time
	CreatedBy Author
}

func (v *Service) layout(name string) (kind Kind, settings, status members, other *Fields) {
	v.Name = name
	settings = members{"description": &v.Description, "url": &v.URL, "upstream": &v.Upstream, "mode": &v.Mode, "forward_keys": &v.ForwardKeys, "public": &v.Public, "allow": &v.Allow}
	status = members{"creation": (*timestamp)(&v.Created), "creator": (*creator)(&v.CreatedBy)}
	return ServiceKind, settings, status, &v.Other
}

// Service returns one service, or [ErrNotFound].
func (c *Client) Service(ctx context.Context, name string) (Service, error) {
	return decoded[Service](c.DescribeRecord(ctx, ServiceKind, name))
}

// Services lists all services. An error ends the list.
func (c *Client) Services(ctx context.Context) iter.Seq2[Service, error] {
	return typedList[Service](c.DescribeRecords(ctx, ServiceKind, Filter{}))
}

// PutService creates the service, or replaces all of its settings, and reports whether it is new. Show
// the warnings to a person.
func (c *Client) PutService(ctx context.Context, v Service) (created bool, warnings []string, err error) {
	result, err := putTyped(ctx, c, v.Name, &v)
	return result.Created, result.Warnings, err
}

// DeleteService deletes one service.
func (c *Client) DeleteService(ctx context.Context, name string) error {
	return c.DeleteRecord(ctx, ServiceKind, name, DeleteOptions{})
}
