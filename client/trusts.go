package client

import (
	"context"
	"encoding/json"
	"errors"
	"iter"
	"net/http"
	"time"
)

// AllTrusts is like [Client.AllTokens], for trusts.
func (c *Client) AllTrusts(ctx context.Context, unusedFor time.Duration) iter.Seq2[Trust, error] {
	var filter Filter
	if unusedFor != 0 {
		filter.Parameters = map[string]string{"unused_for": timeValue(unusedFor)}
	}
	return listTyped[Trust, wireTrust](ctx, c, TrustKind, filter)
}

// RefreshIssuer has the leader fetch an issuer's keys now, and returns once no node accepts a withdrawn key.
// It fails if the fetch does.
func (c *Client) RefreshIssuer(ctx context.Context, name string) error {
	path, err := IssuerKind.path(name)
	if err != nil {
		return err
	}
	a, err := fetch[acknowledgement](ctx, c, http.MethodPost, path+"/_refresh", nil)
	if err == nil && a.complete() && !*a.Acknowledged {
		err = errors.New("jeton: " + printable(a.Reason))
	}
	return err
}

// ExplainJWT says why a JWT is accepted or refused, and does not use it up. It compares the trusts
// of one account, or of all if account is empty. The result is the JSON of POST /_jeton/trust/_explain.
func (c *Client) ExplainJWT(ctx context.Context, jwt Secret, account string) (json.RawMessage, error) {
	body := map[string]string{"jwt": jwt.Reveal(), "account": account}
	return fetch[json.RawMessage](ctx, c, http.MethodPost, "/_jeton/trust/_explain", body, repeatable)
}
