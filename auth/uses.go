package auth

import (
	"context"
	"encoding/json"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
)

// ManyUses receives a value when NoteUses should be called before its time. Pending uses keep
// replaced records in memory, and at the start of an hour every token in use has one.
func (s *Core) ManyUses() <-chan struct{} { return s.uses.Many() }

// NoteUses proposes the uses of tokens and trusts on this node that the state does not have yet,
// up to 1000 in one entry. After an error, the next call proposes them again.
func (s *Core) NoteUses(ctx context.Context) error {
	return s.uses.Record(ctx, s.State, s.proposer.asNode.Outcome)
}

// GatherUses makes every node record the uses that it would keep for up to a minute, and returns the
// nodes that did not. A token's use is recorded once an hour, however often this is called.
func (s *Core) GatherUses(ctx context.Context) (missing []string) {
	return Ask[peer.RawResponse](ctx, s.Peers, topicNoteUses, nil).Missing()
}

// noteUsesNow answers topicNoteUses. It has a separate context, so that it finishes even if the caller gives up.
func (s *Core) noteUsesNow(context.Context, []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), AskTimeout)
	defer cancel()
	return nil, s.NoteUses(ctx)
}

// NoteUse records that a caller's service token or trust was used, although this node has not authenticated the
// request. It ignores other credentials.
func (s *Core) NoteUse(who Identity, at time.Time) {
	switch {
	case who.Workload != nil:
		s.uses.NoteTrust(who.Workload.record, at)
	case who.serviceToken != nil:
		s.uses.NoteToken(who.serviceToken, *who.secret, at)
	}
}

// TopicExpiredTokens asks a node for the result of ExpiredTokensInUse.
const TopicExpiredTokens = "expired_tokens"

// ExpiredTokensInUse returns the expired tokens that callers still send to this node. It is for its metrics.
func (s *Core) ExpiredTokensInUse() []fsm.TokenKey {
	return s.expiredUses.List(s.State.Current(), s.now())
}

// listExpiredTokens answers TopicExpiredTokens.
func (s *Core) listExpiredTokens(context.Context, []byte) ([]byte, error) {
	return json.Marshal(s.ExpiredTokensInUse())
}
