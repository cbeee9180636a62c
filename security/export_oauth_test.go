package security

import "context"

// Issue issues an access token without asking whether the owner could request one.
func (o *oauthServer) Issue(ctx context.Context, owner Identity) (IssuedToken, error) {
	return o.issue(ctx, o.core.AsNode(), clientOf(owner), owner, false)
}
