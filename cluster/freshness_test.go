package cluster

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"jeton/cluster/peer"
)

func TestAfterCatchingUpANodeHoldsWhatOthersAcknowledged(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	for i := range 30 {
		writer := tm.members[i%3]
		id := fmt.Sprint("entry ", i)
		writer.commit(command{ID: id})
		for _, reader := range tm.others(writer) {
			reader.catchUp()
			if !reader.machine.has(id) {
				t.Fatalf("%s has caught up without %q, which %s had acknowledged", reader.self.Name, id, writer.self.Name)
			}
		}
	}
}

func TestALeaderOfAnEarlierTermIsNotConfirmed(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	old := tm.leader()
	term := old.raft.CurrentTerm()
	tm.transfer(old, "")
	next := tm.leader()
	servers := old.configuration()
	if old.confirmer.majority(servers, term) {
		t.Error("a majority confirmed an earlier term")
	}
	tm.eventually("the current term is confirmed", func() bool { return old.confirmer.majority(servers, next.raft.CurrentTerm()) })
}

func TestNonVotersDoNotCount(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 5)
	leader := tm.leader()
	others := tm.others(leader)
	for _, m := range others[:2] {
		m.stop()
	}
	withVoters := func(voters ...*member) []raft.Server {
		var servers []raft.Server
		for _, m := range tm.members {
			s := raft.Server{ID: raft.ServerID(m.self.ID), Suffrage: raft.Nonvoter}
			for _, v := range voters {
				if v == m {
					s.Suffrage = raft.Voter
				}
			}
			servers = append(servers, s)
		}
		return servers
	}
	for _, c := range []struct {
		about  string
		voters []*member
		want   bool
	}{
		{"the leader alone", []*member{leader}, true},
		{"two of three voters", []*member{leader, others[2], others[0]}, true},
		{"one of three voters, and two non-voters", []*member{leader, others[0], others[1]}, false},
		{"one of two voters", []*member{leader, others[0]}, false},
		{"half of four voters", []*member{leader, others[2], others[0], others[1]}, false},
		{"a leader that does not vote, with one of two voters", []*member{others[2], others[0]}, false},
		{"a leader that does not vote, with all voters", []*member{others[2], others[3]}, true},
	} {
		confirmed := func() bool {
			// A new confirmer has no open questions, which would make voters count as unreachable.
			cf := &confirmer{c: leader.Cluster}
			cf.quickest.Store([]string{others[2].self.ID}) // even where it is a non-voter
			return cf.majority(withVoters(c.voters...), math.MaxUint64)
		}
		if c.want {
			tm.eventually(c.about+" confirm", confirmed) // a round may time out on a busy machine
		} else if confirmed() {
			t.Errorf("%s: confirmed", c.about)
		}
	}
}

func TestARoundAsksFurtherVotersOnlyIfTheQuickestAreSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, members := newLone(), newFakeMembers()
		defer l.cancel()
		l.wire = members
		members.confirm("answers")
		servers := []raft.Server{{ID: raft.ServerID(l.cfg.Self.ID)}, {ID: "hangs"}, {ID: "answers"}}
		l.confirmer.quickest.Store([]string{"hangs"})
		for _, want := range []time.Duration{hedgeAfter, 0} {
			began := time.Now()
			if ok := l.confirmer.majority(servers, 1); !ok || time.Since(began) != want {
				t.Errorf("confirmed %t after %s, want it after %s", ok, time.Since(began), want)
			}
			time.Sleep(2 * askLimit) // until the open question has timed out
		}
		if n := members.questions("hangs"); n != 1 {
			t.Errorf("the slow voter was asked %d times, want once", n)
		}
	})
}

// conductor lets the test end each round. Its clock counts events, and the result of a
// round is when it began.
type conductor struct {
	*rounds[uint64]
	mu      sync.Mutex
	clock   uint64
	release chan error // ends the round in flight
}

func newConductor(ctx context.Context) *conductor {
	c := &conductor{release: make(chan error)}
	c.rounds = &rounds[uint64]{ctx: ctx, run: func(ctx context.Context) (uint64, error) {
		began := c.tick()
		select {
		case err := <-c.release:
			return began, err
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}}
	return c
}

func (c *conductor) tick() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.clock++
	return c.clock
}

type caller struct {
	at    uint64 // before the call
	began uint64 // when the round that answered began
	err   error
	done  bool
	leave context.CancelFunc
}

// call joins a round in the background.
func (c *conductor) call(ctx context.Context) *caller {
	ctx, cancel := context.WithCancel(ctx)
	w := &caller{at: c.tick(), leave: cancel}
	go func() {
		began, err := c.join(ctx)
		w.began, w.err, w.done = began, err, true
	}()
	synctest.Wait()
	return w
}

// finish ends the round in flight.
func (c *conductor) finish(err error) {
	c.release <- err
	synctest.Wait()
}

func TestACallerIsAnsweredByALaterRound(t *testing.T) {
	const (
		call = iota
		finish
		leave
	)
	rapid.Check(t, func(rt *rapid.T) {
		steps := rapid.SliceOfN(rapid.SampledFrom([]int{call, call, call, finish, finish, leave}), 1, 60).Draw(rt, "steps")
		var broken []string
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			c := newConductor(ctx)
			var callers []*caller
			for _, step := range steps {
				switch {
				case step == call:
					callers = append(callers, c.call(ctx))
				case step == finish && c.current != nil:
					c.finish(nil)
				case step == leave && len(callers) > 0:
					callers[len(callers)/2].leave()
					synctest.Wait()
				}
			}
			for c.current != nil {
				c.finish(nil)
			}
			for _, w := range callers {
				switch {
				case !w.done:
					broken = append(broken, "a caller is still waiting")
				case w.err != nil && !errors.Is(w.err, peer.ErrNoLeader):
					broken = append(broken, w.err.Error())
				case w.err == nil && w.began <= w.at:
					broken = append(broken, "a caller was answered by an earlier round")
				}
			}
			cancel()
		})
		if broken != nil {
			rt.Fatal(broken)
		}
	})
}

func TestCallersShareOneRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newConductor(t.Context())
		first := c.call(t.Context())
		var later []*caller
		for range 10_000 { // the number of callers is not limited
			later = append(later, c.call(t.Context()))
		}
		c.finish(nil)
		if !first.done || later[0].done {
			t.Fatal("the round in flight answered a later caller")
		}
		c.finish(nil)
		for _, w := range later {
			if !w.done || w.err != nil || w.began != later[0].began {
				t.Fatalf("%+v, want the round of %+v", w, later[0])
			}
		}
		if c.current != nil || c.pending != nil {
			t.Error("rounds continue without callers")
		}
	})
}

func TestAllCallersOfARoundGetItsError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newConductor(t.Context())
		a, b, next := c.call(t.Context()), c.call(t.Context()), errors.New("next")
		c.finish(peer.ErrNotMember)
		c.finish(next)
		if !errors.Is(a.err, peer.ErrNotMember) || !errors.Is(b.err, next) {
			t.Errorf("%v, %v", a.err, b.err)
		}
	})
}

func TestRoundsEndWithTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		c := newConductor(ctx)
		inFlight, pending := c.call(t.Context()), c.call(t.Context())
		cancel()
		synctest.Wait()
		if inFlight.err == nil || pending.err == nil {
			t.Errorf("%+v, %+v: want errors", inFlight, pending)
		}
	})
}
