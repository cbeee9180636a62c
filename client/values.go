package client

import (
	"context"
	"iter"
	"net/http"
)

// InspectToken says whose a value is, and whether it is valid. The value may be a token of any kind,
// or a text with tokens.
func (c *Client) InspectToken(ctx context.Context, value Secret) (Finding, error) {
	return fetch[Finding](ctx, c, http.MethodPost, "/_jeton/token/_inspect", map[string]string{"value": value.Reveal()}, repeatable)
}

// RevokeValue revokes a token of any kind by its value, or all tokens in a text. Check [Finding.Revoked]: the value
// may be unknown, or in a node's file.
func (c *Client) RevokeValue(ctx context.Context, value Secret) (Finding, error) {
	return fetch[Finding](ctx, c, http.MethodPost, "/_jeton/token/_revoke", map[string]string{"value": value.Reveal()})
}

// ImportKeys makes tokens of the API keys of another system. Importing a key again is safe.
func (c *Client) ImportKeys(ctx context.Context, r ImportRequest) (ImportResult, error) {
	var options []option
	if r.DryRun {
		options = append(options, repeatable)
	}
	return fetch[ImportResult](ctx, c, http.MethodPost, accountsPath+"/_import", r, options...)
}

// ImportedTokens is like [Client.AllTokens] for the tokens with an imported key. It asks every node
// for its latest uses, and the report has UsesMissingFrom. unusedFor is a time such as 90d, or empty.
func (c *Client) ImportedTokens(ctx context.Context, unusedFor string, report *TokenReport) iter.Seq2[Token, error] {
	query := nonEmpty(map[string]string{"imported": "true", "unused_for": unusedFor})
	return c.tokensOfAllAccounts(ctx, query, members{"uses_missing_from": &report.UsesMissingFrom})
}
