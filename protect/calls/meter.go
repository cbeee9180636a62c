package calls

import (
	"cmp"
	"iter"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"jeton/fsm"
	"jeton/model/clustersettings"
	"jeton/model/service"
)

// A budget has a meter for each bytesPerMeter of its size, and at least minMeters. A meter takes about 500
// bytes for each reason, and the list of reasons is fixed, so strangers cannot grow it further.
const bytesPerMeter, minMeters = 64 << 10, 16

const minuteMillis = 60_000

// meters has the calls of services at this node for the metrics and for the last hour. They are not
// replicated, and end with the process.
type meters struct {
	mu     sync.Mutex
	byName map[string]*meter
	taken  map[string]int64 // by budget
}

// meter counts the calls of one service, or of all those for which their budget has no further meter.
type meter struct {
	name, budget string
	created      int64 // the service, which does not inherit the calls of a deleted one
	began        int64 // in Unix minutes, like last

	mu     sync.Mutex
	last   int64
	series []*series
}

// series counts the calls that were refused for one reason. Those without a reason were allowed.
type series struct {
	reason string
	total  int64
	ring   [service.HourMinutes]struct{ minute, calls uint32 }
}

// sharedName names the meter of a budget's further services, such as shop/*.
func sharedName(budget string) string {
	if strings.Contains(budget, "/") {
		return budget
	}
	return budget + "/*"
}

func meterLimit(state *fsm.State) int64 {
	bytes, _ := clustersettings.BudgetOf(state)
	return max(minMeters, bytes/bytesPerMeter)
}

// of returns the meter that counts a service's calls.
func (ms *meters) of(name string, created int64, budget string, limit, minute int64) *meter {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	if ms.byName[name] == nil && ms.taken[budget] >= limit {
		name, created = sharedName(budget), 0
	}
	m := ms.byName[name]
	switch {
	case m == nil:
		ms.taken[budget]++
	case m.created < created:
		budget = m.budget // which has paid for it
	default:
		return m
	}
	m = &meter{name: name, budget: budget, created: created, began: minute, last: minute}
	ms.byName[name] = m
	return m
}

// hold counts allowed calls for the meter. The shard's lock is held, as for release.
func (t *tally) hold(count, minute int64) {
	if minute != t.minute {
		t.release()
	}
	t.waiting, t.minute = t.waiting+count, minute
}

func (t *tally) release() {
	if t.waiting > 0 {
		t.meter.add("", t.waiting, t.minute)
		t.waiting = 0
	}
}

// updateMeters passes all calls that wait in tallies to their meters.
func (c *Counter) updateMeters() {
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		for _, t := range s.counts {
			t.release()
		}
		s.mu.Unlock()
	}
}

// isCurrent reports whether the meter belongs to a service of the state.
func (m *meter) isCurrent(state *fsm.State) bool {
	record, exists := state.Record(fsm.ServiceKind, m.name)
	return exists && record.Created == m.created
}

func (ms *meters) list() []*meter {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	return slices.Collect(maps.Values(ms.byName))
}

func (m *meter) add(reason string, count, minute int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	i := slices.IndexFunc(m.series, func(s *series) bool { return s.reason == reason })
	if i < 0 {
		i, m.series = len(m.series), append(m.series, &series{reason: reason})
	}
	s := m.series[i]
	slot := &s.ring[minute%service.HourMinutes]
	if slot.minute != uint32(minute) {
		slot.minute, slot.calls = uint32(minute), 0
	}
	slot.calls = uint32(min(int64(slot.calls)+count, math.MaxUint32))
	s.total, m.last = s.total+count, max(m.last, minute)
}

// read returns a copy of the series, and whether the meter has counted a call in the hour up to a minute.
func (m *meter) read(minute int64) (all []series, active bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, s := range m.series {
		all = append(all, *s)
	}
	return all, m.last > minute-service.HourMinutes
}

// SweepMeters drops the meters of deleted services. A service that has been idle for an hour loses its meter
// only if its budget has no other left, because its metrics then start again.
func (c *Counter) SweepMeters(now time.Time) {
	c.updateMeters()
	state, ms := c.state(), &c.meters
	for _, m := range ms.list() {
		_, active := m.read(now.UnixMilli() / minuteMillis)
		deleted := !m.isCurrent(state) && (!active || m.name != sharedName(m.budget))
		ms.mu.Lock()
		if ms.byName[m.name] == m && (deleted || !active && ms.taken[m.budget] >= meterLimit(state)) {
			delete(ms.byName, m.name)
			if ms.taken[m.budget]--; ms.taken[m.budget] == 0 {
				delete(ms.taken, m.budget)
			}
		}
		ms.mu.Unlock()
	}
}

// Totals yields the Count of each Service, Outcome and Reason since this node has started.
func (c *Counter) Totals() iter.Seq[service.Calls] {
	return func(yield func(service.Calls) bool) {
		c.updateMeters()
		for _, m := range c.meters.list() {
			all, _ := m.read(0)
			for _, s := range all {
				total := service.Calls{Service: m.name, Outcome: service.Refused, Reason: s.reason, Count: s.total}
				if s.reason == "" {
					total.Outcome = service.Allowed
				}
				if !yield(total) {
					return
				}
			}
		}
	}
}

// Hour returns a service's calls at this node, up to the minute of a time in Unix milliseconds.
func (c *Counter) Hour(name string, until int64) service.Hour {
	return c.Hours([]string{name}, until)[name]
}

// Hours is like Hour for several services.
func (c *Counter) Hours(names []string, until int64) map[string]service.Hour {
	c.updateMeters()
	all := map[string]service.Hour{}
	for _, name := range names {
		all[name] = c.metered(name, until)
	}
	return all
}

func (c *Counter) metered(name string, until int64) service.Hour {
	state := c.state()
	last, budget := until/minuteMillis, c.budgets(state).Of(name).Name
	first := last - service.HourMinutes + 1
	c.meters.mu.Lock()
	own, shared := c.meters.byName[name], c.meters.byName[sharedName(budget)]
	c.meters.mu.Unlock()

	var hour service.Hour
	if shared != nil && (own == nil || own.began > shared.began && own.began >= first) {
		_, hour.Crowded = shared.read(last)
	}
	if own == nil || !own.isCurrent(state) {
		return hour
	}
	all, _ := own.read(last)
	for _, s := range all {
		minutes := service.Minutes{Reason: s.reason}
		for _, slot := range s.ring {
			if at := int64(slot.minute); first <= at && at <= last {
				minutes.Calls[at-first] = int64(slot.calls)
			}
		}
		if sum(minutes.Calls[:]) > 0 {
			hour.Series = append(hour.Series, minutes)
		}
	}
	return hour
}

// AddHour adds the calls at one node to those at others.
func AddHour(all *service.Hour, node service.Hour) {
	all.Since, all.Crowded = max(all.Since, node.Since), all.Crowded || node.Crowded
	for _, s := range node.Series {
		i, known := slices.BinarySearchFunc(all.Series, s, func(a, b service.Minutes) int { return cmp.Compare(a.Reason, b.Reason) })
		if !known {
			all.Series = slices.Insert(all.Series, i, service.Minutes{Reason: s.Reason})
		}
		for minute, calls := range s.Calls {
			all.Series[i].Calls[minute] += calls
		}
	}
}
