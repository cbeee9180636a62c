package protect

import (
	"maps"
	"slices"
	"sync"
	"time"

	"jeton/auth/audit"
	"jeton/internal/system/longlock"
	"jeton/protect/lending"
)

// This file, with guards_uses_*.go, sums up the requests that guards have admitted from their caches, for the audit
// log. Guards report them every two seconds, and a line for each report would soon push older events out.

const (
	// useLag is more than the time from a request to its report: a guard reports with its first renewal after two
	// seconds, and renews within its lease of two more.
	useLag = 4 * time.Second
	// period is how long requests are summed up. A search allows for lines that are a minute out of order.
	period = 30 * time.Second
	// maxSums bounds the sums of one budget in a period, at about 16 MiB.
	maxSums = 30_000
	// useBurst is how many events are queued at a time. It is well below the capacity of the log's queue.
	useBurst = 1000
	// burstAddresses is how many addresses are queued at a time. They take up to 1.3 MB.
	burstAddresses = 30_000
)

// useKey says which requests are summed up together.
type useKey struct {
	Service, Rule, Account string
	TokenName, TokenType   string
	Previous               bool // the value from before the token's last rotation
}

// useSum is what the useLog knows about the requests of one useKey.
type useSum struct {
	audit.Summary
	addresses audit.GuardAddresses
}

// usage is what one budget has been charged in a period.
type usage struct{ sums, addresses int }

// useLog has the sums that the audit log does not have yet.
type useLog struct {
	record func(audit.Event)
	drain  func()

	mu      sync.Mutex
	sums    map[useKey]*useSum
	budgets map[string]usage

	flushing longlock.Mutex // makes Flush wait for the sums that another Flush has taken
}

// newUseLog returns an empty useLog. record writes an event, and drain waits until the recorded ones are written.
func newUseLog(record func(audit.Event), drain func()) *useLog {
	return &useLog{record: record, drain: drain}
}

// Add counts requests that a guard has just reported. budget is that of their service.
func (l *useLog) Add(k useKey, budget string, count int64, from lending.Addresses, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, known := l.sums[k]
	used := l.budgets[budget]
	if !known && used.sums >= maxSums {
		l.add(useKey{Service: k.Service}, count, now.Add(-useLag), now)
		return
	}
	if !known {
		used.sums++
	}
	l.add(k, count, now.Add(-useLag), now).addAddresses(from, &used)
	l.budgets[budget] = used
}

// add extends a sum. One without an account is about missing reports. The caller holds l.mu.
func (l *useLog) add(k useKey, count int64, from, to time.Time) *useSum {
	if l.sums == nil {
		l.sums, l.budgets = map[useKey]*useSum{}, map[string]usage{}
		time.AfterFunc(period, l.Flush)
	}
	s := l.sums[k]
	if s == nil {
		s = new(useSum)
		l.sums[k] = s
	} else if s.From.Before(from) {
		from = s.From
	}
	s.Summary = audit.Summary{Count: s.Count + count, From: from, To: to, Missing: k.Account == ""}
	return s
}

// Missing records that the log lacks requests that a guard may have admitted since a time. The count is 0 if
// it is unknown, and the service is "" if it may be any.
func (l *useLog) Missing(service string, count int64, since, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.add(useKey{Service: service}, count, since, now)
}

// WriteMissing is Missing for several services, with a time for each. It returns when the audit log has the gaps.
func (l *useLog) WriteMissing(since map[string]time.Time, now time.Time) {
	for services := range slices.Chunk(slices.Sorted(maps.Keys(since)), useBurst) {
		for _, service := range services {
			l.write(useKey{Service: service}, &useSum{Summary: audit.Summary{From: since[service], To: now, Missing: true}})
		}
		l.drain()
	}
}

// Flush returns when the audit log has everything that was added before.
func (l *useLog) Flush() {
	l.flushing.Lock()
	defer l.flushing.Unlock()
	l.mu.Lock()
	sums := l.sums
	l.sums, l.budgets = nil, nil
	l.mu.Unlock()
	oldestFirst := slices.SortedFunc(maps.Keys(sums), func(a, b useKey) int { return sums[a].To.Compare(sums[b].To) })
	for keys := range slices.Chunk(oldestFirst, useBurst) {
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

func (l *useLog) write(k useKey, s *useSum) {
	l.record(audit.Event{
		Kind: audit.AccessGranted, Time: s.To, Summary: &s.Summary, GuardAddresses: s.addresses,
		User:           audit.User{Name: k.Account},
		Authentication: audit.Authentication{TokenName: k.TokenName, TokenType: k.TokenType, Previous: k.Previous},
		Origin:         audit.Origin{Type: audit.OriginLocal},
		Gateway:        audit.Gateway{Service: k.Service, Rule: k.Rule},
	})
}
