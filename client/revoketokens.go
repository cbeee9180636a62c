package client

import (
	"context"
	"net/http"
)

// MaxRevokedTokens is the most names that [Client.RevokeTokens] takes.
const MaxRevokedTokens = 1000

// RevokeTokens is [Client.RevokeToken] for several tokens, each named ACCOUNT/NAME. It reports for each name whether
// the token existed. If any name is invalid or forbidden, nothing is revoked. After [ErrOutcomeUnknown], retry.
func (c *Client) RevokeTokens(ctx context.Context, names []string) (found []bool, err error) {
	r := revokedTokens{sent: len(names)}
	if err := c.call(ctx, http.MethodPost, "/_jeton/token/_bulk_revoke", map[string][]string{"names": names}, &r); err != nil {
		return nil, err
	}
	return r.Found, nil
}

type revokedTokens struct {
	Found []bool
	sent  int
}

func (r *revokedTokens) complete() bool { return len(r.Found) == r.sent }
