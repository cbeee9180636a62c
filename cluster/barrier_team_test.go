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

func TestAfterARevocationNoMemberAnswersWithoutIt(t *testing.T) {
	t.Parallel()
	tm := newLeasedTeam(t, 3, Freshness{Lease: time.Minute})
	for i := range 30 {
		c := command{ID: fmt.Sprint("revoked ", i)}
		at := tm.members[i%3]
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		of, err := at.Revoke(ctx, peer.AnyTerm, c.entry())
		cancel()
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range tm.members {
			if m.leased() && !m.machine.has(c.ID) {
				t.Fatalf("%s acknowledged %q, and %s may still answer without it", at.self.Name, c.ID, m.self.Name)
			}
		}
		if of != (peer.Confirmation{Confirmed: 3, Members: 3}) {
			t.Errorf("%+v, want all three", of)
		}
	}
}

func TestARevocationWaitsForACutOffMemberOnlyUntilItsLeaseExpires(t *testing.T) {
	t.Parallel()
	const length = 1500 * time.Millisecond
	for about, cut := range map[string]func(tm *team, one, others []*member){
		"both directions":        func(tm *team, one, others []*member) { tm.split(one, others) },
		"only from it to others": func(tm *team, one, others []*member) { tm.sever(one, others) },
		"only from others to it": func(tm *team, one, others []*member) { tm.sever(others, one) },
	} {
		t.Run(about, func(t *testing.T) {
			t.Parallel()
			tm := newLeasedTeam(t, 3, Freshness{Lease: length})
			far := tm.follower()
			others := tm.others(far)
			cut(tm, []*member{far}, others)
			tm.revoke(others[0], command{ID: "revoked"})
			if far.leased() && !far.machine.has("revoked") {
				t.Error("it was acknowledged while a member without it had a lease")
			}
		})
	}
}

func TestARevocationWaitsForANonVoter(t *testing.T) {
	t.Parallel()
	tm := newLeasedTeam(t, 3, Freshness{Lease: 3 * time.Second})
	nonVoter, release := tm.joinAsNonVoter()
	defer release()
	tm.waitLeases(nonVoter)
	tm.split([]*member{nonVoter}, tm.others(nonVoter))
	of := tm.revoke(tm.members[0], command{ID: "revoked"})
	if nonVoter.leased() {
		t.Error("it was acknowledged while a non-voter without it had a lease")
	}
	if of != (peer.Confirmation{Confirmed: 3, Members: 4}) {
		t.Errorf("%+v", of)
	}
}

// revoking runs a revocation in the background.
func (tm *team) revoking(at *member, c command) (ended <-chan error) {
	done := make(chan error, 1)
	ctx := within(tm.t, patience)
	go func() {
		_, err := at.Revoke(ctx, peer.AnyTerm, c.entry())
		done <- err
	}()
	return done
}

// advanceClocks moves the members' clocks forward, second by second, until the condition
// holds. One large step would not do, because a new leader measures from its election.
func (tm *team) advanceClocks(members []*member, what string, holds func() bool) {
	tm.t.Helper()
	tm.eventually(what, func() bool {
		if holds() {
			return true
		}
		for _, m := range members {
			m.clock.advance(time.Second)
		}
		return false
	})
}

// outlast moves the members' clocks forward until the operation has ended.
func (tm *team) outlast(ended <-chan error, members ...*member) (err error) {
	tm.t.Helper()
	tm.advanceClocks(members, "a wait to end", func() bool {
		select {
		case err = <-ended:
			return true
		default:
			return false
		}
	})
	return err
}

// A member is cut off, and leadership moves away from the node that granted its lease.
func TestANewLeaderWaitsForLeasesThatItDidNotGrant(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newLeasedTeam(t, 3, Freshness{Lease: time.Minute})
	old := tm.leader()
	next, far := tm.others(old)[0], tm.others(old)[1]
	tm.split([]*member{far}, []*member{old, next})
	tm.transfer(old, next.self.ID)
	tm.eventually("the next leader", func() bool { _, ready := next.leading(); return ready })
	ended := tm.revoking(next, command{ID: "revoked"})
	tm.eventually("it to be applied", func() bool { return next.machine.has("revoked") })
	wait(t.Context(), 500*time.Millisecond)
	if len(ended) > 0 || !far.leased() {
		t.Errorf("answered: %v, while a lease of the leader before holds: %v", len(ended) > 0, far.leased())
	}
	if err := tm.outlast(ended, far, old, next); err != nil || far.leased() {
		t.Errorf("%v; it may go on: %v", err, far.leased())
	}
}

func TestARevocationIsUnknownWhileALeaseIsValid(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newLeasedTeam(t, 3, Freshness{Lease: time.Minute})
	leader := tm.leader()
	far, caller := tm.others(leader)[0], tm.others(leader)[1]
	tm.split([]*member{far}, []*member{leader, caller})
	c := command{ID: "revoked"}
	for range 2 {
		for _, at := range []*member{leader, caller} {
			of, err := at.Revoke(within(t, 300*time.Millisecond), peer.AnyTerm, c.entry())
			if !errors.Is(err, peer.ErrOutcomeUnknown) && !errors.Is(err, peer.ErrNoLeader) { // or another is being elected
				t.Errorf("at %s: %+v, %v, want %v", at.self.Name, of, err, peer.ErrOutcomeUnknown)
			}
		}
	}
	ended := tm.revoking(caller, c)
	tm.eventually("it to be applied", func() bool { return leader.machine.has(c.ID) })
	if !far.leased() {
		t.Error("there was no lease to wait for")
	}
	if err := tm.outlast(ended, far, caller, leader); err != nil || far.leased() {
		t.Errorf("%v; it may go on: %v", err, far.leased())
	}
}
