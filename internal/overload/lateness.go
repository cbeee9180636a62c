package overload

import (
	"math"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// threshold is the shortest delay that makes a node late.
	threshold = 50 * time.Millisecond
	// memory is for how long a node counts as late after such a delay.
	memory = 2 * time.Second

	never = math.MaxInt64
)

// Lateness describes the delays that a node has caused itself, because it was paused or had too much work.
type Lateness struct {
	// Recent is the longest delay of about the last two seconds, and Lasted is for how long the node has been
	// late. Both are zero unless the node is late.
	Recent, Lasted time.Duration
	// RecentStall is Recent for the delays that have affected renewals too, and Stalled is the sum of such delays
	// since the start. A flood of checks causes none.
	RecentStall, Stalled time.Duration
}

// meter records delays. All its times count from the Gate's start.
type meter struct {
	due       atomic.Int64 // when the next round should end
	lateUntil atomic.Int64 // a copy of delays.until

	mu             sync.Mutex
	lateSince      time.Duration
	delays, stalls peak
	stalled        time.Duration
	countedUntil   time.Duration // overlapping stalls count once
}

// peak is the longest recent delay.
type peak struct{ delay, at, until time.Duration }

func (p *peak) note(delay, now time.Duration) {
	if delay >= p.delay || now-p.at >= memory {
		p.delay, p.at = delay, now
	}
	p.until = max(p.until, now+memory)
}

func (p *peak) read(now time.Duration) time.Duration {
	if now >= p.until {
		return 0
	}
	return p.delay
}

// isLate takes no lock unless a round is overdue. It notes that delay itself, because a request can run before
// the round does after a pause.
func (m *meter) isLate(now time.Duration) bool {
	m.note(time.Duration(m.due.Load()), now, true)
	return now < time.Duration(m.lateUntil.Load())
}

// note records that work has waited from began until now.
func (m *meter) note(began, now time.Duration, delaysRenewals bool) {
	delay := now - began
	if delay < threshold {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if began >= m.delays.until {
		m.lateSince = began
	}
	m.delays.note(delay, now)
	m.lateUntil.Store(int64(m.delays.until))
	if delaysRenewals && now > m.countedUntil {
		m.stalls.note(delay, now)
		m.stalled += now - max(began, m.countedUntil)
		m.countedUntil = now
	}
}

func (m *meter) read(now time.Duration) Lateness {
	late := m.isLate(now)
	m.mu.Lock()
	defer m.mu.Unlock()
	if !late {
		return Lateness{Stalled: m.stalled}
	}
	return Lateness{Recent: m.delays.read(now), Lasted: now - m.lateSince, RecentStall: m.stalls.read(now), Stalled: m.stalled}
}
