package auth

import (
	"cmp"
	"context"
	"crypto/rand"

	"jeton/cluster/peer"
	"jeton/fsm"
)

// revokeAll implements Permission.RevokeAll. Its commands grant and store nothing, and so need no fsm.Guard.
func (p *proposer) revokeAll(ctx context.Context, perm Permission, commands []fsm.Command, scope Revocations) ([]fsm.Code, error) {
	p.audit.flush(ctx) // successive batches could overflow the audit queue
	_, _, err := p.authorizeAgain(ctx, perm)
	if err == nil {
		err = p.requireLevel(ctx, fsm.OldestLevel)
	}
	if err != nil {
		return nil, err
	}
	state, ids, entries := p.state.Current(), make([]string, len(commands)), make([][]byte, len(commands))
	for i, c := range commands {
		ids[i] = rand.Text()
		if entries[i], err = fsm.Encode(fsm.Proposal{ID: ids[i], Seen: state.Index(), Command: c}); err != nil {
			return nil, err
		}
	}
	endEvents := make([]func(error) (fsm.Outcome, error), len(commands))
	for i, c := range commands {
		endEvents[i] = p.audit.eventOf(ctx, perm, c).watch(p.state, ids[i])
	}
	confirmation, logErr := revokeEntries(ctx, p.log, entries)
	codes, last := make([]fsm.Code, len(commands)), uint64(0)
	for i, c := range commands {
		outcome, failure := endEvents[i](logErr)
		p.warner.NoteCertificates(ctx, state, c, outcome.Code)
		codes[i], last, err = outcome.Code, max(last, outcome.Index), cmp.Or(err, failure)
	}
	if err != nil {
		return nil, err
	}
	p.acknowledged.Store(last)
	ReportOf(ctx).confirmed(confirmation)
	return codes, p.warnAbout(ctx, perm, Revocation{Scope: scope, Index: last, Confirmation: confirmation})
}

// BatchLog is a Log that can commit several revocations with one barrier.
type BatchLog interface {
	// RevokeAll is Revoke for several entries, in any term. After ErrOutcomeUnknown, any of them may be applied.
	RevokeAll(ctx context.Context, entries [][]byte) (peer.Confirmation, error)
}

func revokeEntries(ctx context.Context, log Log, entries [][]byte) (confirmation peer.Confirmation, err error) {
	if log, batches := log.(BatchLog); batches {
		return log.RevokeAll(ctx, entries)
	}
	for i := 0; i < len(entries) && err == nil; i++ {
		if confirmation, err = log.Revoke(ctx, peer.AnyTerm, entries[i]); err != nil && i > 0 {
			err = ErrOutcomeUnknown
		}
	}
	return confirmation, err
}
