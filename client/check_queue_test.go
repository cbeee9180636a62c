package client

import (
	"errors"
	"net/http"
	"slices"
	"testing"
	"time"
)

// fullQueue returns queues in which all turns for unknown credentials are taken.
func fullQueue(t *testing.T) (q *checkQueues, running []*turn) {
	q = new(checkQueues)
	for range minChecks {
		running = append(running, mustJoin(t, q, "192.0.2.1:1"))
	}
	return q, running
}

func mustJoin(t *testing.T, q *checkQueues, from string) *turn {
	t.Helper()
	joined, err := q.join(&http.Request{RemoteAddr: from}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return joined
}

func (t *turn) hasCome() bool { return t.place == nil }

// served releases one turn after another, and returns the positions of the waiting turns in the order of service.
func served(running *turn, waiting []*turn) (order []int) {
	for range waiting {
		running.release()
		for i, t := range waiting {
			if t.hasCome() && !slices.Contains(order, i) {
				order, running = append(order, i), t
			}
		}
	}
	return order
}

func TestSourcesTakeTurns(t *testing.T) {
	q, running := fullQueue(t)
	var waiting []*turn
	for _, from := range []string{"[2001:db8::1]:1", "[2001:db8::2]:2", "[2001:db8::3]:3", "192.0.2.7:1", "192.0.2.7", "[2001:db8:1::1]:1"} {
		waiting = append(waiting, mustJoin(t, q, from))
	}
	if order, want := served(running[0], waiting), []int{0, 3, 5, 1, 4, 2}; !slices.Equal(order, want) {
		t.Errorf("the order is %v, want %v", order, want)
	}
}

func TestTheNewestRequestGoesFirstOnceTheOldestIsStale(t *testing.T) {
	q, running := fullQueue(t)
	waiting := []*turn{mustJoin(t, q, "192.0.2.1:1"), mustJoin(t, q, "192.0.2.1:1"), mustJoin(t, q, "192.0.2.1:1")}
	waiting[0].joined = time.Now().Add(-2 * staleAfter)
	if order, want := served(running[0], waiting), []int{2, 1, 0}; !slices.Equal(order, want) {
		t.Errorf("the order is %v, want %v", order, want)
	}
}

func TestOneSourceCannotFillAQueue(t *testing.T) {
	q, _ := fullQueue(t)
	var waiting []*turn
	for range maxWaiting / 2 {
		waiting = append(waiting, mustJoin(t, q, "192.0.2.1:1"))
	}
	if _, err := q.join(&http.Request{RemoteAddr: "192.0.2.1:1"}, nil); !errors.Is(err, errQueueFull) {
		t.Errorf("the flood gets %v", err)
	}
	for _, leaving := range append(waiting, mustJoin(t, q, "192.0.2.2:1")) {
		leaving.release()
	}
	if u := &q.unknown; u.waiting+len(u.lines)+u.rotation.Len() > 0 || u.running != minChecks {
		t.Errorf("after the requests have left, %d wait in %d lines, and %d run", u.waiting, len(u.lines), u.running)
	}
}

func TestTheLimitChangesOnceInEachRoundTrip(t *testing.T) {
	q, running := fullQueue(t)
	u, check, before := &q.unknown, running[0], time.Now().Add(-time.Second)
	if check.adjust(false, before); u.extra != 0 {
		t.Error("the limit rises although nobody waits")
	}
	for range 2 * maxChecks {
		mustJoin(t, q, "192.0.2.1:1")
	}
	check.adjust(false, before)
	if check.adjust(false, before); u.running != minChecks+1 {
		t.Errorf("after two responses in one round trip, %d checks run", u.running)
	}
	for range 20 {
		check.adjust(false, time.Now())
	}
	if u.running != maxChecks {
		t.Errorf("after 20 prompt round trips, %d checks run", u.running)
	}
	check.adjust(true, time.Now())
	if check.adjust(true, before); minChecks+u.extra != maxChecks/2 {
		t.Errorf("after one late round trip, the limit is %d", minChecks+u.extra)
	}
}
