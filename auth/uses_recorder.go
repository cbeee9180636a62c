package auth

import (
	"context"
	"iter"
	"time"

	"jeton/fsm"
)

// useRecorder has the uses on this node that the state does not have yet.
type useRecorder struct {
	tokens, trusts uses
	oldKeyUses     uses // of imported keys in their grace period
	oldValues      uses // of other previous secrets
}

// newUseRecorder returns a useRecorder without any uses. budgetOf names the budget of an account.
func newUseRecorder(budgetOf func(account string) string) *useRecorder {
	r := &useRecorder{tokens: uses{many: make(chan struct{}, 1)}}
	for _, u := range []*uses{&r.tokens, &r.trusts, &r.oldKeyUses, &r.oldValues} {
		u.budgetOf = budgetOf
	}
	return r
}

// Many receives a value when Record should be called before its time.
func (r *useRecorder) Many() <-chan struct{} { return r.tokens.many }

// NoteToken notes that a caller has authenticated with a service token or an imported key, and
// whether it presented the old value of a rotation.
func (r *useRecorder) NoteToken(t *fsm.ServiceToken, presented fsm.Sensitive, now time.Time) {
	r.tokens.note(t, now)
	if t.Previous == nil || presented != t.Previous.Hash || t.Previous.LastUsed >= now.Truncate(time.Hour).UnixMilli() {
		return
	}
	// A request that crosses its program's own renewal does not show a program that needs a new value.
	if renewal := t.Renewal; renewal != nil && now.UnixMilli() < renewal.At+min(renewal.Lifetime/1000, time.Minute.Milliseconds()) {
		return
	}
	pending, id := &r.oldKeyUses, t.ID // a cluster of level 3 can record these
	if _, imported := t.ImportedSum(); !imported {
		pending, id = &r.oldValues, t.OldValueID()
	}
	// The first use decides whether anybody is warned, and a grace period may be short.
	if pending.noteAt(fsm.TokenKey{Account: t.Account, Name: t.Name}, id, t.Previous.LastUsed, now) && t.Previous.LastUsed == 0 {
		r.tokens.hurry()
	}
}

// NoteTrust records a use. It is as fast as that of a token.
func (r *useRecorder) NoteTrust(t *fsm.Trust, now time.Time) {
	r.trusts.noteAt(fsm.TokenKey{Account: t.Account, Name: t.Name}, t.ID, t.LastUsed, now)
}

// Record proposes the pending uses, and then drops them. Those of old values stay pending until the
// cluster has reached the level that can record them.
func (r *useRecorder) Record(ctx context.Context, state *fsm.Machine, propose func(context.Context, fsm.Command) (fsm.Code, error)) error {
	ofToken := func(isNews func(*fsm.ServiceToken, fsm.TokenUse) bool) func(fsm.TokenUse) bool {
		return func(use fsm.TokenUse) bool {
			t, ok := state.Current().ServiceToken(use.Account, use.Name)
			return ok && isNews(t, use)
		}
	}
	tokens := r.tokens.unrecorded(ofToken(func(t *fsm.ServiceToken, use fsm.TokenUse) bool { return t.ID == use.ID && t.LastUsed < use.At }))
	oldKeys := r.oldKeyUses.unrecorded(ofToken((*fsm.ServiceToken).OldKeyUsedAt))
	oldValues := r.oldValues.unrecorded(ofToken((*fsm.ServiceToken).OldValueUsedAt))
	trusts := r.trusts.unrecorded(func(use fsm.TokenUse) bool {
		t, ok := state.Current().Trust(use.Account, use.Name)
		return ok && t.ID == use.ID && t.LastUsed < use.At
	})
	for _, kind := range []struct {
		pending *uses
		news    []fsm.TokenUse
		command func([]fsm.TokenUse) *fsm.NoteTokenUses
	}{
		{&r.tokens, tokens, func(some []fsm.TokenUse) *fsm.NoteTokenUses { return &fsm.NoteTokenUses{Uses: some} }},
		{&r.oldKeyUses, oldKeys, func(some []fsm.TokenUse) *fsm.NoteTokenUses { return &fsm.NoteTokenUses{OldKeys: some} }},
		{&r.trusts, trusts, func(some []fsm.TokenUse) *fsm.NoteTokenUses { return &fsm.NoteTokenUses{Trusts: some} }},
		{&r.oldValues, oldValues, func(some []fsm.TokenUse) *fsm.NoteTokenUses { return &fsm.NoteTokenUses{OldValues: some} }},
	} {
		for some := range batches(state, kind.news) {
			if _, err := propose(ctx, kind.command(some)); err != nil {
				return err
			}
			for _, use := range some {
				kind.pending.drop(use)
			}
		}
	}
	return nil
}

// batches divides uses among short steps of the log.
func batches(state *fsm.Machine, all []fsm.TokenUse) iter.Seq[[]fsm.TokenUse] {
	return func(yield func([]fsm.TokenUse) bool) {
		first, rewritten := 0, 0
		for i, use := range all {
			if t, isToken := state.Current().ServiceToken(use.Account, use.Name); isToken {
				rewritten += len(t.Metadata)
				for _, role := range t.Roles {
					rewritten += len(role)
				}
			}
			if i+1 == len(all) || i+1-first == maxNotedUses || rewritten >= maxRewritten {
				if !yield(all[first : i+1]) {
					return
				}
				first, rewritten = i+1, 0
			}
		}
	}
}
