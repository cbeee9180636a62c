// Package guarduses sums up the requests that guards have admitted from their caches, for the audit log.
// Guards report them every two seconds, and a line for each report would soon push older events out.
package guarduses

import (
	"maps"
	"slices"
	"sync"
	"time"

	"jeton/internal/system/longlock"
	"jeton/security/audit"
)

const (
	// Lag is more than the time from a request to its report: a guard reports with its first renewal after two
	// seconds, and renews within its lease of two more.
	Lag = 4 * time.Second
	// period is how long requests are summed up. A search allows for lines that are a minute out of order.
	period = 30 * time.Second
	// maxSums bounds the sums of one budget in a period, at about 12 MiB.
	maxSums = 30_000
	// burst is how many events are queued at a time. It is well below the capacity of the log's queue.
	burst = 1000
)

// Key says which requests are summed up together.
type Key struct {
	Service, Rule, Account string
	TokenName, TokenType   string
	Previous               bool // the value from before the token's last rotation
}

// Log has the sums that the audit log does not have yet.
type Log struct {
	record func(audit.Event)
	drain  func()

	mu      sync.Mutex
	sums    map[Key]audit.Summary
	budgets map[string]int // how many of the sums each has

	flushing longlock.Mutex // makes Flush wait for the sums that another Flush has taken
}

// New returns an empty Log. record writes an event, and drain waits until the recorded ones are written.
func New(record func(audit.Event), drain func()) *Log { return &Log{record: record, drain: drain} }

// Add counts requests that a guard has just reported. budget is that of their service.
func (l *Log) Add(k Key, budget string, count int64, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, known := l.sums[k]
	if !known && l.budgets[budget] >= maxSums {
		l.add(Key{Service: k.Service}, count, now.Add(-Lag), now)
		return
	}
	if l.add(k, count, now.Add(-Lag), now); !known {
		l.budgets[budget]++
	}
}

// add extends a sum. One without an account is about missing reports. The caller holds l.mu.
func (l *Log) add(k Key, count int64, from, to time.Time) {
	if l.sums == nil {
		l.sums, l.budgets = map[Key]audit.Summary{}, map[string]int{}
		time.AfterFunc(period, l.Flush)
	}
	sum, known := l.sums[k]
	if known && sum.From.Before(from) {
		from = sum.From
	}
	l.sums[k] = audit.Summary{Count: sum.Count + count, From: from, To: to, Missing: k.Account == ""}
}

// Missing records that the log lacks requests that a guard may have admitted since a time. The count is 0 if
// it is unknown, and the service is "" if it may be any.
func (l *Log) Missing(service string, count int64, since, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.add(Key{Service: service}, count, since, now)
}

// WriteMissing is Missing for several services, with a time for each. It returns when the audit log has the gaps.
func (l *Log) WriteMissing(since map[string]time.Time, now time.Time) {
	for services := range slices.Chunk(slices.Sorted(maps.Keys(since)), burst) {
		for _, service := range services {
			l.write(Key{Service: service}, audit.Summary{From: since[service], To: now, Missing: true})
		}
		l.drain()
	}
}

// Flush returns when the audit log has everything that was added before.
func (l *Log) Flush() {
	l.flushing.Lock()
	defer l.flushing.Unlock()
	l.mu.Lock()
	sums := l.sums
	l.sums, l.budgets = nil, nil
	l.mu.Unlock()
	oldestFirst := slices.SortedFunc(maps.Keys(sums), func(a, b Key) int { return sums[a].To.Compare(sums[b].To) })
	for keys := range slices.Chunk(oldestFirst, burst) {
		for _, k := range keys {
			l.write(k, sums[k])
		}
		l.drain()
	}
}

func (l *Log) write(k Key, sum audit.Summary) {
	l.record(audit.Event{
		Kind: audit.AccessGranted, Time: sum.To, Summary: &sum,
		User:           audit.User{Name: k.Account},
		Authentication: audit.Authentication{TokenName: k.TokenName, TokenType: k.TokenType, Previous: k.Previous},
		Origin:         audit.Origin{Type: audit.OriginLocal},
		Gateway:        audit.Gateway{Service: k.Service, Rule: k.Rule},
	})
}
