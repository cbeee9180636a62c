// Package guarduses sums up the requests that guards have admitted from their caches, for the audit log.
// Guards report them every two seconds, and a line for each report would soon push older events out.
package guarduses

import (
	"maps"
	"slices"
	"sync"
	"time"

	"jeton/auth/audit"
	"jeton/internal/system/longlock"
	"jeton/protect/lending"
)

const (
	// Lag is more than the time from a request to its report: a guard reports with its first renewal after two
	// seconds, and renews within its lease of two more.
	Lag = 4 * time.Second
	// period is how long requests are summed up. A search allows for lines that are a minute out of order.
	period = 30 * time.Second
	// maxSums bounds the sums of one budget in a period, at about 16 MiB.
	maxSums = 30_000
	// burst is how many events are queued at a time. It is well below the capacity of the log's queue.
	burst = 1000
	// burstAddresses is how many addresses are queued at a time. They take up to 1.3 MB.
	burstAddresses = 30_000
)

// Key says which requests are summed up together.
type Key struct {
	Service, Rule, Account string
	TokenName, TokenType   string
	Previous               bool // the value from before the token's last rotation
}

// sum is what the Log knows about the requests of one Key.
type sum struct {
	audit.Summary
	addresses audit.GuardAddresses
}

// usage is what one budget has been charged in a period.
type usage struct{ sums, addresses int }

// Log has the sums that the audit log does not have yet.
type Log struct {
	record func(audit.Event)
	drain  func()

	mu      sync.Mutex
	sums    map[Key]*sum
	budgets map[string]usage

	flushing longlock.Mutex // makes Flush wait for the sums that another Flush has taken
}

// New returns an empty Log. record writes an event, and drain waits until the recorded ones are written.
func New(record func(audit.Event), drain func()) *Log { return &Log{record: record, drain: drain} }

// Add counts requests that a guard has just reported. budget is that of their service.
func (l *Log) Add(k Key, budget string, count int64, from lending.Addresses, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, known := l.sums[k]
	used := l.budgets[budget]
	if !known && used.sums >= maxSums {
		l.add(Key{Service: k.Service}, count, now.Add(-Lag), now)
		return
	}
	if !known {
		used.sums++
	}
	l.add(k, count, now.Add(-Lag), now).addAddresses(from, &used)
	l.budgets[budget] = used
}

// add extends a sum. One without an account is about missing reports. The caller holds l.mu.
func (l *Log) add(k Key, count int64, from, to time.Time) *sum {
	if l.sums == nil {
		l.sums, l.budgets = map[Key]*sum{}, map[string]usage{}
		time.AfterFunc(period, l.Flush)
	}
	s := l.sums[k]
	if s == nil {
		s = new(sum)
		l.sums[k] = s
	} else if s.From.Before(from) {
		from = s.From
	}
	s.Summary = audit.Summary{Count: s.Count + count, From: from, To: to, Missing: k.Account == ""}
	return s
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
			l.write(Key{Service: service}, &sum{Summary: audit.Summary{From: since[service], To: now, Missing: true}})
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
		queued := 0
		for _, k := range keys {
			l.write(k, sums[k])
			if queued += len(sums[k].addresses.Claimed); queued >= burstAddresses {
				l.drain()
				queued = 0
			}
		}
		l.drain()
	}
}

func (l *Log) write(k Key, s *sum) {
	l.record(audit.Event{
		Kind: audit.AccessGranted, Time: s.To, Summary: &s.Summary, GuardAddresses: s.addresses,
		User:           audit.User{Name: k.Account},
		Authentication: audit.Authentication{TokenName: k.TokenName, TokenType: k.TokenType, Previous: k.Previous},
		Origin:         audit.Origin{Type: audit.OriginLocal},
		Gateway:        audit.Gateway{Service: k.Service, Rule: k.Rule},
	})
}
