package overload

import (
	"slices"
	"time"
)

// fairQueue serves its parties in rotation, so a party's flood lengthens only its own line.
type fairQueue struct {
	lines    map[Party]*line
	rotation []*line // the next line first; no line is empty
	// overflowsUntil is shortly after the queue has last shed anything.
	overflowsUntil time.Duration
}

type line struct {
	party   Party
	since   time.Duration // when the line was last empty
	waiters []waiter      // the oldest first
}

func (q *fairQueue) empty() bool { return len(q.rotation) == 0 }

func (q *fairQueue) push(party Party, w waiter) {
	l := q.lines[party]
	if l == nil {
		if q.lines == nil {
			q.lines = map[Party]*line{}
		}
		l = &line{party: party, since: w.since}
		q.lines[party], q.rotation = l, append(q.rotation, l)
	}
	l.waiters = append(l.waiters, w)
}

// pop removes the oldest waiter of the next party. The queue must not be empty.
func (q *fairQueue) pop() waiter {
	l := q.rotation[0]
	w := l.waiters[0]
	q.rotation, l.waiters = q.rotation[1:], l.waiters[1:]
	if !q.forgetIfEmpty(l) {
		q.rotation = append(q.rotation, l)
	}
	return w
}

// longestBurst is for how long a line may exist before anything in it is overdue. As in CoDel, a line that empties
// now and then only absorbs bursts.
const longestBurst = 500 * time.Millisecond

// popOverdue removes and returns the waiters that have run out of patience.
func (q *fairQueue) popOverdue(now, patience time.Duration) (overdue []waiter) {
	q.rotation = slices.DeleteFunc(q.rotation, func(l *line) bool {
		for now-l.since > longestBurst && len(l.waiters) > 0 && now-l.waiters[0].since > patience {
			overdue, l.waiters = append(overdue, l.waiters[0]), l.waiters[1:]
		}
		return q.forgetIfEmpty(l)
	})
	if len(overdue) > 0 {
		q.overflowsUntil = now + longestBurst
	}
	return overdue
}

// noteAbandoned counts a client that has given up after a long wait as an overflow. Otherwise clients with less
// patience than the queue would never make it overflow.
func (q *fairQueue) noteAbandoned(w waiter, now time.Duration) {
	if now-w.since > longestBurst {
		q.overflowsUntil = now + longestBurst
	}
}

func (q *fairQueue) forgetIfEmpty(l *line) (forgotten bool) {
	if len(l.waiters) == 0 {
		delete(q.lines, l.party)
	}
	return len(l.waiters) == 0
}
