package oauth

import (
	"context"

	"jeton/auth"
)

// Issue issues an access token without asking whether the owner could request one.
func (o *Service) Issue(ctx context.Context, owner auth.Identity) (IssuedToken, error) {
	return o.issue(ctx, o.core.AsNode(), clientOf(owner), owner, false)
}

const InvalidRequest = invalidRequest

const MaxSessions = maxSessions

const MaxTokensOfSecret = maxTokensOfSecret

const SessionLife = sessionLife

const RefreshLife = refreshLife
