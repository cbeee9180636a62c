package auth

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"sync/atomic"
	"time"

	"jeton/auth/budget"
	"jeton/auth/replica"
	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/capacity"
)

// proposer makes all changes to the cluster's state: it commits commands to the log.
type proposer struct {
	log       Log
	peers     Peers
	state     *fsm.Machine
	replica   *replica.Replica
	audit     *AuditTrail
	directory *Directory
	// acknowledged is an index whose barrier has ended. That covers all earlier revocations too.
	acknowledged *atomic.Uint64
	space        *logSpace
	memory       *capacity.MemoryWatch
	reached      func() time.Time // see TimeBounds
	asNode       Permission       // for barriers, the uses of credentials, and the keys of issuers
	warner       Warner
}

func (p *proposer) propose(ctx context.Context, perm Permission, term uint64, c fsm.Command) (code fsm.Code, again bool, err error) {
	if err := AddCondition(ctx, c); err != nil {
		return "", false, err
	}
	for {
		guard, change, err := p.authorizeAgain(ctx, perm)
		if err != nil {
			return "", false, err
		}
		before, event := p.state.Current(), p.audit.eventOf(ctx, perm, c)
		var see func(fsm.Applied)
		if event.needsWatch() {
			see = event.see
		}
		code, again, err = p.carryOut(ctx, perm, term, c, guard, change, see)
		switch {
		case (code == fsm.Outdated || code == fsm.OverBudget) && again:
			code, err = "", ErrOutcomeUnknown
		case code == fsm.Outdated:
			continue // this node's state now has the change that came first
		case code == fsm.OverBudget:
			state := p.state.Current()
			after, _ := state.Try(c)
			if err := p.directory.CheckBudget(state, after, change); err != nil {
				return "", false, err
			}
			continue // there is room by now
		case err == nil:
			p.directory.WarnAboutBudget(ctx, before, p.state.Current(), change)
		}
		event.finish(code, again, err)
		return code, again, err
	}
}

// authorizeAgain checks everything that the caller was authorized for. It returns the guard that
// a delegated change needs, if any, and what the budgets bound.
func (p *proposer) authorizeAgain(ctx context.Context, perm Permission) (guard *fsm.Guard, change budget.Change, err error) {
	who, claims := perm.who, perm.claims
	for _, action := range perm.actions {
		if err := checkAction(ctx, p.replica, who, action); err != nil {
			p.audit.Access(ctx, who, action, err)
			return nil, change, err
		}
	}
	if claims == nil {
		return nil, change, nil
	}
	now, state, err := checkClaims(ctx, p.replica, p.directory, who, claims)
	if refused, ok := errors.AsType[*PermissionError](err); ok {
		p.audit.Access(ctx, who, refused.Action, err)
	}
	if err != nil {
		return nil, change, err
	}
	guard, change = guardOf(state, now, claims), BoundedChange(now, claims...)
	if bounds := p.directory.Budgets(state).Bounds(state, change); bounds != nil {
		guard = cmp.Or(guard, state.Guard(nil, nil))
		guard.Bounds = bounds
	}
	return guard, change, nil
}

// carryOut commits a command. see, if not nil, watches its proposals.
func (p *proposer) carryOut(ctx context.Context, perm Permission, term uint64, c fsm.Command, guard *fsm.Guard, change budget.Change, see func(fsm.Applied)) (code fsm.Code, again bool, err error) {
	if err := p.requireLevel(ctx, fsm.LevelOf(c)); err != nil {
		return "", false, err
	}
	for {
		proposal := fsm.Proposal{ID: rand.Text(), Seen: p.state.Index(), Command: c, Guard: guard}
		entry, err := fsm.Encode(proposal)
		if errors.Is(err, fsm.ErrTooLarge) {
			return "", again, ErrTooLarge
		}
		if err != nil {
			return "", again, err
		}
		var before atomic.Pointer[fsm.State]
		if see != nil || fsm.Revokes(c) {
			defer p.state.Watch(proposal.ID, func(a fsm.Applied) {
				if before.Store(a.Before); see != nil {
					see(a)
				}
			})()
		}
		confirmation, err := p.commit(ctx, term, c, change, entry)
		if err != nil {
			if again {
				err = ErrOutcomeUnknown
			}
			return "", again, err
		}
		outcome, known := p.state.Outcome(proposal.ID)
		if known && fsm.Revokes(c) {
			p.acknowledged.Store(outcome.Index)
		}
		switch {
		case !known:
			return "", again, ErrOutcomeUnknown
		case outcome.Code != fsm.Forgotten && fsm.Revokes(c):
			p.warner.NoteCertificates(ctx, p.state.Current(), c, outcome.Code)
			revocation := Revocation{Command: c, Code: outcome.Code, Before: before.Load(), Index: outcome.Index, Confirmation: confirmation}
			return outcome.Code, again, p.warnAbout(ctx, perm, revocation)
		case outcome.Code != fsm.Forgotten:
			return outcome.Code, again, nil
		}
		// This node was so far behind that its proposal looked like an old one. Commit
		// has waited for its state, so the next proposal will be recent.
		again = true
	}
}

// commit commits the entry. One that revokes something also waits until no member
// can still accept what was revoked.
func (p *proposer) commit(ctx context.Context, term uint64, c fsm.Command, change budget.Change, entry []byte) (peer.Confirmation, error) {
	large := p.space.isLarge(c, change, len(entry))
	if large {
		done, err := acquire(ctx, p.space.inFlight, len(entry))
		if err != nil {
			return peer.Confirmation{}, err
		}
		defer done()
	}
	if err := p.space.check(c, change, large); err != nil {
		return peer.Confirmation{}, err
	}
	if err := checkGrowth(p.memory, p.state.Current(), c, change); err != nil {
		return peer.Confirmation{}, err
	}
	if !fsm.Revokes(c) {
		return peer.Confirmation{}, p.log.Commit(ctx, term, entry)
	}
	confirmation, err := p.log.Revoke(ctx, term, entry)
	if err == nil {
		ReportOf(ctx).confirmed(confirmation)
	}
	return confirmation, err
}
