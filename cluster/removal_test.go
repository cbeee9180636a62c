package cluster

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

// removing removes a member in the background.
func (tm *team) removing(at, gone *member) (ended <-chan error) {
	done := make(chan error, 1)
	ctx := within(tm.t, patience)
	go func() { done <- at.Remove(ctx, gone.self.ID) }()
	return done
}

// On the real clock, each election on a busy machine would begin the wait for the lease again.
func TestACutOffMemberIsRemovedOnceItsLeaseHasExpired(t *testing.T) {
	t.Parallel()
	testkit.Virtual(t, func(t *testing.T) {
		testkit.Long(t)
		tm := newLeasedTeam(t, 3, Freshness{Lease: time.Minute})
		leader := tm.leader()
		gone := tm.others(leader)[0]
		tm.split([]*member{gone}, tm.others(gone))
		defer tm.heal() // so that no message waits for ever
		ended := tm.removing(leader, gone)
		tm.eventually("its id to be retired", func() bool { return leader.registry.Removed(gone.self.ID) })
		wait(t.Context(), 500*time.Millisecond)
		if !gone.leased() {
			t.Fatal("there was no lease to wait for")
		}
		if !leader.inCluster(gone.self.ID) {
			t.Error("it was removed while it had a lease, of which the next leader would not know")
		}
		if lease, _ := leader.grant(leader.leaderTerm.Load(), gone.self.ID); lease != 0 {
			t.Error("a retired member is granted another lease")
		}
		other := tm.others(leader, gone)[0]
		if err := tm.outlast(ended, gone, other, leader); err != nil {
			t.Fatal(err)
		}
		if leader.inCluster(gone.self.ID) {
			t.Error("it is still a member")
		}
		// Revocations no longer wait for it.
		other.catchUp() // which renews its lease
		if of := tm.revoke(leader, command{ID: "revoked"}); of != (peer.Confirmation{Confirmed: 2, Members: 2}) {
			t.Errorf("%+v", of)
		}
	})
}

func TestAMemberThatAnswersIsRemovedAtOnce(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newLeasedTeam(t, 3, Freshness{Lease: time.Minute})
	leader := tm.leader()
	gone := tm.others(leader)[0]
	if err := leader.Remove(within(t, patience), gone.self.ID); err != nil {
		t.Fatal(err)
	}
	if gone.leased() {
		t.Error("it still has a lease after its removal")
	}
	tm.split([]*member{gone}, tm.others(gone))
	if of := tm.revoke(leader, command{ID: "revoked"}); of != (peer.Confirmation{Confirmed: 2, Members: 2}) {
		t.Errorf("%+v", of)
	}
	wait(t.Context(), 10*tm.timing.Tick)
	if gone.leased() {
		t.Error("it has a new lease")
	}
}

// The leader dies between the retirement and the removal.
func TestTheNextLeaderFinishesARemoval(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	testkit.Virtual(t, func(t *testing.T) {
		tm := newLeasedTeam(t, 5, Freshness{Lease: time.Minute})
		leader := tm.leader()
		gone := tm.others(leader)[0]
		rest := tm.others(leader, gone)
		tm.split([]*member{gone}, tm.others(gone))
		ended := tm.removing(leader, gone)
		tm.eventually("its id to be retired everywhere", func() bool {
			for _, m := range rest {
				if !m.registry.Removed(gone.self.ID) {
					return false
				}
			}
			return true
		})
		leader.stop()
		if err := <-ended; err == nil {
			t.Error("a leader that was stopped during the removal returned no error")
		}
		next := tm.leaderOf(rest...)
		wait(t.Context(), 10*tm.timing.Tick)
		if !next.inCluster(gone.self.ID) {
			t.Error("removed while a lease of the previous leader was valid")
		}
		tm.advanceClocks(append([]*member{gone}, rest...), "the next leader to remove it", func() bool { return !next.inCluster(gone.self.ID) })
		tm.heal()
		gone.wantRemoved()
		if gone.leased() {
			t.Error("it knows of its removal, and still has a lease")
		}
	})
}

func TestARetirementWithoutARemovalIsFinished(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newLeasedTeam(t, 3, Freshness{Lease: time.Second})
	leader := tm.leader()
	gone := tm.others(leader)[0]
	tm.try("retire", func(ctx context.Context) error { return leader.registry.Retire(ctx, peer.AnyTerm, gone.self.ID) })
	tm.eventually("its removal", func() bool { return !leader.inCluster(gone.self.ID) })
	gone.wantRemoved()
	tm.others(gone)[1].commit(command{ID: "without it"})
}

// A node that learns of its removal stops for good. The others may need its vote until it is
// out of the configuration.
func TestANodeVotesUntilItsRemovalIsComplete(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newLeasedTeam(t, 4, Freshness{Lease: 4 * time.Second})
	leader := tm.leader()
	dead, gone := tm.others(leader)[0], tm.others(leader)[1]
	rest := tm.others(leader, dead, gone)
	dead.stop()
	ended := tm.removing(leader, gone) // waits for the lease of the stopped node
	tm.eventually("the removed node to learn it", func() bool { return gone.removed.Load() > 0 })
	if tm.leaderOf(append(rest, leader)...).inCluster(gone.self.ID) {
		t.Error("it left while it was in the configuration")
	}
	gone.stop()
	<-ended
	rest[0].commit(command{ID: "two of three"})
}

func TestTheAddressOfARetiredServerIsKeptUntilItsRemoval(t *testing.T) {
	t.Parallel()
	tm := newLeasedTeam(t, 4, Freshness{Lease: time.Minute})
	leader := tm.leader()
	dead, gone := tm.others(leader)[0], tm.others(leader)[1]
	dead.stop()
	tm.removing(leader, gone)
	tm.eventually("its retirement", func() bool { return leader.registry.Removed(gone.self.ID) })
	wait(t.Context(), 10*tm.timing.Tick)
	if leader.inCluster(gone.self.ID) && len(leader.addresses(gone.self.ID)) == 0 {
		t.Error("the leader has forgotten its address, and needs its acknowledgements")
	}
}

func TestALeavingNodeNeverHearsThatNothingHappened(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newLeasedTeam(t, 4, Freshness{Lease: 5 * time.Second})
	dead, gone := tm.others(tm.leader())[0], tm.others(tm.leader())[1]
	dead.stop()
	if err := gone.Remove(within(t, patience), gone.self.ID); err != nil && !errors.Is(err, peer.ErrOutcomeUnknown) {
		t.Error(err)
	}
}

const maxConns = 128 // of a node for questions to another

// It does not run in parallel, because its TLS handshakes would make the nodes of other tests miss
// their deadlines. Its own nodes are patient, so that they begin each handshake only once.
func TestWaitingRevocationsDoNotDelayRoundsAndCommits(t *testing.T) {
	tm := newLeasedTeam(t, 3, Freshness{Lease: time.Minute}, func(timing *Timing) { timing.Attempt, timing.Heartbeat = patience, 2*time.Second })
	leader := tm.leader()
	far, caller := tm.others(leader)[0], tm.others(leader)[1]
	tm.split([]*member{far}, []*member{leader, caller})
	ctx, cancel := context.WithCancel(t.Context()) // so the revocations wait for the lease, which outlasts patience
	defer cancel()
	for i := range 2 * maxConns {
		go func() { _, _ = caller.Revoke(ctx, peer.AnyTerm, command{ID: fmt.Sprint("revoked ", i)}.entry()) }()
	}
	tm.eventually("the revocations to be applied", func() bool { return len(leader.machine.applied()) >= maxConns })
	for range 3 {
		if _, err := caller.ReadIndex(within(t, patience)); err != nil {
			t.Error("round:", err)
		}
	}
	if err := caller.Commit(within(t, patience), peer.AnyTerm, command{ID: "created"}.entry()); err != nil {
		t.Error("create:", err)
	}
}

// Otherwise every revocation would wait for it.
func TestANodeWhoseMachineHangsGetsNoFurtherLease(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	const lease = 3 * time.Second
	tm := newLeasedTeam(t, 3, Freshness{Lease: lease}, func(timing *Timing) { timing.Heartbeat = 2 * time.Second })
	far := tm.follower()
	other := tm.others(far)[0]
	release := far.machine.hold()
	defer release()
	other.commit(command{ID: "where the machine hangs"})
	// One revocation may still have to wait for a lease, or for a new leader. The long
	// heartbeat makes elections unlikely.
	n, quick := 0, 0
	tm.eventually("four revocations in a row that need not wait", func() bool {
		n++
		if _, err := other.Revoke(within(t, lease/3), peer.AnyTerm, command{ID: fmt.Sprint("revoked ", n)}.entry()); err != nil {
			quick = 0
			return false
		}
		quick++
		return quick == 4
	})
}

// The question has passed all checks, and waits for the removal of the node that asks.
func TestARemovedNodeChangesNoMembersByAnEarlierQuestion(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	leader, gone := tm.leader(), tm.follower()
	unlock, err := leader.membership.lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	asked := peer.WithCaller(within(t, patience), peer.Caller{ID: gone.self.ID})
	ended := make(chan error)
	go func() { ended <- leader.membership.remove(asked, tm.others(leader, gone)[0].self.ID) }()
	r, _ := leader.leading()
	if err := leader.membership.removeLocked(t.Context(), r, gone.self.ID); err != nil {
		t.Fatal(err)
	}
	unlock()
	if err := <-ended; !errors.Is(err, peer.ErrNotMember) {
		t.Errorf("its request: %v, want ErrNotMember", err)
	}
	if n := len(leader.Members()); n != 2 {
		t.Errorf("%d members are left, want 2", n)
	}
}
