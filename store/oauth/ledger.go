package oauth

import (
	"context"
	"crypto/rand"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/token"
)

// This file, with ledger_*.go, keeps the records of OAuth 2.0 tokens: which pair has replaced which, and what a
// revocation covers. Its callers have decided who may ask for that.

const (
	// refreshLife is the lifetime of a refresh token.
	refreshLife = 24 * time.Hour
	// RefreshWindow is how long after a refresh the same refresh token still returns the
	// replacement pair.
	RefreshWindow = 30 * time.Second
)

// ledger changes the records of OAuth tokens.
type ledger struct {
	State   *fsm.Machine
	Timeout time.Duration // the lifetime of an access token
	Now     func() time.Time
	Reached func() time.Time // see auth.TimeBounds
}

// RecordOf returns the record of a new pair.
func (l *ledger) RecordOf(pair token.Pair, owner fsm.Owner, client fsm.Client, life time.Duration) fsm.OAuthToken {
	now := l.Now()
	return fsm.OAuthToken{
		ID:      pair.ID,
		Access:  fsm.Sensitive(token.HashOAuth(pair.Access)),
		Refresh: fsm.Sensitive(token.HashOAuth(pair.Refresh)),
		Created: now.UnixMilli(),
		Expires: now.Add(life).UnixMilli(),
		Until:   now.Add(refreshLife).UnixMilli(),
		Owner:   owner,
		Client:  client,
	}
}

// InvalidateOne invalidates an access token or a refresh token, even if it has expired.
func (l *ledger) InvalidateOne(ctx context.Context, perm auth.Permission, secret token.Secret, kind token.OAuthKind) (fsm.Code, error) {
	named, _ := token.ParseOAuth(secret)
	if _, ok := l.State.Current().OAuthToken(named.ID); !ok {
		return fsm.NotFound, nil // without a log entry
	}
	c := &fsm.InvalidateOAuthToken{ID: named.ID, By: rand.Text()}
	if hash := fsm.Sensitive(token.HashOAuth(secret)); kind == token.AccessToken {
		c.Access = hash
	} else {
		c.Refresh = hash
	}
	return perm.Outcome(ctx, c)
}

// RevokePresented revokes an access token alone, and a refresh token with all tokens of its grant.
func (l *ledger) RevokePresented(ctx context.Context, perm auth.Permission, t *fsm.OAuthToken, kind token.OAuthKind) error {
	if kind == token.RefreshToken {
		return l.RevokeGrant(ctx, perm, t)
	}
	return l.Revoke(ctx, perm, fsm.InvalidateOAuthToken{ID: t.ID, Access: t.Access})
}

// InvalidateAll invalidates all valid tokens, and counts them. An empty name means all names.
func (l *ledger) InvalidateAll(ctx context.Context, perm auth.Permission, username, realm string) (done int, err error) {
	// Without a time, the command also marks expired tokens, which may still have open requests at a guard.
	c, now := &fsm.InvalidateOAuthTokens{Username: username, Realm: realm, By: rand.Text()}, l.Now().UnixMilli()
	if _, err := perm.Outcome(ctx, c); err != nil {
		return 0, err
	}
	for t := range l.State.Current().OAuthTokens() {
		if t.AccessInvalidatedBy == c.By && t.Expires > now {
			done++
		}
		if t.RefreshInvalidatedBy == c.By && t.Until > now {
			done++
		}
	}
	return done, nil
}
