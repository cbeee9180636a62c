package purge

import (
	"cmp"
	"context"
	"time"

	"jeton/auth"
	"jeton/fsm"
)

// Holders is all that the purge knows about the services that Jeton protects. Package protect implements it.
type Holders interface {
	// PruneCalls drops the counts of calls that were too old at a time that has passed.
	PruneCalls(ctx context.Context, reached time.Time) error
	// MayBeOpen returns a test for the expired tokens that still have open requests, and so must be kept.
	MayBeOpen(ctx context.Context, state *fsm.State) func(*fsm.OAuthToken) bool
}

// noHolders is Holders for a store that protects nothing.
type noHolders struct{}

func (noHolders) PruneCalls(context.Context, time.Time) error { return nil }

func (noHolders) MayBeOpen(context.Context, *fsm.State) func(*fsm.OAuthToken) bool {
	return func(*fsm.OAuthToken) bool { return false }
}

// Job is the purge of one node.
type Job struct {
	core    *auth.Core
	asNode  auth.Permission
	holders Holders
	scanned scanned
}

// NewJob returns a Job. holders is nil if the node protects no services.
func NewJob(core *auth.Core, holders Holders) *Job {
	return &Job{core: core, asNode: core.AsNode(), holders: cmp.Or[Holders](holders, noHolders{})}
}

// Purge drops the expired records, up to 500 in one entry; more is true if a restore has interrupted it.
// It only frees memory: expired credentials are refused anyway. Once none is left, it
// corrects the times that a wrong clock has put in the future. The leader calls it. Calls must not overlap.
func (s *Job) Purge(ctx context.Context) (more bool, err error) {
	reached := s.core.Bounds.Reached()
	if reached.IsZero() {
		return false, nil
	}
	if err := s.holders.PruneCalls(ctx, reached); err != nil {
		return false, err
	}
	state := s.core.State.Current()
	p := purger{Now: s.core.Now(), Reached: reached, Latest: s.core.Bounds.Latest(), Propose: s.asNode.Outcome, Current: s.core.State.Current, Logger: s.core.Logger, Scanned: &s.scanned}
	if more, err := p.Run(ctx, state, s.holders.MayBeOpen(ctx, state)); more || err != nil {
		return more, err
	}
	return false, p.Rewind(ctx, s.core.State.Current())
}
