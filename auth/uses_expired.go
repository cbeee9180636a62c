package auth

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"jeton/fsm"
)

const (
	// StillSentFor is how long an expired token counts as being sent. It covers a nightly job.
	StillSentFor = 26 * time.Hour
	// maxExpired bounds the tokens of one budget.
	maxExpired = 100
)

// expiredUses has the expired tokens that callers still send to this node. It is only in memory, because such a
// request is no use of the token. The zero value is empty.
type expiredUses struct {
	mu       sync.Mutex
	byBudget map[string]map[fsm.TokenKey]attempt
}

type attempt struct {
	at      time.Time
	expires int64 // tells the value that was sent from a later one
}

// Note records that a caller has sent the right secret of an expired token.
func (e *expiredUses) Note(t *fsm.ServiceToken, budget string, now time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.byBudget == nil {
		e.byBudget = map[string]map[fsm.TokenKey]attempt{}
	}
	if e.byBudget[budget] == nil {
		e.byBudget[strings.Clone(budget)] = map[fsm.TokenKey]attempt{}
	}
	tokens, key := e.byBudget[budget], fsm.TokenKey{Account: strings.Clone(t.Account), Name: strings.Clone(t.Name)}
	if _, known := tokens[key]; !known && len(tokens) >= maxExpired { // the oldest entry must not hide a new one
		delete(tokens, slices.MinFunc(slices.Collect(maps.Keys(tokens)), func(a, b fsm.TokenKey) int { return tokens[a].at.Compare(tokens[b].at) }))
	}
	tokens[key] = attempt{now, t.Expires}
}

// List returns the tokens that are still being sent. It forgets those that were renewed or deleted since.
func (e *expiredUses) List(state *fsm.State, now time.Time) (list []fsm.TokenKey) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, tokens := range e.byBudget {
		for key, last := range tokens {
			if t, exists := state.ServiceToken(key.Account, key.Name); exists && t.Expires == last.expires && now.Sub(last.at) < StillSentFor {
				list = append(list, key)
			} else {
				delete(tokens, key)
			}
		}
	}
	maps.DeleteFunc(e.byBudget, func(_ string, tokens map[fsm.TokenKey]attempt) bool { return len(tokens) == 0 })
	return list
}
