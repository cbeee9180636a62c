package records

import (
	"context"

	"jeton/auth"
	"jeton/fsm"
	"jeton/model/resource"
)

// Callers is all that a dry run knows about the services that Jeton protects. Package protect implements it.
type Callers interface {
	// BeginDryRun returns the CutOffs for one dry run of a caller. actual is the state without any rehearsed change.
	BeginDryRun(who auth.Identity, actual *fsm.State) CutOffs
}

// CutOffs says who would lose access to a service. It gets the changes of one dry run in their order.
type CutOffs interface {
	Of(ctx context.Context, c Rehearsed) (Impact, error)
}

// Rehearsed is a change that a dry run has made to its private state.
type Rehearsed struct {
	Kind          *resource.Kind
	Name          string
	Deleted       bool
	Before, After *fsm.State
}

// Impact is what a change would do to the callers of services.
type Impact struct {
	Warnings []string
	Losses   []string // as in Verdict
	Recent   bool     // as Verdict.CutsOffRecentCaller
}

// noCallers is Callers for a store that protects nothing.
type noCallers struct{}

func (noCallers) BeginDryRun(auth.Identity, *fsm.State) CutOffs { return noCallers{} }

func (noCallers) Of(context.Context, Rehearsed) (Impact, error) { return Impact{}, nil }

// verdictOn returns the verdict on a change that has just been rehearsed. It names the callers that have
// lost access since the state before it.
func (r *Rehearsal) verdictOn(ctx context.Context, c *change, before *fsm.State) Verdict {
	impact, err := r.cutOffs.Of(ctx, Rehearsed{Kind: c.kind, Name: c.name.String(), Deleted: c.settings == nil, Before: before, After: r.state})
	if err != nil {
		return Verdict{Err: err}
	}
	return Verdict{
		Denied: r.denied, Completed: c.completed,
		Warnings: append(c.warnings, impact.Warnings...), Losses: impact.Losses, CutsOffRecentCaller: impact.Recent,
	}
}
