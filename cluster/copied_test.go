package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
)

// twin is one of two instances of a node. It has the copy guard that ships, and a wire to the other twin on
// which each request and each response waits for a step. Like a node that shuts down, it answers after it is refused.
type twin struct {
	wire
	c       *Cluster
	other   *twin
	steps   chan struct{} // closed once messages flow freely
	latency time.Duration
	lose    atomic.Int32 // the number of the response that is lost, from 1
	refused atomic.Bool
}

func (w *twin) travel() {
	time.Sleep(w.latency)
	<-w.steps
}

func (w *twin) callAt(ctx context.Context, _, id, _ string, body []byte, answer any) error {
	w.travel()
	response, err := w.other.c.copyGuard.answer(ctx, id, body)
	w.travel()
	if w.lose.Add(-1) == 0 {
		return peer.ErrLost
	}
	encoded, encodeErr := json.Marshal(response)
	return errors.Join(err, encodeErr, json.Unmarshal(encoded, answer))
}

// keepChecking checks at each tick, as housekeep does.
func (w *twin) keepChecking() {
	for w.c.ctx.Err() == nil && !w.refused.Load() {
		w.c.copyGuard.stopIfCopy(w.other.c.Self().TransportAddress)
		wait(w.c.ctx, w.c.timing.Tick)
	}
}

// meeting describes a node and its copy when each learns the other's address.
type meeting struct {
	headStart            time.Duration // of the original
	original, copied     *raft.Raft    // say whether each has a leader
	latency              time.Duration
	lostResponse         int32 // of the original's requests, from 1
	checksOfEachInstance int
}

const scheduledSteps = 8 // two requests and two responses for each twin

// play lets the bits of the schedule choose whose message moves next, and reports who was refused in the end.
func (m meeting) play(schedule int) (originalRefused, copyRefused bool) {
	clock := testTime()
	start := func(address string, r *raft.Raft) *twin {
		w := &twin{steps: make(chan struct{}), latency: m.latency}
		w.c = newCluster(Config{
			Self:   peer.Node{ID: "twin", TransportAddress: address},
			Logger: slog.New(slog.DiscardHandler),
			Timing: quick(),
			Clock:  clock,
			Fatal:  func(error) { w.refused.Store(true) },
		})
		w.c.raft, w.c.wire = r, w
		return w
	}
	original := start("original:9300", m.original)
	time.Sleep(m.headStart)
	copied := start("copy:9300", m.copied)
	original.other, copied.other = copied, original
	original.lose.Store(m.lostResponse)

	twins := []*twin{original, copied}
	var checking sync.WaitGroup
	for range max(1, m.checksOfEachInstance) {
		checking.Go(original.keepChecking)
		checking.Go(copied.keepChecking)
	}
	for step := range scheduledSteps {
		time.Sleep(m.latency)
		synctest.Wait()
		select {
		case twins[schedule>>step&1].steps <- struct{}{}:
		default: // it has no message under way
		}
	}
	synctest.Wait()
	close(original.steps)
	close(copied.steps)
	time.Sleep(10 * quick().Tick)
	original.c.cancel()
	copied.c.cancel()
	checking.Wait()
	return original.refused.Load(), copied.refused.Load()
}

// leaderAndNone returns a Raft that has a leader, and a Raft that has none.
func leaderAndNone(t *testing.T) (led, unled *raft.Raft) {
	t.Helper()
	return newTeam(t, 1).leader().raft, new(raft.Raft)
}

func TestExactlyOneOfANodeAndItsCopyStopsInEveryOrderOfMessages(t *testing.T) {
	t.Parallel()
	led, unled := leaderAndNone(t)
	synctest.Test(t, func(t *testing.T) {
		for about, m := range map[string]meeting{
			"both have a leader":                   {headStart: time.Second, original: led, copied: led},
			"only the younger has a leader":        {headStart: time.Second, original: unled, copied: led},
			"they start in the same millisecond":   {original: unled, copied: unled},
			"a message outlasts the head start":    {headStart: time.Millisecond, original: unled, copied: unled, latency: 5 * time.Millisecond},
			"a second response is lost":            {original: led, copied: led, lostResponse: 2},
			"each runs several checks at one time": {original: led, copied: led, checksOfEachInstance: 2},
		} {
			for schedule := range 1 << scheduledSteps {
				if original, copied := m.play(schedule); original == copied {
					t.Errorf("%s, schedule %08b: the original is refused: %t, the copy: %t", about, schedule, original, copied)
					break
				}
			}
		}
	})
}

func TestACopyStopsBesideANodeThatRunsAlready(t *testing.T) {
	t.Parallel()
	led, unled := leaderAndNone(t)
	synctest.Test(t, func(t *testing.T) {
		for about, original := range map[string]*raft.Raft{"with a leader": led, "during an election": unled} {
			for schedule := range 1 << scheduledSteps {
				if original, copied := (meeting{headStart: time.Second, original: original, copied: unled}).play(schedule); original || !copied {
					t.Errorf("%s, schedule %08b: the original is refused: %t, the copy: %t", about, schedule, original, copied)
					break
				}
			}
		}
		const inTurns = 0b10101010
		if original, copied := (meeting{headStart: time.Second, original: led, copied: led}).play(inTurns); original || !copied {
			t.Errorf("both have a leader, and their requests cross: the original is refused: %t, the copy: %t", original, copied)
		}
	})
}
