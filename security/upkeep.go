package security

import (
	"context"
	"iter"
	"slices"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/security/internal/oauthledger"
)

// ManyUses receives a value when NoteUses should be called before its time. Pending uses keep
// replaced records in memory, and at the start of an hour every token in use has one.
func (s *Service) ManyUses() <-chan struct{} { return s.uses.Many() }

// NoteUses proposes the uses of tokens and trusts on this node that the state does not have yet,
// up to 1000 in one entry. After an error, the next call proposes them again.
func (s *Service) NoteUses(ctx context.Context) error {
	return s.uses.Record(ctx, s.state, s.proposer.outcomeOf)
}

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

// Purge drops up to 500 expired records in one entry; more is true if there may be
// others. It only frees memory: expired credentials are refused anyway. The leader calls
// it.
func (s *Service) Purge(ctx context.Context) (more bool, err error) {
	c := overdue(s.state.Current(), s.now())
	named := len(c.OAuthTokens) + len(c.ReplacementPairs) + len(c.ServiceTokens) + len(c.UsedJWTs)
	if named == 0 {
		return false, nil
	}
	if _, _, err := s.Propose(ctx, c); err != nil {
		return false, err
	}
	return named == maxPurged, nil
}

// overdue lists expired records, the oldest OAuth tokens first.
func overdue(state *fsm.State, now time.Time) *fsm.PurgeExpired {
	c := &fsm.PurgeExpired{
		Now:                    now.UnixMilli(),
		ReplacementPairsBefore: now.Add(-oauthledger.RefreshWindow - replacementMargin).UnixMilli(),
		ServiceTokensBefore:    now.Add(-keptExpired).UnixMilli(),
	}
	room := maxPurged
	// Check all tokens: one without a refresh token expires long before older ones that
	// have one.
	for t := range first(&room, state.OAuthTokens(), func(t *fsm.OAuthToken) bool { return t.Until <= c.Now }) {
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

// gatherUses makes every node record the uses that it would keep for up to a minute, and returns the
// nodes that did not. A token's use is recorded once an hour, however often this is called.
func (s *Service) gatherUses(ctx context.Context) (missing []string) {
	for _, failure := range ask(ctx, s.peers, topicNoteUses, nil, func(peer.Member, []byte) error { return nil }).Failures {
		missing = append(missing, failure.Name)
	}
	slices.Sort(missing)
	return missing
}

// noteUsesNow has a separate context, because the change is the node's, not that of the caller who asks.
func (s *Service) noteUsesNow(context.Context, []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), AskTimeout)
	defer cancel()
	return nil, s.NoteUses(ctx)
}
