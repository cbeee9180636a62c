package client

import (
	"context"
	"iter"
	"net/http"
	"time"
)

// A Trust lets workloads act as an account, with the JWTs that their platform gives them.
type Trust struct {
	Account string // NAMESPACE/SERVICE
	Name    string
	Issuer  string // the name of an issuer in the cluster

	// Claims must all match. A * in a value matches any text, and a name that begins with / is a
	// JSON pointer, such as /kubernetes.io/namespace.
	Claims map[string]string
	// Roles limits the workloads to these of the account's roles. Nil means all of them, and an
	// empty slice means none.
	Roles []string
	// SingleUse accepts each JWT only once, in exchange for an access token.
	SingleUse   bool
	Description string

	// Jeton sets these fields.
	Created   time.Time
	CreatedBy Author
	LastUsed  time.Time // the beginning of the hour; zero means never
	Warnings  []string  // why it may admit more than was meant
}

type trustSettings struct {
	Issuer      string            `json:"issuer"`
	Claims      map[string]string `json:"claims,omitzero"`
	Roles       []string          `json:"roles,omitzero"`
	SingleUse   bool              `json:"single_use"`
	Description string            `json:"description,omitzero"`
}

type wireTrust struct {
	Account string `json:"service_account"`
	Name    string
	trustSettings
	Creation millis
	Creator  wireCreator
	LastUsed millis `json:"last_used"`
	Warnings []string
}

func (w *wireTrust) complete() bool { return w.Name != "" }

func (w wireTrust) trust(string) Trust {
	return Trust{
		Account: w.Account, Name: w.Name, Issuer: w.Issuer, Claims: w.Claims, Roles: w.Roles, SingleUse: w.SingleUse, Description: w.Description,
		Created: w.Creation.time(), CreatedBy: w.Creator.author(), LastUsed: w.LastUsed.time(), Warnings: w.Warnings,
	}
}

// Trust returns one trust of an account, or [ErrNotFound].
func (c *Client) Trust(ctx context.Context, account, name string) (Trust, error) {
	path, err := credentialPath(account, "trust", name)
	if err != nil {
		return Trust{}, err
	}
	var w wireTrust
	if err := c.call(ctx, http.MethodGet, path, nil, &w); err != nil {
		return Trust{}, err
	}
	return w.trust(name), nil
}

// Trusts lists the trusts of an account. An error ends the list.
func (c *Client) Trusts(ctx context.Context, account string) iter.Seq2[Trust, error] {
	path, err := accountPath(account)
	if err != nil {
		return failed[Trust](err)
	}
	return list(ctx, c, path+"/credential/trust", "trusts", wireTrust.trust)
}

// AllTrusts is like [Client.AllTokens], for trusts.
func (c *Client) AllTrusts(ctx context.Context, unusedFor time.Duration) iter.Seq2[Trust, error] {
	return list(ctx, c, accountsPath+"/_trusts"+unusedQuery(unusedFor), "trusts", wireTrust.trust)
}

// PutTrust creates or replaces a trust, and reports whether it is new. A real change revokes the
// access tokens that were obtained through it. Show the warnings to a person.
func (c *Client) PutTrust(ctx context.Context, t Trust) (created bool, warnings []string, err error) {
	path, err := credentialPath(t.Account, "trust", t.Name)
	if err != nil {
		return false, nil, err
	}
	var r putResponse
	if err := c.call(ctx, http.MethodPut, path, trustSettings{t.Issuer, t.Claims, t.Roles, t.SingleUse, t.Description}, &r); err != nil {
		return false, nil, err
	}
	return *r.Created, r.Warnings, nil
}

// DeleteTrust deletes a trust. When it returns nil, no node accepts a JWT because of it, or any
// access token that was obtained through it.
func (c *Client) DeleteTrust(ctx context.Context, account, name string) error {
	path, err := credentialPath(account, "trust", name)
	if err != nil {
		return err
	}
	return c.delete(ctx, path, "trust "+account+"/"+name)
}
