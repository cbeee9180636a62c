package purge_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/store/oauth"
	"jeton/store/tokens"
)

func TestAUsedJWTIsRememberedWellBeyondItsExpiration(t *testing.T) {
	const usedJWTMargin = 10 * time.Minute
	n := storetest.OneNode(t)
	until := n.World.Now.Add(time.Minute)
	n.Propose(&fsm.CreateOAuthToken{Token: fsm.OAuthToken{ID: "1"}, SingleUse: &fsm.UsedJWT{Digest: "jwt", Until: until.UnixMilli()}})
	for _, c := range []struct {
		after      time.Duration
		remembered bool
	}{{usedJWTMargin, true}, {usedJWTMargin + time.Millisecond, false}} {
		n.World.Now = until.Add(c.after)
		n.PurgeStep()
		if _, there := n.State.Current().UsedJWT("jwt"); there != c.remembered {
			t.Errorf("remembered %s after its expiration: %v", c.after, there)
		}
	}
}

// oauthToken adds a record whose life ends so long from now.
func oauthToken(n *storetest.Node, id string, life time.Duration) {
	n.World.T.Helper()
	until := n.World.Now.Add(life).UnixMilli()
	n.Propose(&fsm.CreateOAuthToken{Token: fsm.OAuthToken{
		ID: id, Access: "access", Refresh: "refresh", Created: n.World.Now.UnixMilli(), Expires: until, Until: until,
		Owner: fsm.Owner{Username: "joe", Realm: "default_native"},
	}})
}

// refresh adds a replacement pair with the current time.
func refresh(n *storetest.Node, id, newID string) {
	n.World.T.Helper()
	n.Propose(&fsm.RefreshOAuthToken{
		ID: id, Refresh: "refresh", Now: n.World.Now.UnixMilli(), Sealed: "sealed",
		New: fsm.OAuthToken{ID: newID, Access: "access", Refresh: "refresh", Until: n.World.Now.Add(24 * time.Hour).UnixMilli()},
	})
}

func count[T any](records func(func(T) bool)) int {
	n := 0
	for range records {
		n++
	}
	return n
}

func TestNothingIsPurgedBeforeItExpires(t *testing.T) {
	n := storetest.OneNode(t)
	oauthToken(n, "a", time.Hour)
	refresh(n, "a", "b")
	if _, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "short", tokens.TokenOptions{Expiration: time.Minute}); err != nil {
		t.Fatal(err)
	}
	n.CreateToken("for-ever")
	n.Log.ExpectTrips(4, 0)

	n.World.Now = n.World.Now.Add(2 * oauth.RefreshWindow)
	if n.PurgeStep() {
		t.Error("there is more to purge")
	}
	n.Log.ExpectTrips(0, 0)

	n.World.Now = n.World.Now.Add(time.Millisecond)
	n.PurgeStep()
	n.Log.ExpectTrips(1, 0)
	if _, there := n.State.Current().ReplacementPair("a"); there {
		t.Error("the replacement pair is still there")
	}
	if count(n.State.Current().OAuthTokens()) != 2 || count(n.State.Current().ServiceTokens(storetest.Fleet)) != 2 {
		t.Error("a token is gone before its time")
	}
}

func TestExpiredOAuthTokensArePurged(t *testing.T) {
	n := storetest.OneNode(t)
	oauthToken(n, "a", time.Hour)
	oauthToken(n, "b", 2*time.Hour)
	n.World.Now = n.World.Now.Add(time.Hour)
	n.PurgeStep()
	state := n.State.Current()
	if _, there := state.OAuthToken("a"); there {
		t.Error("an expired token is still there")
	}
	if _, there := state.OAuthToken("b"); !there {
		t.Error("a token is gone before its time")
	}
}

func TestAnExpiredServiceTokenIsListedForAWeek(t *testing.T) {
	n := storetest.OneNode(t)
	if _, err := n.CreateServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "short", tokens.TokenOptions{Expiration: time.Minute}); err != nil {
		t.Fatal(err)
	}
	n.CreateToken("for-ever")
	n.World.Now = n.World.Now.Add(time.Minute + 7*24*time.Hour)
	n.PurgeStep()
	if _, there := n.CredentialsOf(storetest.Fleet)["short"]; !there {
		t.Error("the token is gone within the week")
	}
	n.World.Now = n.World.Now.Add(time.Millisecond)
	n.PurgeStep()
	listed := n.CredentialsOf(storetest.Fleet)
	_, short := listed["short"]
	if _, forever := listed["for-ever"]; short || !forever {
		t.Errorf("listed are %v", listed)
	}
}

func TestAPurgeGoesInBoundedSteps(t *testing.T) {
	const maxPurged = 500
	n := storetest.OneNode(t)
	for i := range maxPurged + 10 {
		oauthToken(n, fmt.Sprintf("%04d", i), time.Hour)
	}
	for i := range maxPurged {
		refresh(n, fmt.Sprintf("%04d", i), fmt.Sprintf("new%04d", i))
	}
	n.World.Now = n.World.Now.Add(time.Hour)
	size := func() int {
		return count(n.State.Current().OAuthTokens()) + count(n.State.Current().ReplacementPairs())
	}
	before := n.World.Entries()
	if more, entries := n.PurgeStep(), n.World.Entries()-before; more || entries != 3 {
		t.Errorf("one scan has dropped 1,010 records in %d entries, want 3; more: %t", entries, more)
	}
	if size() != maxPurged {
		t.Errorf("%d records are left, want the %d tokens that are good", size(), maxPurged)
	}
}

func TestAPurgeThatFailsIsTriedAgain(t *testing.T) {
	n := storetest.OneNode(t)
	oauthToken(n, "a", 0)
	n.Log.Failure = auth.ErrNoLeader
	if more, err := n.Purge(t.Context()); more || !errors.Is(err, auth.ErrNoLeader) {
		t.Errorf("more %v, %v", more, err)
	}
	n.Log.Failure = nil
	n.PurgeStep()
	if count(n.State.Current().OAuthTokens()) != 0 {
		t.Error("the token is still there")
	}
}

func TestAnUnchangedStateIsRewoundOnceTheClockIsSetBack(t *testing.T) {
	n := storetest.OneNode(t)
	oauthToken(n, "a", time.Hour)
	n.PurgeStep()
	n.World.Now = n.World.Now.Add(-24 * time.Hour)
	n.PurgeStep()
	if count(n.State.Current().OAuthTokens()) != 0 {
		t.Error("the token from the future is still there")
	}
}
