package fsm

import (
	"encoding/json"
	"slices"
)

// Issuer signs the JWTs that workloads present.
type Issuer struct {
	Name string `json:"name"`
	// ID is random, and changes with URL and Audience. What was obtained through the issuer
	// is valid only while the ID is the same.
	ID string `json:"id"`
	// Version counts the changes of this record, including each fetch of its keys.
	Version uint64 `json:"version"`

	URL      string `json:"url"` // the claim iss
	Preset   string `json:"preset,omitempty"`
	Audience string `json:"audience,omitempty"` // "" is TokenSettings.Issuer

	JWKSURL         string `json:"jwks_url,omitempty"` // "" is discovery, unless Pasted
	CA              string `json:"ca,omitempty"`       // PEM; "" is the system's
	BearerTokenFile string `json:"bearer_token_file,omitempty"`
	AllowPrivate    bool   `json:"allow_private,omitempty"` // keys may be fetched from private addresses
	Pasted          bool   `json:"pasted,omitempty"`        // Keys are configured, and never fetched

	Keys []IssuerKey `json:"keys,omitempty"`
	// Confirmed is when Keys were last fetched or pasted, in Unix milliseconds; 0 is never.
	Confirmed int64 `json:"confirmed,omitempty"`
	// FetchError is why the latest fetch failed, and FetchFailed when; both are zero if it did not.
	FetchError  string `json:"fetch_error,omitempty"`
	FetchFailed int64  `json:"fetch_failed,omitempty"`

	Created int64   `json:"created"` // Unix milliseconds
	Creator Creator `json:"creator"`
	Writers Writers `json:"writers,omitempty"`

	Added Fields `json:"added,omitzero"` // the settings of GenericLevel and later levels
}

// IssuerKey is a public key of an issuer.
type IssuerKey struct {
	Thumbprint string          `json:"thumbprint"` // RFC 7638
	JWK        json.RawMessage `json:"jwk"`
	// Added is when the key entered the issuer's set, in Unix milliseconds; Apply sets it. It
	// distinguishes a key that was withdrawn and published again, which must revive nothing.
	Added int64 `json:"added,omitempty"`
}

// Key returns the key with that thumbprint.
func (i *Issuer) Key(thumbprint string) (*IssuerKey, bool) {
	at := slices.IndexFunc(i.Keys, func(k IssuerKey) bool { return k.Thumbprint == thumbprint })
	if at < 0 {
		return nil, false
	}
	return &i.Keys[at], true
}

// Trust lets the JWTs of an issuer that have certain claims act as a service account.
type Trust struct {
	Account string `json:"account"` // NAMESPACE/SERVICE
	Name    string `json:"name"`
	// ID is random, and changes with every setting but Description. What was obtained
	// through the trust is valid only while the ID is the same.
	ID string `json:"id"`

	Issuer      string            `json:"issuer"` // name
	Claims      map[string]string `json:"claims"`
	Roles       []string          `json:"roles,omitzero"` // as in ServiceToken
	SingleUse   bool              `json:"single_use,omitempty"`
	Description string            `json:"description,omitempty"`

	Created  int64   `json:"created"` // of this ID, in Unix milliseconds
	Creator  Creator `json:"creator"`
	LastUsed int64   `json:"last_used,omitempty"`
	// RunBy is the user who ran as the creator. It is recorded from PeopleLevel on.
	RunBy Creator `json:"run_by,omitzero"`
	// Writers have created its earlier IDs.
	Writers Writers `json:"writers,omitempty"`

	Added Fields `json:"added,omitzero"` // the settings of GenericLevel and later levels
}

// UsedJWT records that a JWT was exchanged through a single-use trust.
type UsedJWT struct {
	Digest string `json:"digest"`
	// Until is when no node accepts the JWT any longer, in Unix milliseconds. The record can
	// then be dropped.
	Until int64 `json:"until"`
	// Account is charged for the record. Records from before BudgetLevel have none.
	Account string `json:"account,omitempty"`
}

// TokenSettings are the cluster's settings for tokens; zero is unset.
type TokenSettings struct {
	Issuer      string   `json:"issuer,omitempty"`       // oauth.issuer
	Audiences   []string `json:"audiences,omitempty"`    // oauth.audiences
	MaxLifetime int64    `json:"max_lifetime,omitempty"` // of new service tokens, in milliseconds
}

func (i *Issuer) key() string  { return i.Name }
func (t *Trust) key() string   { return tokenKey(t.Account, t.Name) }
func (u *UsedJWT) key() string { return u.Digest }
