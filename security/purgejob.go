package security

import (
	"cmp"
	"context"
	"time"

	"jeton/fsm"
	"jeton/security/internal/purge"
)

// purgeHolders is all that the purge knows about the services that Jeton protects. Package protect implements it.
type purgeHolders interface {
	// PruneCalls drops the counts of calls that were too old at a time that has passed.
	PruneCalls(ctx context.Context, reached time.Time) error
	// MayBeOpen returns a test for the expired tokens that still have open requests, and so must be kept.
	MayBeOpen(ctx context.Context, state *fsm.State) func(*fsm.OAuthToken) bool
}

// noHolders is purgeHolders for a store that protects nothing.
type noHolders struct{}

func (noHolders) PruneCalls(context.Context, time.Time) error { return nil }

func (noHolders) MayBeOpen(context.Context, *fsm.State) func(*fsm.OAuthToken) bool {
	return func(*fsm.OAuthToken) bool { return false }
}

// purgeJob is the purge of one node.
type purgeJob struct {
	core    *Core
	asNode  Permission
	holders purgeHolders
}

// newPurgeJob returns a purgeJob. holders is nil if the node protects no services.
func newPurgeJob(core *Core, holders purgeHolders) *purgeJob {
	return &purgeJob{core: core, asNode: core.AsNode(), holders: cmp.Or[purgeHolders](holders, noHolders{})}
}

// Purge drops the expired records, up to 500 in one entry; more is true if a restore has interrupted it.
// It only frees memory: expired credentials are refused anyway. Once none is left, it
// corrects the times that a wrong clock has put in the future. The leader calls it.
func (s *purgeJob) Purge(ctx context.Context) (more bool, err error) {
	reached := s.core.bounds.Reached()
	if reached.IsZero() {
		return false, nil
	}
	if err := s.holders.PruneCalls(ctx, reached); err != nil {
		return false, err
	}
	state := s.core.state.Current()
	p := purge.Purger{Now: s.core.Now(), Reached: reached, Latest: s.core.bounds.Latest(), Propose: s.asNode.Outcome, Current: s.core.state.Current, Logger: s.core.logger}
	if more, err := p.Run(ctx, state, s.holders.MayBeOpen(ctx, state)); more || err != nil {
		return more, err
	}
	return false, p.Rewind(ctx, s.core.state.Current())
}
