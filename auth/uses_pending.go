package auth

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"jeton/fsm"
)

// This file, with uses_*.go, records when tokens and trusts were last used, to the hour and with few entries in
// the log.

const (
	// maxPendingBytes limits the uses of one budget that wait to be recorded: about 100,000. The use of
	// a further token is not recorded until it is used again later.
	maxPendingBytes = 20 << 20
	// useOverhead is what a pending use takes besides its names.
	useOverhead = 160
	// maxNotedUses limits one proposal. That many tokens fit into one log entry even with
	// the longest names.
	maxNotedUses = 1000
	// maxRewritten limits the bytes of the tokens in one proposal, because noting a use copies the token.
	maxRewritten = 1 << 20
	// manyUses is how many pending uses are worth recording at once.
	manyUses = 4 * maxNotedUses
)

// uses has the tokens that were used on this node in an hour that the state does not have
// yet.
type uses struct {
	budgetOf func(account string) string

	mu      sync.RWMutex
	pending map[fsm.TokenKey]use
	bytes   map[string]int // by budget
	many    chan struct{}  // see useRecorder.Many
}

type use struct {
	id     string // of the token
	hour   int64  // its beginning, in Unix milliseconds
	budget string
}

func sizeOf(key fsm.TokenKey) int { return useOverhead + len(key.Account) + len(key.Name) }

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
	// These are parts of a record, which they would keep in memory after it was replaced.
	key, id = fsm.TokenKey{Account: strings.Clone(key.Account), Name: strings.Clone(key.Name)}, strings.Clone(id)
	budget := u.budgetOf(key.Account)
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.pending == nil {
		u.pending, u.bytes = map[fsm.TokenKey]use{}, map[string]int{}
	}
	if known, there = u.pending[key]; there {
		u.bytes[known.budget] -= sizeOf(key)
	} else if u.bytes[budget]+sizeOf(key) > maxPendingBytes {
		return false
	}
	u.pending[key] = use{id, hour, budget}
	u.bytes[budget] += sizeOf(key)
	if len(u.pending)%manyUses == 0 {
		u.hurry()
	}
	return true
}

// hurry signals useRecorder.Many.
func (u *uses) hurry() {
	select {
	case u.many <- struct{}{}:
	default:
	}
}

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
	key := fsm.TokenKey{Account: done.Account, Name: done.Name}
	if known, there := u.pending[key]; there && known.id == done.ID && known.hour == done.At {
		delete(u.pending, key)
		u.bytes[known.budget] -= sizeOf(key)
	}
	if len(u.pending) == 0 {
		u.pending, u.bytes = nil, nil // a map never shrinks
	}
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
