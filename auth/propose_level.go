package auth

import (
	"context"
	"slices"
	"strings"
	"time"

	"jeton/fsm"
)

// UpgradeError refuses a change that some member may not support: in the log it would
// stop that member. Nothing happened. It is an ErrUpgradeFirst.
type UpgradeError struct {
	Older       []string // names of the members that run an older release
	Unreachable []string // names of those that did not answer and may run an older release
	Held        []string // names of those whose node.max_feature_level is too low
}

func (e *UpgradeError) Error() string {
	switch {
	case len(e.Older) > 0:
		return "not all members of the cluster support this change, and nothing was changed: first upgrade the members that run an older release, [" + strings.Join(e.Older, ", ") + "]; `jeton node list` shows the versions"
	case len(e.Held) > 0:
		return "this change needs a higher feature level, and nothing was changed: first remove the setting node.max_feature_level of the members [" + strings.Join(e.Held, ", ") + "] and restart them; after that, the upgrade cannot be rolled back"
	case len(e.Unreachable) > 0:
		return "some members of the cluster may not support this change, and nothing was changed: the members [" + strings.Join(e.Unreachable, ", ") + "] do not answer, so their release is unknown: start them, or remove those that will not come back with `jeton node remove`"
	default:
		return "all members of the cluster were upgraded a moment ago, and nothing was changed: retry once `jeton node list -o json` shows the cluster at the level of its nodes"
	}
}

// Is reports whether target is ErrUpgradeFirst.
func (e *UpgradeError) Is(target error) bool { return target == ErrUpgradeFirst }

// CheckLevel refuses a command above the cluster's feature level. The leader would refuse
// it too, but only this error names the members.
func (s *Core) CheckLevel(ctx context.Context, c fsm.Command) error {
	return s.proposer.requireLevel(ctx, fsm.LevelOf(c))
}

func (p *proposer) requireLevel(ctx context.Context, needed int) error {
	if needed <= p.state.Current().Level() {
		return nil
	}
	if state, err := p.replica.Fresh(ctx); err != nil || needed <= state.Level() {
		return err
	}
	refusal := olderThan(ctx, p.peers, needed)
	// A leader of this release rises to the floor without the members that do not answer.
	mayRise := len(refusal.Older)+len(refusal.Held) == 0 && (len(refusal.Unreachable) == 0 || needed <= fsm.OldestLevel)
	if mayRise && p.reaches(ctx, needed) {
		return nil
	}
	return refusal
}

// levelPatience is how long a change waits for the leader to record a level that all
// members support. That follows within moments of a bootstrap or of the last upgrade.
const levelPatience = 3 * time.Second

// reaches reports whether the cluster rises to the level in time.
func (p *proposer) reaches(ctx context.Context, level int) bool {
	ctx, cancel := context.WithTimeout(ctx, levelPatience)
	defer cancel()
	for {
		state := p.state.Current()
		if level <= state.Level() {
			return true
		}
		if p.state.Wait(ctx, state.Index()+1) != nil {
			return false
		}
	}
}

func olderThan(ctx context.Context, peers Peers, level int) *UpgradeError {
	type levels struct {
		Level     int `json:"level"`
		Supported int `json:"supported_level"`
	}
	responses := Ask[levels](ctx, peers, TopicInfo, nil)
	e := &UpgradeError{Unreachable: responses.Missing()}
	for _, r := range responses.Successful() {
		switch {
		case r.Value.Level >= level:
		case r.Value.Supported >= level:
			e.Held = append(e.Held, r.Name)
		default:
			e.Older = append(e.Older, r.Name)
		}
	}
	slices.Sort(e.Older)
	slices.Sort(e.Held)
	return e
}
