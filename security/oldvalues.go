package security

import (
	"context"
	"slices"
	"time"

	"jeton/fsm"
)

// noteUse notes that a caller has authenticated with a service token or an imported key, and
// whether it presented the old value of a rotation.
func (a *authenticator) noteUse(who Identity) {
	t, now := who.serviceToken, a.now()
	a.uses.note(t, now)
	if t.Previous == nil || *who.secret != t.Previous.Hash || t.Previous.LastUsed >= now.Truncate(time.Hour).UnixMilli() {
		return
	}
	pending, id := &a.oldKeyUses, t.ID // a cluster of level 3 can record these
	if _, imported := t.ImportedSum(); !imported {
		pending, id = &a.oldValues, t.OldValueID()
	}
	// The first use decides whether anybody is warned, and a grace period may be short.
	if pending.noteAt(fsm.TokenKey{Account: t.Account, Name: t.Name}, id, t.Previous.LastUsed, now) && t.Previous.LastUsed == 0 {
		a.uses.hurry()
	}
}

// recordOldValues proposes the pending uses of old values. They stay pending until the cluster
// has reached the level that can record them.
func (s *Service) recordOldValues(ctx context.Context) error {
	state, pending := s.state.Current(), &s.authenticator.oldValues
	unrecorded := pending.unrecorded(func(use fsm.TokenUse) bool {
		t, ok := state.ServiceToken(use.Account, use.Name)
		return ok && t.OldValueUsedAt(use)
	})
	if state.Level() < fsm.OldValuesLevel {
		return nil
	}
	for some := range slices.Chunk(unrecorded, maxNotedUses) {
		if err := s.recordUses(ctx, pending, some, &fsm.NoteTokenUses{OldValues: some}); err != nil {
			return err
		}
	}
	return nil
}

// OldValueInUse reports whether a caller will probably fail when the grace period of the token's
// last rotation ends. The old value must have been used since the rotation. It stops counting once
// the new value has been used later, and a whole hour has passed without a use of the old one.
func OldValueInUse(t *fsm.ServiceToken, now time.Time) bool {
	old := t.Previous
	if old == nil || old.Until <= now.UnixMilli() || old.LastUsed == 0 {
		return false
	}
	return old.LastUsed >= t.LastUsed || now.Sub(time.UnixMilli(old.LastUsed)) < 2*time.Hour
}
