package jwt

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/testissuer"
	"jeton/model/trust"
)

// keyStory is a cluster whose issuer ci publishes its keys. Time passes only in pass.
type keyStory struct {
	*testissuer.Issuer
	t                    *testing.T
	now                  time.Time
	state                *fsm.Machine
	leader, follower     *KeyKeeper
	fetches, revocations int
	serve                func() ([]byte, error) // nil: the issuer's keys
}

func newKeyStory(t *testing.T) *keyStory {
	s := &keyStory{Issuer: testissuer.Offline("https://issuer.example", "ES256"), t: t, now: time.Now(), state: fsm.New()}
	now := func() time.Time { return s.now }
	s.leader, s.follower = NewKeyKeeper(s.state, s.propose, s.broadcast, now), NewKeyKeeper(s.state, s.propose, s.broadcast, now)
	s.putIssuer(s.URL)
	s.expect(trust.Pending, 0)
	s.pass(0)
	s.expect(trust.Fresh, 1, s.KeyID())
	return s
}

func (s *keyStory) propose(_ context.Context, c fsm.Command) (fsm.Code, error) {
	if fsm.Revokes(c) {
		s.revocations++
	}
	return clustertest.Apply(s.t, s.state, c), nil
}

func (s *keyStory) broadcast(ctx context.Context, body []byte) {
	for _, k := range []*KeyKeeper{s.follower, s.leader} {
		if _, err := k.Receive(ctx, body); err != nil {
			s.t.Error(err)
		}
	}
}

func (s *keyStory) putIssuer(url string) {
	clustertest.Apply(s.t, s.state, &fsm.PutIssuer{Issuer: fsm.Issuer{Name: "ci", ID: url, URL: url}})
}

func (s *keyStory) fetch(context.Context, trust.Issuer) ([]byte, error) {
	if s.fetches++; s.serve != nil {
		return s.serve()
	}
	return s.JWKS(), nil
}

// pass moves the clock, and then does one round of KeepKeys on both nodes.
func (s *keyStory) pass(d time.Duration) {
	s.now = s.now.Add(d)
	for _, k := range []*KeyKeeper{s.follower, s.leader} {
		for len(k.requests) > 0 {
			k.send(s.t.Context(), <-k.requests)
		}
		for _, issuer := range k.due(k == s.leader) {
			k.refresh(s.t.Context(), KeySource{Fetch: s.fetch, Log: slog.New(slog.DiscardHandler)}, issuer)
		}
	}
}

// expect checks the status of the keys, and how many fetches there were since the last call.
func (s *keyStory) expect(state trust.KeyState, fetches int, ids ...string) trust.KeysStatus {
	s.t.Helper()
	issuer, _ := s.state.Current().Issuer("ci")
	got := KeysStatus(issuer, s.now)
	if slices.Sort(ids); got.State != state || s.fetches != fetches || !slices.Equal(got.IDs, ids) {
		s.t.Errorf("after %d fetches the keys are %+v; want %d, %s and %q", s.fetches, got, fetches, state, ids)
	}
	s.fetches = 0
	return got
}

func TestKeysAreReplacedRegularlyAndAWithdrawalIsARevocation(t *testing.T) {
	s := newKeyStory(t)
	revocations := s.revocations
	s.pass(keyRefresh - time.Second)
	s.expect(trust.Fresh, 0, s.KeyID())
	s.pass(time.Second)
	if keys := s.expect(trust.Fresh, 1, s.KeyID()); keys.Confirmed != s.now.UnixMilli() || s.revocations != revocations {
		t.Errorf("confirming the keys left %+v, or waited for all nodes", keys)
	}

	s.Rotate()
	s.WithdrawOld()
	s.pass(keyRefresh)
	s.expect(trust.Fresh, 1, s.KeyID())
	s.serve = func() ([]byte, error) { return []byte(`{"keys":[]}`), nil }
	s.pass(keyRefresh)
	s.expect(trust.Missing, 1)
	if n := s.revocations - revocations; n != 2 {
		t.Errorf("two withdrawals were %d revocations", n)
	}
}

func TestUnknownKeysAtAnyNodeCauseOneFetchAMinute(t *testing.T) {
	s := newKeyStory(t)
	first, second := s.KeyID(), s.Rotate()
	if !s.follower.UnknownKey("ci") {
		t.Error("a retry cannot succeed")
	}
	s.pass(0)
	s.expect(trust.Fresh, 1, first, second)
	if s.follower.UnknownKey("ci") {
		t.Error("a retry can succeed although the fetch has ended")
	}

	third := s.Rotate()
	for range 59 {
		s.follower.UnknownKey("ci")
		s.leader.UnknownKey("ci")
		s.pass(time.Second)
	}
	s.expect(trust.Fresh, 0, first, second)
	s.pass(time.Second) // the leader remembers the reports
	s.expect(trust.Fresh, 1, first, second, third)
}

func TestAnAdministratorsRefreshIsNotLimited(t *testing.T) {
	s := newKeyStory(t)
	for range 3 {
		s.follower.FetchNow("ci")
		s.pass(0)
	}
	s.expect(trust.Fresh, 3, s.KeyID())
}

func TestKeysOutliveAnOutageForADay(t *testing.T) {
	s := newKeyStory(t)
	s.serve = func() ([]byte, error) { return nil, errors.New("connection refused\x1b[2J") }
	s.pass(keyRefresh)
	if keys := s.expect(trust.Failing, 1, s.KeyID()); !strings.HasPrefix(keys.Error, "connection refused") || strings.Contains(keys.Error, "\x1b") {
		t.Errorf("the error is %q", keys.Error)
	}
	for range 15 {
		s.pass(keyTick)
	}
	s.expect(trust.Failing, 4, s.KeyID()) // after 5, 15, 35 and 75 s

	s.serve = func() ([]byte, error) { return []byte("<html>"), nil }
	s.pass(maxKeyAge - keyRefresh - 76*time.Second)
	s.expect(trust.Failing, 1, s.KeyID())
	s.pass(time.Second)
	s.expect(trust.Stale, 0, s.KeyID())

	s.serve = nil
	s.pass(keyRefresh)
	s.expect(trust.Fresh, 1, s.KeyID())
}

func TestAFetchForEarlierSettingsIsDiscarded(t *testing.T) {
	s := newKeyStory(t)
	s.serve = func() ([]byte, error) {
		s.serve = nil
		s.putIssuer("https://other.example")
		return s.JWKS(), nil
	}
	s.pass(keyRefresh)
	s.expect(trust.Pending, 1)
	s.pass(0)
	s.expect(trust.Fresh, 1, s.KeyID())
}
