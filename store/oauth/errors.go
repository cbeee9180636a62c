package oauth

import (
	"errors"

	"jeton/internal/codes"
)

// Errors of the token service.
var (
	// ErrServiceAccountGrant: a service account asked for an access token of its own.
	ErrServiceAccountGrant = errors.New("OAuth2 token creation is not supported for service accounts")
	// ErrTokensDisabled: the OAuth 2.0 token service is off on this node.
	ErrTokensDisabled = codes.TokensDisabled.Wrap(errors.New("security tokens are not enabled"))
	// ErrNothingToInvalidate: invalidation of an unknown token, in a cluster that never
	// had an OAuth token.
	ErrNothingToInvalidate = errors.New("failed to invalidate token")
)

// GrantError is a refused request to the token service, in the words of RFC 6749,
// section 5.2.
type GrantError struct {
	Code        string // such as InvalidClient
	Description string
}

func (e *GrantError) Error() string { return e.Code + ": " + e.Description }

// The codes of GrantError.
const (
	// InvalidClient: the client's credential is not one for this request.
	InvalidClient        = "invalid_client"
	invalidRequest       = "invalid_request"
	InvalidGrant         = "invalid_grant"
	invalidScope         = "invalid_scope"
	invalidTarget        = "invalid_target"
	unauthorizedClient   = "unauthorized_client"
	unsupportedGrant     = "unsupported_grant_type"
	unsupportedTokenType = "unsupported_token_type"
)

// TokenLimitError is the GrantError for an owner that has too many tokens.
type TokenLimitError struct {
	*GrantError
	Owner string // the name of the user or service account
}

// Unwrap returns the GrantError.
func (e *TokenLimitError) Unwrap() error { return e.GrantError }
