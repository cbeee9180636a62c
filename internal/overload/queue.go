package overload

import (
	"slices"
	"time"
)

// fairQueue serves its parties in rotation, so a party's flood lengthens only its own line.
type fairQueue struct {
	lines    map[Party]*line
	rotation []*line // the next line first; no line is empty
}

type line struct {
	party   Party
	waiters []waiter // the oldest first
}

func (q *fairQueue) empty() bool { return len(q.rotation) == 0 }

func (q *fairQueue) push(party Party, w waiter) {
	l := q.lines[party]
	if l == nil {
		if q.lines == nil {
			q.lines = map[Party]*line{}
		}
		l = &line{party: party}
		q.lines[party], q.rotation = l, append(q.rotation, l)
	}
	l.waiters = append(l.waiters, w)
}

// pop removes the oldest or the newest waiter of the next party. The queue must not be empty.
func (q *fairQueue) pop(newest bool) (w waiter) {
	l := q.rotation[0]
	q.rotation = q.rotation[1:]
	if last := len(l.waiters) - 1; newest {
		w, l.waiters = l.waiters[last], l.waiters[:last]
	} else {
		w, l.waiters = l.waiters[0], l.waiters[1:]
	}
	if !q.forgetIfEmpty(l) {
		q.rotation = append(q.rotation, l)
	}
	return w
}

// popBefore removes and returns the waiters that arrived before a time.
func (q *fairQueue) popBefore(limit time.Duration) (overdue []waiter) {
	q.rotation = slices.DeleteFunc(q.rotation, func(l *line) bool {
		for len(l.waiters) > 0 && l.waiters[0].since < limit {
			overdue, l.waiters = append(overdue, l.waiters[0]), l.waiters[1:]
		}
		return q.forgetIfEmpty(l)
	})
	return overdue
}

func (q *fairQueue) forgetIfEmpty(l *line) (forgotten bool) {
	if len(l.waiters) == 0 {
		delete(q.lines, l.party)
	}
	return len(l.waiters) == 0
}
