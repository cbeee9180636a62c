package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"jeton/cluster/peer"
	"jeton/fsm"
	"jeton/internal/testing/clustertest"
)

func knownCredential(*fsm.State) (bool, error) { return true, nil }

func wrongCredential(*fsm.State) (bool, error) { return false, nil }

// inFlood runs the test on a fake clock, with a replica that has just noticed a flood.
func inFlood(t *testing.T, test func(*testing.T, *Replica, *clustertest.Log)) {
	synctest.Test(t, func(t *testing.T) {
		n := clustertest.New(t).Node()
		r := New(n.Log, n.State, time.Second, func(context.Context, peer.ReadBasis) {})
		for range floodRate + 1 {
			_ = r.Authenticate(t.Context(), wrongCredential)
		}
		n.Log.ExpectTrips(0, floodRate+1)
		test(t, r, n.Log)
	})
}

// timeOf returns how long an authentication takes, which must end with want.
func timeOf(t *testing.T, r *Replica, look func(*fsm.State) (bool, error), want error) time.Duration {
	t.Helper()
	began := time.Now()
	if err := r.Authenticate(t.Context(), look); !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
	return time.Since(began)
}

func TestAFloodSharesARoundAndIsRefusedAtDifferentTimes(t *testing.T) {
	inFlood(t, func(t *testing.T, r *Replica, log *clustertest.Log) {
		took := make([]time.Duration, 1000)
		var guessing sync.WaitGroup
		for i := range took {
			guessing.Go(func() { took[i] = timeOf(t, r, wrongCredential, peer.ErrMiss) })
		}
		guessing.Wait()
		log.ExpectTrips(0, 1)
		if first, last := slices.Min(took), slices.Max(took); last-first < floodSpread/2 || last > floodGather+floodSpread {
			t.Errorf("refusals took %v to %v", first, last)
		}
	})
}

func TestAFloodDoesNotDelayKnownCredentials(t *testing.T) {
	inFlood(t, func(t *testing.T, r *Replica, log *clustertest.Log) {
		for _, log.WithoutLease = range []bool{false, true} {
			if took := timeOf(t, r, knownCredential, nil); took != 0 {
				t.Errorf("without a lease: %t; it took %v", log.WithoutLease, took)
			}
		}
	})
}

// Its token may have been created after the round began.
func TestARequestInAFloodNeverJoinsARoundThatHasBegun(t *testing.T) {
	inFlood(t, func(t *testing.T, r *Replica, log *clustertest.Log) {
		log.BeforeCatchUp = func(context.Context) { time.Sleep(100 * time.Millisecond) }
		go timeOf(t, r, wrongCredential, peer.ErrMiss)
		time.Sleep(50 * time.Millisecond)
		timeOf(t, r, wrongCredential, peer.ErrMiss)
		log.ExpectTrips(0, 2)
	})
}

func TestAFloodIsNotRefusedWithoutARound(t *testing.T) {
	inFlood(t, func(t *testing.T, r *Replica, log *clustertest.Log) {
		log.Failure = peer.ErrNoLeader
		timeOf(t, r, wrongCredential, peer.ErrNoLeader)
	})
}

func TestARequestThatGivesUpDoesNotEndTheSharedRound(t *testing.T) {
	inFlood(t, func(t *testing.T, r *Replica, log *clustertest.Log) {
		log.BeforeCatchUp = func(ctx context.Context) { log.Failure = ctx.Err() }
		impatient, cancel := context.WithTimeout(t.Context(), floodGather/2)
		defer cancel()
		if err := r.Authenticate(impatient, wrongCredential); !errors.Is(err, peer.ErrNoLeader) {
			t.Errorf("got %v, want %v", err, peer.ErrNoLeader)
		}
		timeOf(t, r, wrongCredential, peer.ErrMiss)
		log.ExpectTrips(0, 1)
	})
}

func TestOccasionalRefusalsAfterAFloodAreNotDelayed(t *testing.T) {
	inFlood(t, func(t *testing.T, r *Replica, _ *clustertest.Log) {
		time.Sleep(time.Second)
		for range 3 * floodRate {
			if took := timeOf(t, r, wrongCredential, peer.ErrMiss); took != 0 {
				t.Fatalf("a refusal took %v", took)
			}
			time.Sleep(time.Second / floodRate)
		}
	})
}
