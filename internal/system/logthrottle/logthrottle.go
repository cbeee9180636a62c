// Package logthrottle limits how often a line is logged.
package logthrottle

import (
	"sync"
	"time"
)

const (
	// Others is for lines that other nodes and strangers can cause.
	Others = 10 * time.Second
	// Own is for lines about a problem of this node that lasts.
	Own = time.Minute
)

// Throttle limits one line. The zero value is ready to use.
type Throttle struct {
	mu      sync.Mutex
	last    time.Time
	skipped int
}

// Due reports whether the line may be logged again.
func (t *Throttle) Due(every time.Duration) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.last.IsZero() && time.Since(t.last) < every {
		t.skipped++
		return false
	}
	t.last = time.Now()
	return true
}

// Skipped returns how often the line was not due since the last call.
func (t *Throttle) Skipped() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	n := t.skipped
	t.skipped = 0
	return n
}

// maxEach bounds the different lines in a period, because strangers may choose their text.
const maxEach = 10

// Each limits lines by their text, so that one never hides another. The zero value is ready
// to use.
type Each struct {
	mu     sync.Mutex
	since  time.Time
	logged map[string]bool
}

// Due reports whether the line with that text may be logged again.
func (e *Each) Due(text string, every time.Duration) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.logged == nil || time.Since(e.since) >= every {
		e.since, e.logged = time.Now(), map[string]bool{}
	}
	if e.logged[text] || len(e.logged) == maxEach {
		return false
	}
	e.logged[text] = true
	return true
}
