package security

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/auth/jwt"
	"jeton/internal/testing/testissuer"
	"jeton/model/trust"
)

func TestAnIssuerThatHangsStopsNothingElse(t *testing.T) {
	n := oneNode(t)
	keys := testissuer.Offline("", "ES256").JWKS()
	n.putIssuer("hangs", trust.Issuer{URL: "https://hangs.example"})
	ctx, stop := context.WithCancel(t.Context())
	hanging := make(chan struct{})
	var keeper sync.WaitGroup
	keeper.Go(func() {
		n.KeepKeys(ctx, jwt.KeySource{Leads: func() bool { return true }, Log: n.Logger, Fetch: func(ctx context.Context, i trust.Issuer) ([]byte, error) {
			if i.URL == "https://hangs.example" {
				close(hanging)
				<-ctx.Done()
			}
			return keys, ctx.Err()
		}})
	})
	<-hanging
	n.putIssuer("works", trust.Issuer{URL: "https://works.example"})
	n.eventually(func() bool { return n.shownIssuer("works").Keys.State == trust.Fresh })
	stop()
	keeper.Wait()
	if keys := n.shownIssuer("hangs").Keys; keys.State != trust.Pending {
		t.Errorf("the node's stop was recorded as the issuer's failure: %+v", keys)
	}
}

func TestAnAdministratorsRefreshReachesTheLeaderAndStaleKeysShowInTheMetrics(t *testing.T) {
	n := oneNode(t)
	keys := testissuer.Offline("", "ES256").JWKS()
	n.putIssuer("ci", trust.Issuer{URL: "https://issuer.example"})
	var down atomic.Bool
	stop := n.keepKeys(func() ([]byte, error) {
		if down.Load() {
			return nil, errors.New("connection refused")
		}
		return keys, nil
	})
	n.eventually(func() bool { return n.shownIssuer("ci").Keys.State == trust.Fresh })
	down.Store(true)
	if _, failed := errors.AsType[*FetchError](n.RefreshIssuer(t.Context(), elastic, "ci")); !failed {
		t.Error("a refresh whose fetch failed was acknowledged")
	}
	n.eventually(func() bool { return n.shownIssuer("ci").Keys.State == trust.Failing })
	stop()
	n.world.Later(24 * time.Hour)
	if m := n.FetchedKeys(); len(m) != 1 || m[0].Usable != 0 || !m[0].Failed {
		t.Errorf("the metrics are %+v", m)
	}
}

func TestARefreshDoesNotCountAFetchThatBeganEarlier(t *testing.T) {
	n, platform := oneNode(t), testissuer.Offline("", "ES256")
	n.putIssuer("ci", trust.Issuer{URL: "https://issuer.example"})
	var fetches atomic.Int32
	began := make(chan struct{})
	defer n.keepKeys(func() ([]byte, error) {
		keys := platform.JWKS()
		if fetches.Add(1) == 1 {
			close(began)
		}
		time.Sleep(50 * time.Millisecond)
		return keys, nil
	})()
	<-began
	platform.Rotate()
	platform.WithdrawOld()
	expectPermitted(t, n.RefreshIssuer(t.Context(), elastic, "ci"))
	if ids := n.shownIssuer("ci").Keys.IDs; len(ids) != 1 || ids[0] != platform.KeyID() {
		t.Errorf("after the refresh, the keys are %q", ids)
	}
}

// keepKeys runs KeepKeys as the leader until stop is called.
func (n *node) keepKeys(serve func() ([]byte, error)) (stop func()) {
	ctx, cancel := context.WithCancel(n.world.T.Context())
	fetch := func(context.Context, trust.Issuer) ([]byte, error) { return serve() }
	var keeper sync.WaitGroup
	keeper.Go(func() {
		n.KeepKeys(ctx, jwt.KeySource{Leads: func() bool { return true }, Log: n.Logger, Fetch: fetch})
	})
	return func() { cancel(); keeper.Wait() }
}
