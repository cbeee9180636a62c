package security

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"jeton/fsm"
)

const (
	// maxPendingUses limits the tokens whose use waits to be recorded. The use of a
	// further token is not recorded until it is used again later.
	maxPendingUses = 100_000
	// maxNotedUses limits one proposal. That many tokens fit into one log entry even with
	// the longest names.
	maxNotedUses = 1000
	// manyUses is how many pending uses are worth recording at once.
	manyUses = 4 * maxNotedUses
)

// uses has the tokens that were used on this node in an hour that the state does not have
// yet.
type uses struct {
	mu      sync.RWMutex
	pending map[fsm.TokenKey]use
	many    chan struct{} // see ManyUses
}

type use struct {
	id   string // of the token
	hour int64  // its beginning, in Unix milliseconds
}

// note records a use. It is called for each authentication, so it is fast if the token's
// hour is already recorded, and allocates only once per token and hour.
func (u *uses) note(t *fsm.ServiceToken, now time.Time) {
	u.noteAt(fsm.TokenKey{Account: t.Account, Name: t.Name}, t.ID, t.LastUsed, now)
}

// noteAt is note for a token or a trust whose record has this id and this last use. It reports
// whether the use became pending.
func (u *uses) noteAt(key fsm.TokenKey, id string, lastUsed int64, now time.Time) bool {
	hour := now.Truncate(time.Hour).UnixMilli()
	if lastUsed >= hour {
		return false
	}
	u.mu.RLock()
	known, there := u.pending[key]
	u.mu.RUnlock()
	if there && known.id == id && known.hour >= hour {
		return false
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if !there && len(u.pending) >= maxPendingUses {
		return false
	}
	if u.pending == nil {
		u.pending = map[fsm.TokenKey]use{}
	}
	u.pending[key] = use{id, hour}
	if len(u.pending)%manyUses == 0 {
		u.hurry()
	}
	return true
}

// hurry signals ManyUses.
func (u *uses) hurry() {
	select {
	case u.many <- struct{}{}:
	default:
	}
}

// ManyUses receives a value when NoteUses should be called before its time. Pending uses keep
// replaced records in memory, and at the start of an hour every token in use has one.
func (s *Service) ManyUses() <-chan struct{} { return s.uses.many }

// list returns the pending uses, in the order of their tokens' names. They stay pending until they
// are dropped.
func (u *uses) list() []fsm.TokenUse {
	u.mu.RLock()
	list := make([]fsm.TokenUse, 0, len(u.pending))
	for key, use := range u.pending {
		list = append(list, fsm.TokenUse{Account: key.Account, Name: key.Name, ID: use.id, At: use.hour})
	}
	u.mu.RUnlock()
	slices.SortFunc(list, func(a, b fsm.TokenUse) int {
		return cmp.Or(cmp.Compare(a.Account, b.Account), cmp.Compare(a.Name, b.Name))
	})
	return list
}

// drop removes a pending use, but not a later one of the same token.
func (u *uses) drop(done fsm.TokenUse) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if key := (fsm.TokenKey{Account: done.Account, Name: done.Name}); u.pending[key] == (use{done.ID, done.At}) {
		delete(u.pending, key)
	}
	if len(u.pending) == 0 {
		u.pending = nil // a map never shrinks
	}
}

// NoteUses proposes the uses of tokens and trusts on this node that the state does not have yet,
// up to 1000 in one entry. After an error, the next call proposes them again.
func (s *Service) NoteUses(ctx context.Context) error {
	tokens := s.uses.unrecorded(func(use fsm.TokenUse) bool {
		t, ok := s.state.Current().ServiceToken(use.Account, use.Name)
		return ok && t.ID == use.ID && t.LastUsed < use.At
	})
	for some := range slices.Chunk(tokens, maxNotedUses) {
		if err := s.recordUses(ctx, s.uses, some, &fsm.NoteTokenUses{Uses: some}); err != nil {
			return err
		}
	}
	oldKeys := s.authenticator.oldKeyUses.unrecorded(func(use fsm.TokenUse) bool {
		t, ok := s.state.Current().ServiceToken(use.Account, use.Name)
		return ok && t.OldKeyUsedAt(use)
	})
	for some := range slices.Chunk(oldKeys, maxNotedUses) {
		if err := s.recordUses(ctx, &s.authenticator.oldKeyUses, some, &fsm.NoteTokenUses{OldKeys: some}); err != nil {
			return err
		}
	}
	trusts := s.trustUses.unrecorded(func(use fsm.TokenUse) bool {
		t, ok := s.state.Current().Trust(use.Account, use.Name)
		return ok && t.ID == use.ID && t.LastUsed < use.At
	})
	for some := range slices.Chunk(trusts, maxNotedUses) {
		if err := s.recordUses(ctx, &s.trustUses.uses, some, &fsm.NoteTokenUses{Trusts: some}); err != nil {
			return err
		}
	}
	return s.recordOldValues(ctx)
}

// unrecorded returns the pending uses that are news to the state, and drops the others.
func (u *uses) unrecorded(isNews func(fsm.TokenUse) bool) []fsm.TokenUse {
	return slices.DeleteFunc(u.list(), func(use fsm.TokenUse) bool {
		needless := !isNews(use)
		if needless {
			u.drop(use)
		}
		return needless
	})
}

// recordUses proposes c, which has some of the pending uses, and then drops those.
func (s *Service) recordUses(ctx context.Context, pending *uses, some []fsm.TokenUse, c *fsm.NoteTokenUses) error {
	if _, _, err := s.Propose(ctx, c); err != nil {
		return err
	}
	for _, use := range some {
		pending.drop(use)
	}
	clear(some) // their texts keep the replaced records in memory
	return nil
}

const (
	// maxPurged bounds the records of one purge.
	maxPurged = 500
	// keptExpired is how long an expired service token is kept, so that listings show it.
	keptExpired = 7 * 24 * time.Hour
	// replacementMargin allows for nodes whose clocks differ: on one of them
	// refreshWindow may not have ended yet.
	replacementMargin = refreshWindow
	// usedJWTMargin allows for such nodes, and for an exchange that is still on its way into the
	// log: if the record were dropped first, the JWT could be used again.
	usedJWTMargin = 10 * time.Minute
)

// Purge drops up to 500 expired records in one entry; more is true if there may be
// others. It only frees memory: expired credentials are refused anyway. The leader calls
// it.
func (s *Service) Purge(ctx context.Context) (more bool, err error) {
	c := overdue(s.state.Current(), s.now())
	named := len(c.OAuthTokens) + len(c.ReplacementPairs) + len(c.ServiceTokens) + len(c.UsedJWTs)
	if named == 0 {
		return false, nil
	}
	if _, _, err := s.Propose(ctx, c); err != nil {
		return false, err
	}
	return named == maxPurged, nil
}

// overdue lists expired records, the oldest OAuth tokens first.
func overdue(state *fsm.State, now time.Time) *fsm.PurgeExpired {
	c := &fsm.PurgeExpired{
		Now:                    now.UnixMilli(),
		ReplacementPairsBefore: now.Add(-refreshWindow - replacementMargin).UnixMilli(),
		ServiceTokensBefore:    now.Add(-keptExpired).UnixMilli(),
	}
	room := maxPurged
	// Check all tokens: one without a refresh token expires long before older ones that
	// have one.
	for t := range first(&room, state.OAuthTokens(), func(t *fsm.OAuthToken) bool { return t.Until <= c.Now }) {
		c.OAuthTokens = append(c.OAuthTokens, t.ID)
	}
	for t := range first(&room, state.ReplacementPairs(), func(t *fsm.ReplacementPair) bool { return t.At < c.ReplacementPairsBefore }) {
		c.ReplacementPairs = append(c.ReplacementPairs, t.ID)
	}
	for t := range first(&room, state.AllServiceTokens(), func(t fsm.ServiceToken) bool {
		return t.Expires != 0 && t.Expires < c.ServiceTokensBefore
	}) {
		c.ServiceTokens = append(c.ServiceTokens, fsm.TokenKey{Account: t.Account, Name: t.Name})
	}
	usedBefore := now.Add(-usedJWTMargin).UnixMilli()
	for u := range first(&room, state.UsedJWTs(), func(u *fsm.UsedJWT) bool { return u.Until < usedBefore }) {
		c.UsedJWTs = append(c.UsedJWTs, u.Digest)
	}
	return c
}

// first yields up to room of the records for which over is true, and reduces room by
// their number.
func first[T any](room *int, records iter.Seq[T], over func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		for t := range records {
			if *room == 0 {
				return
			}
			if !over(t) {
				continue
			}
			*room--
			if !yield(t) {
				return
			}
		}
	}
}
