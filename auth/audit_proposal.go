package auth

import (
	"context"
	"sync"

	"jeton/auth/audit"
	"jeton/fsm"
)

// proposalEvent is the audit event of a command that is being proposed. A revocation takes effect long before its
// request ends if a member or a guard is unreachable, and the node may be killed meanwhile. So the event is recorded
// as this node applies the command.
type proposalEvent struct {
	trail   *AuditTrail
	ctx     context.Context // of the request
	perm    Permission
	command fsm.Command
	// forwarded: the member that was asked records the differences, which would cost the leader the work of all members.
	forwarded bool

	applied    fsm.Code // "" until see is called
	describing sync.WaitGroup
	recorded   bool
}

func (t *AuditTrail) eventOf(ctx context.Context, perm Permission, c fsm.Command) *proposalEvent {
	return &proposalEvent{trail: t, ctx: ctx, perm: perm, command: c}
}

// needsWatch reports whether see must watch the proposal. Other commands wait for nothing after their commit, and
// have no differences.
func (e *proposalEvent) needsWatch() bool {
	return e.trail.Wants(audit.SecurityConfigChange) && (fsm.Revokes(e.command) || audit.Replaces(e.command))
}

// watch returns a function that ends the proposal. That function takes the error of the Log, and returns the result.
func (e *proposalEvent) watch(state *fsm.Machine, id string) (end func(error) (fsm.Outcome, error)) {
	stop := func() {}
	if e.needsWatch() {
		stop = state.Watch(id, e.see)
	}
	return func(err error) (fsm.Outcome, error) {
		stop()
		outcome, known := state.Outcome(id)
		if err == nil && (!known || outcome.Code == fsm.Forgotten) {
			err = ErrOutcomeUnknown
		}
		e.finish(outcome.Code, false, err)
		return outcome, err
	}
}

// see records the event if the command has changed something.
func (e *proposalEvent) see(a fsm.Applied) {
	e.applied = a.Code
	e.record(a, false, nil)
}

// finish records a change that see has not seen, or that may have happened. The watch must have stopped.
func (e *proposalEvent) finish(code fsm.Code, again bool, err error) {
	if e.applied != "" { // only the wait after the commit can have failed
		code, err = e.applied, nil
	}
	e.record(fsm.Applied{Code: code}, again, err)
	e.describing.Wait()
}

// record describes a record in the background, because the record can be large, and the state waits for see.
func (e *proposalEvent) record(a fsm.Applied, again bool, err error) {
	outcome, changed := audit.OutcomeOf(a.Code, again, err)
	if !changed || e.recorded || !e.trail.Wants(audit.SecurityConfigChange) {
		return
	}
	e.recorded = true
	describe := func() {
		change, r := audit.ChangeBy(e.command), RequestOf(e.ctx)
		if change.Name == "" {
			return
		}
		change.Outcome = outcome
		e.trail.Record(e.ctx, audit.SecurityConfigChange, e.perm.who, func(event *audit.Event) {
			event.Change, event.Party = change, partyOf(r, e.perm, e.command, change)
			event.Restored = audit.RestoredBy(a.Before, a.After, e.command)
			if !e.forwarded {
				event.Differences = audit.Differences(a.Before, a.After, e.command)
			}
		})
	}
	if audit.Replaces(e.command) {
		e.describing.Go(describe)
	} else {
		describe()
	}
}

// AuditProposal records a change that another member is proposing to this node, the leader. The member's own log
// names who requested the change; this line is evidence even if the member is compromised. Call end with the error
// of the commit.
func (s *Core) AuditProposal(ctx context.Context, entry []byte) (end func(error)) {
	if !s.Audit.Wants(audit.SecurityConfigChange) {
		return func(error) {}
	}
	p, broken := fsm.Decode(entry)
	// A member sends an entry again if the wait has failed. The leader of the first attempt has the event.
	if _, repeated := s.State.Outcome(p.ID); broken != nil || repeated {
		return func(error) {}
	}
	event := s.Audit.eventOf(ctx, Permission{}, p.Command)
	event.forwarded = true
	endEvent := event.watch(s.State, p.ID)
	return func(err error) { _, _ = endEvent(err) } // the member that proposed reads the result from its own state
}
