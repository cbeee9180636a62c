// Package purge drops expired records from the replicated state.
package purge

import (
	"context"
	"iter"
	"time"

	"jeton/fsm"
	"jeton/security/internal/oauthledger"
)

const (
	// maxPurged bounds the records of one purge.
	maxPurged = 500
	// keptExpired is how long an expired service token is kept, so that listings show it.
	keptExpired = 7 * 24 * time.Hour
	// replacementMargin allows for nodes whose clocks differ: on one of them
	// oauthledger.RefreshWindow may not have ended yet.
	replacementMargin = oauthledger.RefreshWindow
	// usedJWTMargin allows for such nodes, and for an exchange that is still on its way into the
	// log: if the record were dropped first, the JWT could be used again.
	usedJWTMargin = 10 * time.Minute
)

// Step drops up to maxPurged expired records in one entry; more is true if there may be others.
// It keeps the OAuth tokens that are still in use.
func Step(ctx context.Context, state *fsm.State, now time.Time, inUse func(*fsm.OAuthToken) bool, propose func(context.Context, fsm.Command) (fsm.Code, error)) (more bool, err error) {
	c := overdue(state, now, inUse)
	named := len(c.OAuthTokens) + len(c.ReplacementPairs) + len(c.ServiceTokens) + len(c.UsedJWTs)
	if named == 0 {
		return false, nil
	}
	if _, err := propose(ctx, c); err != nil {
		return false, err
	}
	return named == maxPurged, nil
}

// overdue lists expired records, the oldest OAuth tokens first.
func overdue(state *fsm.State, now time.Time, inUse func(*fsm.OAuthToken) bool) *fsm.PurgeExpired {
	c := &fsm.PurgeExpired{
		Now:                    now.UnixMilli(),
		ReplacementPairsBefore: now.Add(-oauthledger.RefreshWindow - replacementMargin).UnixMilli(),
		ServiceTokensBefore:    now.Add(-keptExpired).UnixMilli(),
	}
	room := maxPurged
	// Check all tokens: one without a refresh token expires long before older ones that
	// have one.
	for t := range first(&room, state.OAuthTokens(), func(t *fsm.OAuthToken) bool { return t.Until <= c.Now && !inUse(t) }) {
		c.OAuthTokens = append(c.OAuthTokens, t.ID)
	}
	for t := range first(&room, state.ReplacementPairs(), func(t *fsm.ReplacementPair) bool { return t.At < c.ReplacementPairsBefore }) {
		c.ReplacementPairs = append(c.ReplacementPairs, t.ID)
	}
	for t := range first(&room, state.AllServiceTokens(), func(t fsm.ServiceToken) bool {
		return t.Expires != 0 && t.Expires < c.ServiceTokensBefore
	}) {
		c.ServiceTokens = append(c.ServiceTokens, fsm.TokenKey{Account: t.Account, Name: t.Name})
	}
	usedBefore := now.Add(-usedJWTMargin).UnixMilli()
	for u := range first(&room, state.UsedJWTs(), func(u *fsm.UsedJWT) bool { return u.Until < usedBefore }) {
		c.UsedJWTs = append(c.UsedJWTs, u.Digest)
	}
	return c
}

// first yields up to room of the records for which over is true, and reduces room by
// their number.
func first[T any](room *int, records iter.Seq[T], over func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		for t := range records {
			if *room == 0 {
				return
			}
			if !over(t) {
				continue
			}
			*room--
			if !yield(t) {
				return
			}
		}
	}
}
