package security

import (
	"context"
	"time"

	"jeton/internal/fanout"
	"jeton/security/internal/calls"
	"jeton/security/internal/purge"
)

// TimeBounds says what is certain about the time, although this machine's clock may be wrong. Its methods return
// zero if nothing is.
type TimeBounds interface {
	// Reached returns a time that has passed. Only what has expired by then may be deleted.
	Reached() time.Time
	// Latest returns the latest that the time can be. Events that are dated well after it are wrong.
	Latest() time.Time
}

// believed is a clock that is always right.
type believed func() time.Time

func (b believed) Reached() time.Time { return b() }
func (b believed) Latest() time.Time  { return b() }

// ManyUses receives a value when NoteUses should be called before its time. Pending uses keep
// replaced records in memory, and at the start of an hour every token in use has one.
func (s *Service) ManyUses() <-chan struct{} { return s.uses.Many() }

// NoteUses proposes the uses of tokens and trusts on this node that the state does not have yet,
// up to 1000 in one entry. After an error, the next call proposes them again.
func (s *Service) NoteUses(ctx context.Context) error {
	return s.uses.Record(ctx, s.state, s.AsNode().Outcome)
}

// Purge drops the expired records, up to 500 in one entry; more is true if a restore has interrupted it.
// It only frees memory: expired credentials are refused anyway. Once none is left, it
// corrects the times that a wrong clock has put in the future. The leader calls it.
func (s *Service) Purge(ctx context.Context) (more bool, err error) {
	reached := s.bounds.Reached()
	if reached.IsZero() {
		return false, nil
	}
	if err := calls.Prune(ctx, s.state.Current(), reached, s.AsNode().Outcome); err != nil {
		return false, err
	}
	state := s.state.Current()
	p := purge.Purger{Now: s.now(), Reached: reached, Latest: s.bounds.Latest(), Propose: s.AsNode().Outcome, Current: s.state.Current, Logger: s.logger}
	if more, err := p.Run(ctx, state, s.mayBeOpen(ctx, state)); more || err != nil {
		return more, err
	}
	return false, p.Rewind(ctx, s.state.Current())
}

// gatherUses makes every node record the uses that it would keep for up to a minute, and returns the
// nodes that did not. A token's use is recorded once an hour, however often this is called.
func (s *Service) gatherUses(ctx context.Context) (missing []string) {
	return ask[fanout.Raw](ctx, s.peers, topicNoteUses, nil).Missing()
}

// noteUsesNow has a separate context, because the change is the node's, not that of the caller who asks.
func (s *Service) noteUsesNow(context.Context, []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), AskTimeout)
	defer cancel()
	return nil, s.NoteUses(ctx)
}
