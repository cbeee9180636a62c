package oauth

import (
	"cmp"
	"context"
	"strings"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/account"
	"jeton/model/token"
)

// Invalidation selects the OAuth tokens to invalidate: one by its text, or all of a user,
// a realm, or both.
type Invalidation struct {
	AccessToken  *token.Secret
	RefreshToken *token.Secret
	Username     string
	Realm        string
}

// Invalidated counts access tokens and refresh tokens separately.
type Invalidated struct {
	Now    int
	Before int
	// Unknown: the given token does not exist.
	Unknown bool
}

// InvalidateOAuthTokens invalidates one token, or all valid tokens of a user, a realm, or
// both, including those that the user created while running as another user. The two
// tokens of a pair are invalidated and counted separately.
func (o *Service) InvalidateOAuthTokens(ctx context.Context, who auth.Identity, i Invalidation) (Invalidated, error) {
	perm, err := o.core.AuthorizeChange(ctx, who, account.ActionInvalidateToken)
	if err != nil {
		return Invalidated{}, err
	}
	return o.invalidate(ctx, perm, i)
}

func (o *Service) invalidate(ctx context.Context, perm auth.Permission, i Invalidation) (Invalidated, error) {
	if !o.core.TokenService.Enabled {
		return Invalidated{}, ErrTokensDisabled
	}
	if err := checkInvalidation(i); err != nil {
		return Invalidated{}, err
	}
	// A token that another node has just created must be found.
	if _, err := o.core.Replica.Fresh(ctx); err != nil {
		return Invalidated{}, err
	}
	switch {
	case i.AccessToken != nil:
		return o.invalidateOne(ctx, perm, *i.AccessToken, token.AccessToken)
	case i.RefreshToken != nil:
		return o.invalidateOne(ctx, perm, *i.RefreshToken, token.RefreshToken)
	default:
		return o.invalidateAll(ctx, perm, i.Username, i.Realm)
	}
}

// checkInvalidation checks the combination of fields.
func checkInvalidation(i Invalidation) error {
	if i.AccessToken != nil && i.RefreshToken != nil {
		return &auth.ArgumentError{Reason: "only one of [token, refresh_token] may be sent per request"}
	}
	text := revealed(cmp.Or(i.AccessToken, i.RefreshToken))
	if blank(i.Username) && blank(i.Realm) {
		if text == nil || *text == "" {
			return &auth.ValidationError{Reasons: []string{"token string must be provided when not specifying a realm name or a username"}}
		}
		return nil
	}
	if text == nil {
		return nil
	}
	var reasons []string
	if !blank(*text) {
		reasons = append(reasons, "token string must not be provided when realm name or username is specified")
	}
	return &auth.ValidationError{Reasons: append(reasons, "token type must not be provided when realm name or username is specified")}
}

// blank reports whether the text has only whitespace.
func blank(text string) bool { return strings.TrimSpace(text) == "" }

// invalidateOne invalidates an access token or a refresh token, even if it has expired.
func (o *Service) invalidateOne(ctx context.Context, perm auth.Permission, secret token.Secret, kind token.OAuthKind) (Invalidated, error) {
	code, err := o.ledger.InvalidateOne(ctx, perm, secret, kind)
	switch {
	case err != nil:
		return Invalidated{}, err
	case code == fsm.OK:
		return Invalidated{Now: 1}, nil
	case code == fsm.Invalidated:
		return Invalidated{Before: 1}, nil
	default:
		return o.unknownToken(ctx, perm)
	}
}

// unknownToken is the result for a token that does not exist.
func (o *Service) unknownToken(ctx context.Context, perm auth.Permission) (Invalidated, error) {
	err := perm.ConfirmUnknown(ctx) // after a restore, the guards of the lost cluster may know the token
	if o.core.State.Current().OAuthSince() == 0 {
		return Invalidated{}, cmp.Or(err, ErrNothingToInvalidate)
	}
	return Invalidated{Unknown: true}, err
}

// invalidateAll invalidates all valid tokens. A blank name means all names.
func (o *Service) invalidateAll(ctx context.Context, perm auth.Permission, username, realm string) (Invalidated, error) {
	if blank(username) {
		username = ""
	}
	if blank(realm) {
		realm = ""
	}
	n, err := o.ledger.InvalidateAll(ctx, perm, username, realm)
	return Invalidated{Now: n}, err
}
