package protect

import (
	"maps"
	"sync"
	"time"
)

// All guards that one budget may have at a node can start together, and can get new certificates within ten seconds.
const (
	burst    = 2000
	interval = 10 * time.Second / burst
)

// signatureLimiter bounds the signatures for each budget, with a token bucket. The zero value is ready for use.
type signatureLimiter struct {
	mu sync.Mutex
	// fullAt says when the bucket of each budget is full again. A full bucket needs no entry.
	fullAt map[string]time.Time
}

// Allow reports whether a guard of the budget may have a certificate now.
func (l *signatureLimiter) Allow(budget string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fullAt == nil {
		l.fullAt = map[string]time.Time{}
	}
	now := time.Now()
	maps.DeleteFunc(l.fullAt, func(_ string, at time.Time) bool { return !at.After(now) })
	debt := max(0, l.fullAt[budget].Sub(now)) + interval
	if debt > burst*interval {
		return false
	}
	l.fullAt[budget] = now.Add(debt)
	return true
}
