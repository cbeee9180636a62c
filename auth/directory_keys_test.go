package auth_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"jeton/auth"
	"jeton/auth/jwt"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testissuer"
	"jeton/model/trust"
)

func TestAnIssuerThatHangsStopsNothingElse(t *testing.T) {
	n := storetest.OneNode(t)
	keys := testissuer.Offline("", "ES256").JWKS()
	n.StoreIssuer("hangs", trust.Issuer{URL: "https://hangs.example"})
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
	n.StoreIssuer("works", trust.Issuer{URL: "https://works.example"})
	n.Eventually(func() bool { return n.ShownIssuer("works").Keys.State == trust.Fresh })
	stop()
	keeper.Wait()
	if keys := n.ShownIssuer("hangs").Keys; keys.State != trust.Pending {
		t.Errorf("the node's stop was recorded as the issuer's failure: %+v", keys)
	}
}

func TestAnAdministratorsRefreshReachesTheLeaderAndStaleKeysShowInTheMetrics(t *testing.T) {
	n := storetest.OneNode(t)
	keys := testissuer.Offline("", "ES256").JWKS()
	n.StoreIssuer("ci", trust.Issuer{URL: "https://issuer.example"})
	var down atomic.Bool
	stop := keepKeys(n, func() ([]byte, error) {
		if down.Load() {
			return nil, errors.New("connection refused")
		}
		return keys, nil
	})
	n.Eventually(func() bool { return n.ShownIssuer("ci").Keys.State == trust.Fresh })
	down.Store(true)
	if _, failed := errors.AsType[*auth.FetchError](n.RefreshIssuer(t.Context(), storetest.Elastic, "ci")); !failed {
		t.Error("a refresh whose fetch failed was acknowledged")
	}
	n.Eventually(func() bool { return n.ShownIssuer("ci").Keys.State == trust.Failing })
	stop()
	n.World.Later(24 * time.Hour)
	if m := n.FetchedKeys(); len(m) != 1 || m[0].Usable != 0 || !m[0].Failed {
		t.Errorf("the metrics are %+v", m)
	}
}

func TestARefreshDoesNotCountAFetchThatBeganEarlier(t *testing.T) {
	n, platform := storetest.OneNode(t), testissuer.Offline("", "ES256")
	n.StoreIssuer("ci", trust.Issuer{URL: "https://issuer.example"})
	var fetches atomic.Int32
	began := make(chan struct{})
	defer keepKeys(n, func() ([]byte, error) {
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
	storetest.ExpectPermitted(t, n.RefreshIssuer(t.Context(), storetest.Elastic, "ci"))
	if ids := n.ShownIssuer("ci").Keys.IDs; len(ids) != 1 || ids[0] != platform.KeyID() {
		t.Errorf("after the refresh, the keys are %q", ids)
	}
}

// keepKeys runs KeepKeys as the leader until stop is called.
func keepKeys(n *storetest.Node, serve func() ([]byte, error)) (stop func()) {
	ctx, cancel := context.WithCancel(n.World.T.Context())
	fetch := func(context.Context, trust.Issuer) ([]byte, error) { return serve() }
	var keeper sync.WaitGroup
	keeper.Go(func() {
		n.KeepKeys(ctx, jwt.KeySource{Leads: func() bool { return true }, Log: n.Logger, Fetch: fetch})
	})
	return func() { cancel(); keeper.Wait() }
}
