package overload

import (
	"math"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// Threshold is the shortest delay that makes a node late.
	Threshold = 50 * time.Millisecond
	// memory is for how long a node counts as late after such a delay.
	memory = 2 * time.Second

	never = math.MaxInt64
)

// Lateness describes the delays that a node has caused itself, because it was paused or had too much work.
type Lateness struct {
	// Recent is the longest delay of about the last two seconds, and Lasted is for how long the node has been
	// late. Both are zero unless the node is late.
	Recent, Lasted time.Duration
	// A stall is a delay of a whole round, which affects all work. RecentStall is the longest of about the last two
	// seconds, and Stalled is the sum of all since the start. Work that waits for its share causes no stall.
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
func (m *meter) note(began, now time.Duration, isStall bool) {
	delay := now - began
	if delay < Threshold {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if began >= m.delays.until {
		m.lateSince = began
	}
	m.delays.note(delay, now)
	m.lateUntil.Store(int64(m.delays.until))
	if isStall && now > m.countedUntil {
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
