package security

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"jeton/internal/testissuer"
	"jeton/security/trust"
)

// keyStory is a cluster whose issuer ci publishes its keys. Time passes only in pass.
type keyStory struct {
	*testissuer.Issuer
	t                *testing.T
	leader, follower *node
	fetches          int
	serve            func() ([]byte, error) // nil: the issuer's keys
}

func newKeyStory(t *testing.T) *keyStory {
	s := &keyStory{Issuer: testissuer.Offline("https://issuer.example", "ES256"), t: t}
	s.leader, s.follower, _ = threeNodes(t)
	s.follower.putIssuer("ci", trust.Issuer{URL: s.URL})
	s.expect(trust.Pending, 0)
	s.pass(0)
	s.expect(trust.Fresh, 1, s.KeyID())
	return s
}

func (s *keyStory) fetch(context.Context, trust.Issuer) ([]byte, error) {
	if s.fetches++; s.serve != nil {
		return s.serve()
	}
	return s.JWKS(), nil
}

// pass moves the clock, and then does one round of KeepKeys on both nodes.
func (s *keyStory) pass(d time.Duration) {
	s.leader.world.Later(d)
	for _, n := range []*node{s.follower, s.leader} {
		expectPermitted(s.t, n.CatchUp(s.t.Context()))
		for len(n.keys.requests) > 0 {
			n.keys.send(s.t.Context(), <-n.keys.requests)
		}
		for _, issuer := range n.keys.due(n == s.leader) {
			n.keys.refresh(s.t.Context(), KeySource{Fetch: s.fetch, Log: n.Logger}, issuer)
		}
	}
}

// expect checks what the follower shows, and how many fetches there were since the last call.
func (s *keyStory) expect(state trust.KeyState, fetches int, ids ...string) trust.KeysStatus {
	s.t.Helper()
	got := s.follower.shownIssuer("ci").Keys
	if slices.Sort(ids); got.State != state || s.fetches != fetches || !slices.Equal(got.IDs, ids) {
		s.t.Errorf("after %d fetches the keys are %+v; want %d, %s and %q", s.fetches, got, fetches, state, ids)
	}
	s.fetches = 0
	return got
}

func TestKeysAreReplacedRegularlyAndAWithdrawalIsARevocation(t *testing.T) {
	s := newKeyStory(t)
	revocations := s.leader.Log.Revocations
	s.pass(keyRefresh - time.Second)
	s.expect(trust.Fresh, 0, s.KeyID())
	s.pass(time.Second)
	if keys := s.expect(trust.Fresh, 1, s.KeyID()); keys.Confirmed != s.leader.world.Now.UnixMilli() || s.leader.Log.Revocations != revocations {
		t.Errorf("confirming the keys left %+v, or waited for all nodes", keys)
	}

	s.Rotate()
	s.WithdrawOld()
	s.pass(keyRefresh)
	s.expect(trust.Fresh, 1, s.KeyID())
	s.serve = func() ([]byte, error) { return []byte(`{"keys":[]}`), nil }
	s.pass(keyRefresh)
	s.expect(trust.Missing, 1)
	if n := s.leader.Log.Revocations - revocations; n != 2 {
		t.Errorf("two withdrawals were %d revocations", n)
	}
}

func TestUnknownKeysAtAnyNodeCauseOneFetchAMinute(t *testing.T) {
	s := newKeyStory(t)
	first, second := s.KeyID(), s.Rotate()
	if !s.follower.keys.unknownKey("ci") {
		t.Error("a retry cannot succeed")
	}
	s.pass(0)
	s.expect(trust.Fresh, 1, first, second)
	if s.follower.keys.unknownKey("ci") {
		t.Error("a retry can succeed although the fetch has ended")
	}

	third := s.Rotate()
	for range 59 {
		s.follower.keys.unknownKey("ci")
		s.leader.keys.unknownKey("ci")
		s.pass(time.Second)
	}
	s.expect(trust.Fresh, 0, first, second)
	s.pass(time.Second) // the leader remembers the reports
	s.expect(trust.Fresh, 1, first, second, third)
}

func TestAnAdministratorsRefreshIsNotLimited(t *testing.T) {
	s := newKeyStory(t)
	for range 3 {
		expectPermitted(t, s.follower.RefreshIssuer(t.Context(), elastic, "ci"))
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
	if m := s.follower.FetchedKeys(); len(m) != 1 || m[0].Usable != 0 || !m[0].Failed {
		t.Errorf("the metrics are %+v", m)
	}

	s.serve = nil
	s.pass(keyRefresh)
	s.expect(trust.Fresh, 1, s.KeyID())
}

func TestAFetchForEarlierSettingsIsDiscarded(t *testing.T) {
	s := newKeyStory(t)
	s.serve = func() ([]byte, error) {
		s.serve = nil
		s.leader.putIssuer("ci", trust.Issuer{URL: "https://other.example"})
		return s.JWKS(), nil
	}
	s.pass(keyRefresh)
	s.expect(trust.Pending, 1)
	s.pass(0)
	s.expect(trust.Fresh, 1, s.KeyID())
}

func TestAnIssuerThatHangsStopsNothingElse(t *testing.T) {
	n := oneNode(t)
	keys := testissuer.Offline("", "ES256").JWKS()
	n.putIssuer("hangs", trust.Issuer{URL: "https://hangs.example"})
	ctx, stop := context.WithCancel(t.Context())
	var keeper sync.WaitGroup
	keeper.Go(func() {
		n.KeepKeys(ctx, KeySource{Leads: func() bool { return true }, Log: n.Logger, Fetch: func(ctx context.Context, i trust.Issuer) ([]byte, error) {
			if i.URL == "https://hangs.example" {
				<-ctx.Done()
			}
			return keys, ctx.Err()
		}})
	})
	n.within5s(func() bool { return len(n.keys.requests) == 0 })
	n.putIssuer("works", trust.Issuer{URL: "https://works.example"})
	n.within5s(func() bool { return n.shownIssuer("works").Keys.State == trust.Fresh })
	stop()
	keeper.Wait()
	if keys := n.shownIssuer("hangs").Keys; keys.State != trust.Pending {
		t.Errorf("the node's stop was recorded as the issuer's failure: %+v", keys)
	}
}
