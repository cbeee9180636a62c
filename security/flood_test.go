package security

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"jeton/fsm"
	"jeton/internal/servicetest"
	"jeton/security/token"
)

func knownCredential(*fsm.State) (bool, error) { return true, nil }
func wrongCredential(*fsm.State) (bool, error) { return false, nil }

// inFlood runs the test on a fake clock, with a replica that has just noticed a flood.
func inFlood(t *testing.T, test func(*testing.T, *replica, *servicetest.Log)) {
	synctest.Test(t, func(t *testing.T) {
		n := servicetest.New(t).Node()
		r := &replica{log: n.Log, state: n.State, timeout: time.Second}
		for range floodRate + 1 {
			_ = r.authenticate(t.Context(), wrongCredential)
		}
		n.Log.ExpectTrips(0, floodRate+1)
		test(t, r, n.Log)
	})
}

// timeOf returns how long an authentication takes, which must end with want.
func timeOf(t *testing.T, r *replica, look func(*fsm.State) (bool, error), want error) time.Duration {
	t.Helper()
	began := time.Now()
	if err := r.authenticate(t.Context(), look); !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
	return time.Since(began)
}

func TestAFloodSharesARoundAndIsRefusedAtDifferentTimes(t *testing.T) {
	inFlood(t, func(t *testing.T, r *replica, log *servicetest.Log) {
		took := make([]time.Duration, 1000)
		var guessing sync.WaitGroup
		for i := range took {
			guessing.Go(func() { took[i] = timeOf(t, r, wrongCredential, errMiss) })
		}
		guessing.Wait()
		log.ExpectTrips(0, 1)
		if first, last := slices.Min(took), slices.Max(took); last-first < floodSpread/2 || last > floodGather+floodSpread {
			t.Errorf("refusals took %v to %v", first, last)
		}
	})
}

func TestAFloodDoesNotDelayKnownCredentials(t *testing.T) {
	inFlood(t, func(t *testing.T, r *replica, log *servicetest.Log) {
		for _, log.WithoutLease = range []bool{false, true} {
			if took := timeOf(t, r, knownCredential, nil); took != 0 {
				t.Errorf("without a lease: %t; it took %v", log.WithoutLease, took)
			}
		}
	})
}

// Its token may have been created after the round began.
func TestARequestInAFloodNeverJoinsARoundThatHasBegun(t *testing.T) {
	inFlood(t, func(t *testing.T, r *replica, log *servicetest.Log) {
		log.BeforeCatchUp = func(context.Context) { time.Sleep(100 * time.Millisecond) }
		go timeOf(t, r, wrongCredential, errMiss)
		time.Sleep(50 * time.Millisecond)
		timeOf(t, r, wrongCredential, errMiss)
		log.ExpectTrips(0, 2)
	})
}

func TestAFloodIsNotRefusedWithoutARound(t *testing.T) {
	inFlood(t, func(t *testing.T, r *replica, log *servicetest.Log) {
		log.Failure = ErrNoLeader
		timeOf(t, r, wrongCredential, ErrNoLeader)
	})
}

func TestARequestThatGivesUpDoesNotEndTheSharedRound(t *testing.T) {
	inFlood(t, func(t *testing.T, r *replica, log *servicetest.Log) {
		log.BeforeCatchUp = func(ctx context.Context) { log.Failure = ctx.Err() }
		impatient, cancel := context.WithTimeout(t.Context(), floodGather/2)
		defer cancel()
		if err := r.authenticate(impatient, wrongCredential); !errors.Is(err, ErrNoLeader) {
			t.Errorf("got %v, want %v", err, ErrNoLeader)
		}
		timeOf(t, r, wrongCredential, errMiss)
		log.ExpectTrips(0, 1)
	})
}

func TestOccasionalRefusalsAfterAFloodAreNotDelayed(t *testing.T) {
	inFlood(t, func(t *testing.T, r *replica, _ *servicetest.Log) {
		time.Sleep(time.Second)
		for range 3 * floodRate {
			if took := timeOf(t, r, wrongCredential, errMiss); took != 0 {
				t.Fatalf("a refusal took %v", took)
			}
			time.Sleep(time.Second / floodRate)
		}
	})
}

func TestATokenFromAnotherNodeIsAcceptedInAFlood(t *testing.T) {
	w := newWorld(t)
	here, other := w.node(), w.node()
	here.bootstrap()
	here.replica.flood.until = time.Now().Add(time.Hour)
	if _, err := here.Authenticate(t.Context(), presented(other.create("new")), ""); err != nil {
		t.Error(err)
	}
	here.expectRead(bearer(fleet, "new", "a secret of nobody"), "round")
}

func TestOnlyUnknownTokensAreThrottledAndOnlyInAFlood(t *testing.T) {
	w := newWorld(t)
	n := w.node(fileLine(w, "on-file", "the secret of the file"))
	n.bootstrap()
	n.role("tokens", "manage_token")
	access := n.grant(n.user(asker, "tokens"), clientCredentials())
	previous := kibana(n)
	rotated(n, time.Hour)
	n.audit.auditor = nil
	for _, c := range []struct {
		name, authorization string
		unknown             bool
	}{
		{"no credentials", "", false},
		{"password", basic(asker, "any"), false},
		{"service token", presented(n.create("known")), false},
		{"previous secret", previous, false},
		{"file token", bearer(fleet, "on-file", "the secret of the file"), false},
		{"access token", accessOf(access), false},
		{"wrong name", bearer(fleet, "unknown", "a secret of nobody"), true},
		{"wrong secret", bearer(fleet, "known", "a secret of nobody"), true},
		{"wrong access token", "Bearer " + withAnotherSecret(t, access.AccessToken), true},
	} {
		synctest.Test(t, func(t *testing.T) {
			for _, flood := range []time.Duration{0, time.Hour} {
				began := time.Now()
				n.replica.flood.until = began.Add(flood)
				n.Throttle(c.authorization)
				if took := time.Since(began); (took > 0) != (c.unknown && flood > 0) || took > floodSpread {
					t.Errorf("%s, flood: %t; it took %v", c.name, flood > 0, took)
				}
			}
		})
	}
}

func TestANodeThatAuditsEveryRequestRevealsNothingByAPause(t *testing.T) {
	n := tokenNode(t)
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		n.replica.flood.until = began.Add(time.Hour)
		n.Throttle(bearer(fleet, "unknown", "a secret of nobody"))
		if took := time.Since(began); took != 0 {
			t.Errorf("it took %v", took)
		}
	})
}

// kibana is a token that expires in 15 minutes, of a node with the users of tokenNode.
func kibana(n *node) string {
	n.put(&fsm.CreateServiceToken{Token: kibanaToken(n, "id 1")})
	return bearer("elastic/kibana", "token1", "the first secret")
}

func rotated(n *node, grace time.Duration) {
	n.put(&fsm.RotateServiceToken{
		Account: "elastic/kibana", Name: "token1", ID: "id 1",
		Hash:          fsm.Sensitive(token.HashFast(n.world.Secret("the second secret")).Text()),
		PreviousUntil: n.world.Now.Add(grace).UnixMilli(),
	})
}
