package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/peer"
	"jeton/cluster/raftstore"
	"jeton/internal/testing/testkit"
)

func TestCommitReturnsOnceTheNodesOwnMachineHoldsTheEntry(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	for i := range 60 {
		m := tm.members[i%3]
		id := fmt.Sprint("entry ", i)
		m.commit(command{ID: id})
		if !m.machine.has(id) {
			t.Fatalf("%q was acknowledged by %s, whose machine does not have it", id, m.self.Name)
		}
	}
}

// attempts holds the errors that clients received for their entries.
type attempts struct {
	mu  sync.Mutex
	err map[string]error
}

// commits lets many clients write through each node until ctx ends. They do not retry.
func (d *attempts) commits(ctx context.Context, nodes []*member, clients int) *sync.WaitGroup {
	d.err = map[string]error{}
	run := peer.NewID()
	var wg sync.WaitGroup
	for _, m := range nodes {
		node := m.Cluster
		for client := range clients {
			wg.Go(func() {
				for i := 0; ctx.Err() == nil; i++ {
					c := command{ID: fmt.Sprintf("%s/%s/%d/%d", run, m.self.Name, client, i)}
					timeout := 5 * time.Second
					if i%4 == 0 {
						timeout = 50 * time.Millisecond
					}
					attempt, cancel := context.WithTimeout(context.Background(), timeout)
					err := node.Commit(attempt, peer.AnyTerm, c.entry())
					cancel()
					d.mu.Lock()
					d.err[c.ID] = err
					d.mu.Unlock()
					if err != nil { // a stopped node refuses at once, and its clients would starve all other nodes
						wait(ctx, time.Millisecond)
					}
				}
			})
		}
	}
	return &wg
}

// verify compares the machines with what the clients received.
func (d *attempts) verify(t *testing.T, machines ...*machine) {
	t.Helper()
	received := map[string]int{}
	for id, err := range d.err {
		received[fmt.Sprint(err)]++
		for _, m := range machines {
			switch has := m.has(id); {
			case err == nil && !has:
				t.Errorf("%s was acknowledged and is lost", id)
			case errors.Is(err, peer.ErrNoLeader) && has:
				t.Errorf("%s was applied although its client received ErrNoLeader", id)
			case err != nil && !errors.Is(err, peer.ErrNoLeader) && !errors.Is(err, peer.ErrOutcomeUnknown):
				t.Errorf("%s: %v", id, err)
			}
		}
	}
	for _, m := range machines {
		applied := m.applied()
		slices.Sort(applied)
		if len(slices.Compact(applied)) != len(m.applied()) {
			t.Error("an id took effect twice")
		}
	}
	if received["<nil>"] == 0 {
		t.Error("nothing was acknowledged")
	}
	t.Logf("errors that clients received: %v", received)
}

func TestNoAcknowledgedEntryIsLostWhenLeadersDie(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	for round := range 3 {
		ctx, cancel := context.WithCancel(t.Context())
		var d attempts
		leader := tm.leader()
		wg := d.commits(ctx, tm.members, 6)
		at := leader.machine.Index()
		tm.eventually("traffic", func() bool { return leader.machine.Index() > at+50 })
		leader.stop()
		others := tm.running()
		next := tm.leaderOf(others...)
		at = next.machine.Index()
		tm.eventually("traffic again", func() bool { return next.machine.Index() > at+50 })
		cancel()
		wg.Wait()
		leader.restart()
		tm.leader()
		leader.commit(command{ID: fmt.Sprint("end of round ", round)})
		tm.waitEqual()
		d.verify(t, tm.members[0].machine, tm.members[1].machine, tm.members[2].machine)
	}
}

func TestNoAcknowledgedEntryIsLostWhenLeadersAreCutOff(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var d attempts
	wg := d.commits(ctx, tm.members, 4)
	for range 3 {
		leader := tm.leader()
		rest := tm.others(leader)
		tm.split([]*member{leader}, rest)
		next := tm.leaderOf(rest...)
		at := next.machine.Index()
		tm.eventually("traffic on the other side", func() bool { return next.machine.Index() > at+20 })
		tm.heal()
	}
	cancel()
	wg.Wait()
	tm.leader().commit(command{ID: "end"})
	tm.waitEqual()
	d.verify(t, tm.members[0].machine, tm.members[1].machine, tm.members[2].machine)
}

func TestWithoutALeaderRequestsFailInTime(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		tm := newTeam(t, 3)
		leader := tm.leader()
		left := tm.others(leader)[0]
		tm.others(leader, left)[0].stop() // first, so that it cannot vote for the survivor
		leader.stop()
		tm.eventually("the survivor to notice", func() bool { return left.leaderID() == "" })
		const limit = 300 * time.Millisecond
		began := time.Now()
		if err := left.Commit(within(t, limit), peer.AnyTerm, command{ID: "without a leader"}.entry()); !errors.Is(err, peer.ErrNoLeader) {
			t.Errorf("commit: %v, want %v", err, peer.ErrNoLeader)
		}
		if err := left.CatchUp(within(t, limit)); !errors.Is(err, peer.ErrNoLeader) {
			t.Errorf("catch up: %v, want %v", err, peer.ErrNoLeader)
		}
		if err := left.Remove(within(t, limit), leader.self.ID); !errors.Is(err, peer.ErrNoLeader) {
			t.Errorf("remove: %v, want %v", err, peer.ErrNoLeader)
		}
		if took := time.Since(began); took > 10*limit {
			t.Errorf("three answers with a limit of %s each took %s", limit, took)
		}
		for _, m := range tm.members {
			if m != left {
				m.restart()
			}
		}
		left.commit(command{ID: "at last"})
		tm.waitEqual()
		for _, m := range tm.members {
			if m.machine.has("without a leader") {
				t.Error("an entry was applied although its client received ErrNoLeader")
			}
		}
	})
}

// An attempt may take long, but must end as soon as another node leads.
func TestAnAttemptEndsWhenAnotherNodeLeads(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3, func(timing *Timing) { timing.Attempt = patience })
	leader := tm.leader()
	rest := tm.others(leader)
	tm.split([]*member{leader}, rest)
	began := time.Now()
	var wg sync.WaitGroup
	for i, m := range rest {
		wg.Go(func() {
			if err := m.Commit(within(t, patience), peer.AnyTerm, command{ID: fmt.Sprint("to the next leader ", i)}.entry()); err != nil {
				t.Error(err)
			}
		})
		wg.Go(func() {
			if err := m.CatchUp(within(t, patience)); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if took := time.Since(began); took > patience/3 {
		t.Errorf("took %s", took)
	}
}

func TestARepeatedEntryTakesEffectOnce(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	for _, m := range tm.members {
		m.commit(command{ID: "once"})
	}
	tm.waitEqual()
	if n := len(slices.DeleteFunc(tm.members[0].machine.applied(), func(id string) bool { return id != "once" })); n != 1 {
		t.Errorf("took effect %d times", n)
	}
}

func TestARefusedEntryIsNotLogged(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	leader, follower := tm.leader(), tm.follower()
	ctx := within(t, patience)
	for _, m := range tm.members {
		err := m.Commit(ctx, peer.AnyTerm, []byte("no JSON"))
		wantError(t, err, "no command")
		if errors.Is(err, peer.ErrNoLeader) || errors.Is(err, peer.ErrOutcomeUnknown) {
			t.Errorf("%v, want a definite no", err)
		}
	}
	// A follower of a newer release may accept what its leader does not know.
	leader.machine.checkWith(errors.New("unknown kind of entry"))
	err := follower.Commit(ctx, peer.AnyTerm, command{ID: "from the future"}.entry())
	var refusal *peer.Refusal
	if !errors.As(err, &refusal) {
		t.Errorf("%v, want the leader's refusal", err)
	}
	leader.machine.checkWith(nil)
	for i := uint64(1); i <= leader.raft.LastIndex(); i++ {
		var l raft.Log
		if err := leader.store.Log.GetLog(i, &l); err != nil {
			t.Fatal(err)
		}
		if l.Type != raft.LogCommand {
			continue
		}
		// Entries that were proposed at the same time share a record.
		entries, err := raftstore.Unpack(l.Data)
		if err != nil {
			t.Fatal(err)
		}
		for _, entry := range entries {
			if newMachine().Check(entry) != nil {
				t.Errorf("the log has %q", entry)
			}
		}
	}
	follower.commit(command{ID: "known"})
	if follower.machine.has("from the future") {
		t.Error("a refused entry was applied")
	}
}

func TestOnlyTheFollowerThatCannotApplyAnEntryStops(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	broken := tm.follower()
	broken.machine.failOn(errors.New("unknown kind of entry"))
	rest := tm.others(broken)
	rest[0].commit(command{ID: "poison", Op: opPoison})
	wantError(t, <-broken.fatal, "unknown kind of entry")
	rest[1].commit(command{ID: "without it"})
	if broken.machine.has("without it") {
		t.Error("it applied more after the refused entry")
	}
	if err := broken.CatchUp(within(t, 300*time.Millisecond)); err == nil {
		t.Error("it claims to be up to date")
	}
}

func TestALeaderThatCannotApplyAnEntryAnswersNothing(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	leader := tm.leader()
	leader.machine.failOn(errors.New("unknown kind of entry"))
	followers := tm.others(leader)
	err := followers[0].Commit(within(t, 500*time.Millisecond), peer.AnyTerm, command{ID: "poison", Op: opPoison}.entry())
	if !errors.Is(err, peer.ErrOutcomeUnknown) {
		t.Errorf("%v: a leader acknowledged what it has not applied", err)
	}
	wantError(t, <-leader.fatal, "unknown kind of entry")
	if err := followers[0].Commit(within(t, 500*time.Millisecond), peer.AnyTerm, command{ID: "later"}.entry()); !errors.Is(err, peer.ErrOutcomeUnknown) {
		t.Errorf("%v: a leader acknowledged what it has not applied", err)
	}
	for _, m := range tm.members {
		if err := m.CatchUp(within(t, 300*time.Millisecond)); err == nil {
			t.Errorf("%s received an index from a leader whose machine has stopped", m.self.Name)
		}
	}
	leader.stop() // as the node does
	next := tm.leaderOf(followers...)
	next.commit(command{ID: "without it"})
}

// appended is the result of one entry.
type appended struct {
	raft.ApplyFuture
	index uint64
	err   error
}

func (a appended) Error() error  { return a.err }
func (a appended) Index() uint64 { return a.index }
func (a appended) Response() any { return nil }

// If "not the leader" were the outcome although one entry is in the log, a caller would hear
// that nothing has happened.
func TestEntriesOfOneMessageFailOnlyTogether(t *testing.T) {
	ok, refused, lost := appended{index: 7}, appended{err: raft.ErrNotLeader}, appended{err: raft.ErrLeadershipLost}
	for _, c := range []struct {
		results []raft.ApplyFuture
		want    error
	}{
		{[]raft.ApplyFuture{ok, ok}, nil},
		{[]raft.ApplyFuture{refused, refused}, peer.ErrNotLeader},
		{[]raft.ApplyFuture{ok, refused}, peer.ErrOutcomeUnknown},
		{[]raft.ApplyFuture{refused, lost}, peer.ErrOutcomeUnknown},
	} {
		if _, err := outcomeOf(t.Context(), c.results); !errors.Is(err, c.want) {
			t.Errorf("%v: got %v, want %v", c.results, err, c.want)
		}
	}
}

// A node that has restarted, even a new leader, is at the first level until it has applied its log.
func TestOnlyALeaderThatIsReadyRefusesAnEntryForGood(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 2)
	leader := tm.leader()
	for _, m := range tm.members {
		m.machine.checkWith(errors.New("above the level"))
		_, err := m.revoke(t.Context(), m.self.ID, []byte(`{"id":"later"}`))
		if m == leader {
			wantRefusal(t, err, "above the level")
		} else if !errors.Is(err, peer.ErrNotLeader) {
			t.Errorf("%v, want an error after which the member tries again", err)
		}
	}
}
