package cluster

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"jeton/cluster/internal/raftshim"
	"jeton/cluster/peer"
)

// In a simulation, only waiting takes time.
func TestALeaderIsReplacedOnceAMajorityHasLostIt(t *testing.T) {
	withoutRaceDetector(t)
	const heartbeat = time.Second
	for _, c := range []struct {
		about  string
		lose   func(w *simWorld, leader string, others []string)
		within time.Duration // to the next write; 0: the leader stays
	}{
		{"its process ends", func(w *simWorld, leader string, _ []string) { w.byID(leader).crash() }, heartbeat / 5},
		{"its process ends and is started again", func(w *simWorld, leader string, _ []string) {
			w.byID(leader).crash()
			time.Sleep(heartbeat / 10)
			w.byID(leader).start()
		}, heartbeat / 5},
		{"its machine vanishes", func(w *simWorld, leader string, others []string) {
			w.net.sever([]string{leader}, others)
			w.net.sever(others, []string{leader})
		}, heartbeat * 3 / 2},
		{"one follower alone finds its process ended", func(w *simWorld, leader string, others []string) { w.net.refuse(leader, others[:1]) }, 0},
		{"one follower alone is cut off from it", func(w *simWorld, leader string, others []string) { w.net.sever([]string{leader}, others[:1]) }, 0},
	} {
		t.Run(c.about, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newSimWorld(1, profile{beat: heartbeat})
				write := func(at string) {
					ctx, cancel := context.WithTimeout(t.Context(), 10*heartbeat)
					defer cancel()
					if err := w.byID(at).alive().cluster.Commit(ctx, peer.AnyTerm, simCommand{ID: w.unique(simDelete), Op: simDelete, Name: "nothing"}.entry()); err != nil {
						t.Error(err)
					}
				}
				write("n0")
				time.Sleep(heartbeat)
				leader := w.leaders()[0]
				others := without([]string{"n0", "n1", "n2"}, leader)
				term := w.byID(leader).alive().cluster.raft.CurrentTerm()
				began := time.Now()
				c.lose(w, leader, others)
				if c.within == 0 {
					time.Sleep(5 * heartbeat)
				}
				write(others[1])
				took, now := time.Since(began), w.byID(others[1]).alive().cluster.raft.CurrentTerm()
				if c.within != 0 && took > c.within || (now == term) != (c.within == 0) {
					t.Errorf("the next write took %s; the term was %d and is %d", took, term, now)
				}
				w.net.heal()
				for _, n := range w.nodes {
					n.crash()
				}
				w.closing.Wait()
			})
		})
	}
}

// Only the follower with the longest log can win, and it cannot stand early once Raft has made it a candidate.
func TestAFrozenLeaderIsReplacedSoonAlthoughAFollowerLags(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		for round := range 50 {
			others := tm.others(leader)
			tm.sever([]*member{leader}, others[round%2:][:1])
			leader.commit(command{ID: fmt.Sprint("missing at one follower ", round)})
			tm.split([]*member{leader}, others)
			frozen := time.Now()
			others[0].commit(command{ID: fmt.Sprint("after the election ", round)})
			if took := time.Since(frozen); took > 1600*time.Millisecond {
				tm.t.Errorf("in round %d, the next write took %s", round, took)
			}
			tm.heal()
			tm.waitEqual()
			time.Sleep(time.Second)
			leader = tm.leader()
		}
	})
}

// A vote takes three writes. A second candidate during those would split the votes, or depose the winner.
func TestALeaderThatEndsIsReplacedInOneElectionAlthoughAllDisksAreSlow(t *testing.T) {
	halfBroken(t, func(tm *team, leader *member) {
		for _, m := range tm.members {
			m.slowDisk(200 * time.Millisecond)
		}
		for round := range 5 {
			term := leader.raft.CurrentTerm()
			leader.stop()
			if elections := tm.leader().raft.CurrentTerm() - term; elections != 1 {
				tm.t.Errorf("round %d took %d elections", round, elections)
			}
			leader.restart()
			time.Sleep(5 * time.Second)
			leader = tm.leader()
		}
	})
}

func TestAVoterDoesNotStandJustAfterAnotherAskedForItsVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newScripted(t, "self", "a", "b")
		if l.electionBegun() {
			t.Error("an election has begun without a candidate")
		}
		l.VotesFor("a", 2, at(1, 1))
		if !l.electionBegun() {
			t.Error("the candidate gets no time to win")
		}
		time.Sleep(l.timing.Heartbeat / 2) // on the fake clock, until the election must have ended
		if l.electionBegun() {
			t.Error("a candidate that has lost keeps this voter from standing")
		}
	})
}

func TestAVoterThatWasRestartedGetsTheNextRequestForItsVote(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	followers := tm.others(tm.leader())
	candidate, voter := followers[0], followers[1]
	transport, header := candidate.wire.transport(), raftshim.Header(candidate.cfg.Self.ID)
	id, to := raft.ServerID(voter.cfg.Self.ID), raft.ServerAddress(voter.cfg.Self.ID)
	for name, ask := range map[string]func() error{ // for term 0, so they change nothing
		"vote": func() error {
			return transport.RequestVote(id, to, &raft.RequestVoteRequest{RPCHeader: header}, new(raft.RequestVoteResponse))
		},
		"pre-vote": func() error {
			return transport.RequestPreVote(id, to, &raft.RequestPreVoteRequest{RPCHeader: header}, new(raft.RequestPreVoteResponse))
		},
	} {
		tm.eventually("a connection in the pool", func() bool { return ask() == nil })
		voter.stop()
		voter.restart()
		voter.catchUp()
		if err := ask(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAVoterThatWasRestartedGetsTheRequestToTakeOver(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	followers := tm.others(tm.leader())
	sender, voter := followers[0], followers[1] // a follower's own Raft does not use up the stale connection
	transport, header := sender.wire.transport(), raftshim.Header(sender.cfg.Self.ID)
	id, to := raft.ServerID(voter.cfg.Self.ID), raft.ServerAddress(voter.cfg.Self.ID)
	tm.eventually("a connection in the pool", func() bool {
		return transport.RequestVote(id, to, &raft.RequestVoteRequest{RPCHeader: header}, new(raft.RequestVoteResponse)) == nil
	})
	voter.stop()
	voter.restart()
	voter.catchUp()
	if err := transport.TimeoutNow(id, to, &raft.TimeoutNowRequest{RPCHeader: header}, new(raft.TimeoutNowResponse)); err != nil {
		t.Error(err)
	}
}

func TestOnlyQuickFailuresAreRepeatedUntilThePoolIsEmpty(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for takes, want := range map[time.Duration]int{time.Millisecond: maxPool + 1, 2 * time.Second: 1} {
			calls := 0
			err := queued{election: time.Second}.retryStale(func() error {
				calls++
				time.Sleep(takes)
				return peer.ErrLost
			})
			if err == nil || calls != want {
				t.Errorf("failures after %v: %d calls, %v; want %d", takes, calls, err, want)
			}
		}
	})
}

// Raft can become a follower again after its shutdown, so Raft's state alone does not end the attempts.
func TestAClosedVoterStopsTryingToReplaceItsLeader(t *testing.T) {
	l, store := newLone(), raft.NewInmemStore()
	l.store = inMemory(t, store)
	_, transport := raft.NewInmemTransport("self")
	conf := l.raftConfig(l.raftLog())
	conf.HeartbeatTimeout, conf.ElectionTimeout = time.Hour, time.Hour // it stays a follower
	voters := raft.Configuration{Servers: []raft.Server{{ID: "self", Address: "self"}, {ID: "lost", Address: "lost"}}}
	if err := raft.BootstrapCluster(conf, store, store, l.store.Snapshots, transport, voters); err != nil {
		t.Fatal(err)
	}
	if err := l.openRaft(transport, conf); err != nil {
		t.Fatal(err)
	}
	defer l.raft.Shutdown()

	l.cancel()
	var returned atomic.Bool
	go func() {
		l.replaceLeader()
		returned.Store(true)
	}()
	eventually(t, "replaceLeader to return", returned.Load)
}
