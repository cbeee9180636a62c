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
	// Total is for how long the node has kept renewals waiting since its start.
	Total time.Duration
}

// meter records delays. All its times count from the Gate's start.
type meter struct {
	due       atomic.Int64 // when the next round should end
	lateUntil atomic.Int64

	mu           sync.Mutex
	lateSince    time.Duration
	peak, peakAt time.Duration
	total        time.Duration
	countedUntil time.Duration // overlapping delays count once in total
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
	lateUntil := time.Duration(m.lateUntil.Load())
	if began >= lateUntil {
		m.lateSince = began
	}
	if delay >= m.peak || now-m.peakAt >= memory {
		m.peak, m.peakAt = delay, now
	}
	if delaysRenewals && now > m.countedUntil {
		m.total += now - max(began, m.countedUntil)
		m.countedUntil = now
	}
	m.lateUntil.Store(int64(max(lateUntil, now+memory)))
}

func (m *meter) read(now time.Duration) Lateness {
	late := m.isLate(now)
	m.mu.Lock()
	defer m.mu.Unlock()
	if !late {
		return Lateness{Total: m.total}
	}
	return Lateness{Recent: m.peak, Lasted: now - m.lateSince, Total: m.total}
}
