// Code generated from model/resource by "go test ./model/resource -update". DO NOT EDIT.

package client

import (
	"cmp"
	"context"
	"encoding/json"
	"iter"
	"time"
)

// readOnly has the keys that Jeton sets, by kind. Those of "" are in the records of newer kinds.
var readOnly = map[string][]string{
	"":             {"name", "creation", "creator"},
	"issuer":       {"name", "creation", "creator", "last_used", "expected_audience", "keys", "trusts"},
	"account":      {"name", "role_descriptor", "type", "created_at", "updated_at", "created_by", "updated_by"},
	"trust":        {"name", "service_account", "creation", "creator", "last_used", "warnings"},
	"service":      {"name", "creation", "creator"},
	"role_mapping": {"name"},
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

type wireIssuer struct {
	names
	Preset                string          `json:"preset,omitzero"`
	Url                   string          `json:"url,omitzero"`
	Audience              string          `json:"audience,omitzero"`
	JwksUrl               string          `json:"jwks_url,omitzero"`
	Jwks                  json.RawMessage `json:"jwks,omitzero"`
	Ca                    string          `json:"ca,omitzero"`
	BearerTokenFile       string          `json:"bearer_token_file,omitzero"`
	AllowPrivateAddresses bool            `json:"allow_private_addresses,omitzero"`
	Creation              millis          `json:"creation,omitzero"`
	Creator               wireCreator     `json:"creator,omitzero"`
	LastUsed              millis          `json:"last_used,omitzero"`
	ExpectedAudience      string          `json:"expected_audience,omitzero"`
	Keys                  IssuerKeys      `json:"keys,omitzero"`
	Trusts                int             `json:"trusts,omitzero"`
}

func (w wireIssuer) record(key string, other Fields) Issuer {
	return Issuer{
		Name: cmp.Or(key, w.Name), Other: other,
		Preset: w.Preset, URL: w.Url, Audience: w.Audience, JWKSURL: w.JwksUrl, JWKS: w.Jwks, CA: w.Ca, BearerTokenFile: w.BearerTokenFile, AllowPrivate: w.AllowPrivateAddresses,
		Created: w.Creation.time(), CreatedBy: w.Creator.author(), LastUsed: w.LastUsed.time(), ExpectedAudience: w.ExpectedAudience, Keys: w.Keys, Trusts: w.Trusts,
	}
}

// Issuer returns one issuer, or [ErrNotFound].
func (c *Client) Issuer(ctx context.Context, name string) (Issuer, error) {
	return getTyped[Issuer, wireIssuer](ctx, c, IssuerKind, name)
}

// Issuers lists all issuers. An error ends the list.
func (c *Client) Issuers(ctx context.Context) iter.Seq2[Issuer, error] {
	return listTyped[Issuer, wireIssuer](ctx, c, IssuerKind, Filter{})
}

// PutIssuer creates the issuer, or replaces all of its settings, and reports whether it is new. Show
// the warnings to a person. A new URL or audience revokes what was obtained through it.
func (c *Client) PutIssuer(ctx context.Context, v Issuer) (created bool, warnings []string, err error) {
	settings := wireIssuer{Preset: v.Preset, Url: v.URL, Audience: v.Audience, JwksUrl: v.JWKSURL, Jwks: v.JWKS, Ca: v.CA, BearerTokenFile: v.BearerTokenFile, AllowPrivateAddresses: v.AllowPrivate}
	result, err := putTyped(ctx, c, IssuerKind, v.Name, settings, v.Other)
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

type wireAccount struct {
	names
	Description    string          `json:"description,omitzero"`
	Enabled        bool            `json:"enabled"`
	Roles          []string        `json:"roles"`
	Type           string          `json:"type,omitzero"`
	CreatedAt      millis          `json:"created_at,omitzero"`
	UpdatedAt      millis          `json:"updated_at,omitzero"`
	CreatedBy      Author          `json:"created_by,omitzero"`
	UpdatedBy      Author          `json:"updated_by,omitzero"`
	RoleDescriptor json.RawMessage `json:"role_descriptor,omitzero"`
}

func (w wireAccount) record(key string, other Fields) Account {
	return Account{
		Name: cmp.Or(key, w.Name), Other: other,
		Description: w.Description, Disabled: !w.Enabled && w.Type != "built_in", Roles: w.Roles,
		BuiltIn: w.Type == "built_in", Created: w.CreatedAt.time(), Updated: w.UpdatedAt.time(), CreatedBy: w.CreatedBy, UpdatedBy: w.UpdatedBy,
	}
}

// Account returns one account, or [ErrNotFound].
func (c *Client) Account(ctx context.Context, name string) (Account, error) {
	return getTyped[Account, wireAccount](ctx, c, AccountKind, name)
}

// Accounts lists all accounts. An error ends the list. It includes the built-in ones.
func (c *Client) Accounts(ctx context.Context) iter.Seq2[Account, error] {
	return listTyped[Account, wireAccount](ctx, c, AccountKind, Filter{})
}

// PutAccount creates the account, or replaces all of its settings, and reports whether it is new.
func (c *Client) PutAccount(ctx context.Context, v Account) (created bool, err error) {
	settings := wireAccount{Description: v.Description, Enabled: !v.Disabled, Roles: append([]string{}, v.Roles...)}
	result, err := putTyped(ctx, c, AccountKind, v.Name, settings, v.Other)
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

type wireTrust struct {
	names
	Description string            `json:"description,omitzero"`
	Issuer      string            `json:"issuer,omitzero"`
	Claims      map[string]string `json:"claims,omitzero"`
	Roles       []string          `json:"roles,omitzero"`
	SingleUse   bool              `json:"single_use,omitzero"`
	Creation    millis            `json:"creation,omitzero"`
	Creator     wireCreator       `json:"creator,omitzero"`
	LastUsed    millis            `json:"last_used,omitzero"`
	Warnings    []string          `json:"warnings,omitzero"`
}

func (w wireTrust) record(key string, other Fields) Trust {
	parent, name := w.split()
	return Trust{
		Account: parent, Name: name, Other: other,
		Description: w.Description, Issuer: w.Issuer, Claims: w.Claims, Roles: w.Roles, SingleUse: w.SingleUse,
		Created: w.Creation.time(), CreatedBy: w.Creator.author(), LastUsed: w.LastUsed.time(), Warnings: w.Warnings,
	}
}

// Trust returns one trust, or [ErrNotFound].
func (c *Client) Trust(ctx context.Context, account, name string) (Trust, error) {
	if _, err := AccountKind.path(account); err != nil {
		return Trust{}, err
	}
	return getTyped[Trust, wireTrust](ctx, c, TrustKind, account+"/"+name)
}

// Trusts lists the trusts of one account. An error ends the list.
func (c *Client) Trusts(ctx context.Context, account string) iter.Seq2[Trust, error] {
	if _, err := AccountKind.path(account); err != nil {
		return failed[Trust](err)
	}
	return listTyped[Trust, wireTrust](ctx, c, TrustKind, Filter{Parent: account})
}

// PutTrust creates the trust, or replaces all of its settings, and reports whether it is new. Show the
// warnings to a person. A real change revokes the access tokens that were obtained through it.
func (c *Client) PutTrust(ctx context.Context, v Trust) (created bool, warnings []string, err error) {
	if _, err := AccountKind.path(v.Account); err != nil {
		return false, nil, err
	}
	settings := wireTrust{Description: v.Description, Issuer: v.Issuer, Claims: v.Claims, Roles: v.Roles, SingleUse: v.SingleUse}
	result, err := putTyped(ctx, c, TrustKind, v.Account+"/"+v.Name, settings, v.Other)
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

	Description   string          // What the service is for.
	URL           string          // Where callers reach it. This is also its OAuth audience.
	TLS           string          // With auto, callers trust only the certificates that the cluster issues to the service's guards. It needs an https url.
	TLSHosts      []string        // Up to four hosts that the guards' certificates name besides the host of url, for example while the service moves.
	Upstream      string          // Where a gateway sends the requests that may pass.
	Mode          string          // observe refuses nobody, and records whom enforce would refuse.
	ForwardKeys   bool            // Passes imported keys, and values that Jeton does not know, on to the service.
	TokenHeader   string          // The only header that holds the credential, such as X-API-Key. The service then gets the caller's own Authorization.
	Challenge     string          // With basic, a 401 offers only Basic, which clients such as git need.
	CORSPreflight bool            // Lets the preflight requests of browsers pass without an identity.
	Outage        string          // For how long cached callers keep passing while no node can decide, up to 24h. A revocation may then need that long to take effect, and says so.
	Public        []string        // Paths that need no credential.
	Allow         map[string]Rule // The rules, by their names. A request passes if one of them admits it.

	// Other has the fields of a newer release, so that putting the record back loses none.
	Other Fields `json:",omitempty"`

	// Jeton sets these fields.
	Created   time.Time
	CreatedBy Author
}

type wireService struct {
	names
	Description   string          `json:"description,omitzero"`
	Url           string          `json:"url,omitzero"`
	Tls           string          `json:"tls,omitzero"`
	TlsHosts      []string        `json:"tls_hosts,omitzero"`
	Upstream      string          `json:"upstream,omitzero"`
	Mode          string          `json:"mode,omitzero"`
	ForwardKeys   bool            `json:"forward_keys,omitzero"`
	TokenHeader   string          `json:"token_header,omitzero"`
	Challenge     string          `json:"challenge,omitzero"`
	CorsPreflight bool            `json:"cors_preflight,omitzero"`
	Outage        string          `json:"outage,omitzero"`
	Public        []string        `json:"public,omitzero"`
	Allow         map[string]Rule `json:"allow,omitzero"`
	Creation      millis          `json:"creation,omitzero"`
	Creator       wireCreator     `json:"creator,omitzero"`
}

func (w wireService) record(key string, other Fields) Service {
	return Service{
		Name: cmp.Or(key, w.Name), Other: other,
		Description: w.Description, URL: w.Url, TLS: w.Tls, TLSHosts: w.TlsHosts, Upstream: w.Upstream, Mode: w.Mode, ForwardKeys: w.ForwardKeys, TokenHeader: w.TokenHeader, Challenge: w.Challenge, CORSPreflight: w.CorsPreflight, Outage: w.Outage, Public: w.Public, Allow: w.Allow,
		Created: w.Creation.time(), CreatedBy: w.Creator.author(),
	}
}

// Service returns one service, or [ErrNotFound].
func (c *Client) Service(ctx context.Context, name string) (Service, error) {
	return getTyped[Service, wireService](ctx, c, ServiceKind, name)
}

// Services lists all services. An error ends the list.
func (c *Client) Services(ctx context.Context) iter.Seq2[Service, error] {
	return listTyped[Service, wireService](ctx, c, ServiceKind, Filter{})
}

// PutService creates the service, or replaces all of its settings, and reports whether it is new. Show
// the warnings to a person.
func (c *Client) PutService(ctx context.Context, v Service) (created bool, warnings []string, err error) {
	settings := wireService{Description: v.Description, Url: v.URL, Tls: v.TLS, TlsHosts: v.TLSHosts, Upstream: v.Upstream, Mode: v.Mode, ForwardKeys: v.ForwardKeys, TokenHeader: v.TokenHeader, Challenge: v.Challenge, CorsPreflight: v.CORSPreflight, Outage: v.Outage, Public: v.Public, Allow: v.Allow}
	result, err := putTyped(ctx, c, ServiceKind, v.Name, settings, v.Other)
	return result.Created, result.Warnings, err
}

// DeleteService deletes one service.
func (c *Client) DeleteService(ctx context.Context, name string) error {
	return c.DeleteRecord(ctx, ServiceKind, name, DeleteOptions{})
}

// RoleMappingKind is the kind of [RoleMapping].
var RoleMappingKind = Kind{"role_mapping", "/_security/role_mapping/:name"}

// A role mapping gives roles to the people who sign in through the identity provider and match its
// rules.
type RoleMapping struct {
	Name string

	Enabled  *bool           // While it is false, the mapping gives no roles. Nil means true, but a put without a condition keeps the current value.
	Roles    []string        // The roles that it gives, which need not exist yet.
	Rules    json.RawMessage // Who gets the roles: one of Elasticsearch's rules any, all and field, with except inside all.
	Metadata json.RawMessage // Any notes. They decide nothing, and no key may begin with an underscore.

	// Other has the fields of a newer release, so that putting the record back loses none.
	Other Fields `json:",omitempty"`
}

type wireRoleMapping struct {
	names
	Enabled  *bool           `json:"enabled,omitzero"`
	Roles    []string        `json:"roles"`
	Rules    json.RawMessage `json:"rules,omitzero"`
	Metadata json.RawMessage `json:"metadata,omitzero"`
}

func (w wireRoleMapping) record(key string, other Fields) RoleMapping {
	return RoleMapping{
		Name: cmp.Or(key, w.Name), Other: other,
		Enabled: w.Enabled, Roles: w.Roles, Rules: w.Rules, Metadata: w.Metadata,
	}
}

// RoleMapping returns one role mapping, or [ErrNotFound].
func (c *Client) RoleMapping(ctx context.Context, name string) (RoleMapping, error) {
	return getTyped[RoleMapping, wireRoleMapping](ctx, c, RoleMappingKind, name)
}

// RoleMappings lists all role mappings. An error ends the list.
func (c *Client) RoleMappings(ctx context.Context) iter.Seq2[RoleMapping, error] {
	return listTyped[RoleMapping, wireRoleMapping](ctx, c, RoleMappingKind, Filter{})
}

// PutRoleMapping creates the role mapping, or replaces all of its settings, and reports whether it is
// new. Show the warnings to a person. It applies at once to people who are signed in.
func (c *Client) PutRoleMapping(ctx context.Context, v RoleMapping) (created bool, warnings []string, err error) {
	settings := wireRoleMapping{Enabled: v.Enabled, Roles: append([]string{}, v.Roles...), Rules: v.Rules, Metadata: v.Metadata}
	result, err := putTyped(ctx, c, RoleMappingKind, v.Name, settings, v.Other)
	return result.Created, result.Warnings, err
}

// DeleteRoleMapping deletes one role mapping. Then no node gives anybody a role because of it.
func (c *Client) DeleteRoleMapping(ctx context.Context, name string) error {
	return c.DeleteRecord(ctx, RoleMappingKind, name, DeleteOptions{})
}
