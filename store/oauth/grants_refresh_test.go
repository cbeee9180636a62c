package oauth_test

import (
	"errors"
	"sync"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/token"
	"jeton/store/oauth"
)

func refused(description string) *oauth.GrantError {
	return &oauth.GrantError{"invalid_grant", description}
}

// The words for each refresh token that gives nothing.
func TestEveryRefusedRefreshHasItsOwnText(t *testing.T) {
	for _, c := range []struct {
		name string
		// story prepares the token and returns what the client presents.
		story func(n *storetest.Node, client auth.Identity, refresh string) string
		want  string
	}{
		{"unknown", func(n *storetest.Node, _ auth.Identity, _ string) string {
			return token.NewPair(n.World.Now).Refresh.Reveal()
		},
			"could not refresh the requested token"},
		{"undecodable", func(*storetest.Node, auth.Identity, string) string { return "garbage" },
			"could not refresh the requested token"},
		{"another secret", func(n *storetest.Node, _ auth.Identity, refresh string) string {
			return storetest.WithAnotherSecret(n.World.T, refresh)
		},
			"could not refresh the requested token"},
		{"an access token", func(n *storetest.Node, client auth.Identity, _ string) string {
			return n.Grant(client, storetest.PasswordGrant(storetest.Owner)).AccessToken
		},
			"could not refresh the requested token"},
		{"24 hours old", func(n *storetest.Node, _ auth.Identity, refresh string) string {
			n.World.Later(24 * time.Hour)
			return refresh
		}, "token document has expired"},
		{"24 hours old and purged", func(n *storetest.Node, _ auth.Identity, refresh string) string {
			n.World.Later(24 * time.Hour)
			purge(n, refresh)
			return refresh
		}, "token document has expired"},
		{"invalidated", func(n *storetest.Node, _ auth.Identity, refresh string) string {
			expectInvalidated(n, thatRefresh(refresh), oauth.Invalidated{Now: 1})
			return refresh
		}, "token has been invalidated"},
		{"refreshed 30 s and more ago", func(n *storetest.Node, client auth.Identity, refresh string) string {
			n.Grant(client, storetest.RefreshGrant(refresh))
			n.World.Later(30*time.Second + time.Millisecond)
			return refresh
		}, "token has already been refreshed more than 30 seconds in the past"},
		{"refreshed in the future", func(n *storetest.Node, client auth.Identity, refresh string) string {
			n.Grant(client, storetest.RefreshGrant(refresh))
			n.World.Later(-30*time.Second - time.Millisecond)
			return refresh
		}, "token has been refreshed more than 30 seconds in the future, clock skew too great"},
		{"refreshed, and the pair purged", func(n *storetest.Node, client auth.Identity, refresh string) string {
			n.Grant(client, storetest.RefreshGrant(refresh))
			n.Propose(&fsm.PurgeExpired{ReplacementPairs: []string{idOf(n.World.T, refresh)}, ReplacementPairsBefore: n.World.Now.Add(time.Minute).UnixMilli()})
			return refresh
		}, "token has already been refreshed more than 30 seconds in the past"},
		{"the owner deleted", func(n *storetest.Node, _ auth.Identity, refresh string) string {
			n.Propose(&fsm.DeleteUser{Name: storetest.Owner})
			return refresh
		}, "could not refresh the requested token"},
		{"the owner disabled", func(n *storetest.Node, _ auth.Identity, refresh string) string {
			n.Propose(&fsm.SetUserEnabled{Name: storetest.Owner})
			return refresh
		}, "could not refresh the requested token"},
		{"the owner disabled within the window", func(n *storetest.Node, client auth.Identity, refresh string) string {
			n.Grant(client, storetest.RefreshGrant(refresh))
			n.Propose(&fsm.SetUserEnabled{Name: storetest.Owner})
			return refresh
		}, "could not refresh the requested token"},
		{"the owner recreated", func(n *storetest.Node, _ auth.Identity, refresh string) string {
			n.Propose(&fsm.DeleteUser{Name: storetest.Owner})
			n.PutCommand(&fsm.PutUser{User: fsm.User{Name: storetest.Owner, ID: "another", Password: "a hash"}})
			return refresh
		}, "could not refresh the requested token"},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := storetest.TokenNode(t)
			client := n.Native(storetest.Asker)
			refresh := n.Grant(client, storetest.PasswordGrant(storetest.Owner)).RefreshToken
			expectNoGrant(n, client, storetest.RefreshGrant(c.story(n, client, refresh)), refused(c.want))
		})
	}
}

func TestARefreshTokenIsValidFor24Hours(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	first := n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	n.World.Later(24*time.Hour - time.Millisecond)
	second := n.Grant(client, storetest.RefreshGrant(first.RefreshToken))
	n.World.Later(24*time.Hour - time.Millisecond) // a life of its own
	n.Grant(client, storetest.RefreshGrant(second.RefreshToken))
}

func TestWithinTheWindowARefreshReturnsTheSamePair(t *testing.T) {
	nodes := storetest.TokenNodes(t, 3)
	first := nodes[0].Grant(nodes[0].Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner))
	second := nodes[0].Grant(nodes[0].Native(storetest.Asker), storetest.RefreshGrant(first.RefreshToken))
	for i, ago := range []time.Duration{0, time.Second, oauth.RefreshWindow, -oauth.RefreshWindow} { // the clocks of nodes differ
		n := nodes[i%len(nodes)]
		client := n.Native(storetest.Asker)
		n.World.Later(ago)
		again := n.Grant(client, storetest.RefreshGrant(first.RefreshToken))
		if again.AccessToken != second.AccessToken || again.RefreshToken != second.RefreshToken || again.ExpiresIn != storetest.AccessLife-max(0, ago) {
			t.Errorf("%v after the refresh: another pair", ago)
		}
		n.World.Later(-ago)
	}
	nodes[0].CatchUpNow()
	expectTokens(nodes[0], storetest.Owner, 2)
}

// Each node has its own Service and state; they share only the log.
func TestTwoHundredRefreshesAtThreeNodesCreateOnePair(t *testing.T) {
	nodes := storetest.TokenNodes(t, 3)
	first := nodes[0].Grant(nodes[0].Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner))
	var clients []auth.Identity
	for _, n := range nodes {
		clients = append(clients, n.Native(storetest.Asker))
	}
	const callers = 200
	pairs, errs := make([]oauth.IssuedToken, callers), make([]error, callers)
	start := make(chan struct{})
	var all sync.WaitGroup
	for i := range callers {
		all.Go(func() {
			<-start
			n := i % len(nodes)
			pairs[i], errs[i] = nodes[n].CreateOAuthToken(t.Context(), clients[n], storetest.RefreshGrant(first.RefreshToken))
		})
	}
	close(start)
	all.Wait()
	for i := range callers {
		if errs[i] != nil {
			t.Fatal(errs[i])
		}
		if pairs[i].AccessToken != pairs[0].AccessToken || pairs[i].RefreshToken != pairs[0].RefreshToken {
			t.Fatal("two new pairs")
		}
	}
	nodes[0].World.Keep(pairs[0])
	for _, n := range nodes {
		n.ExpectAccepted(storetest.AccessOf(pairs[0]))
		n.CatchUpNow()
		expectTokens(n, storetest.Owner, 2)
	}
}

func TestARefreshDoesNotEndTheOldAccessToken(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	first := n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	n.World.Later(time.Minute)
	second := n.Grant(client, storetest.RefreshGrant(first.RefreshToken))
	n.ExpectAccepted(storetest.AccessOf(first))
	n.World.Later(storetest.AccessLife - time.Minute)
	n.ExpectRefused(storetest.AccessOf(first), storetest.Expired)
	n.ExpectAccepted(storetest.AccessOf(second))
}

func TestARefreshReturnsTheCurrentOwner(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	first := n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	n.PutCommand(&fsm.PutUser{User: fsm.User{Name: storetest.Owner, Roles: []string{"tokens"}}})
	who := n.Grant(client, storetest.RefreshGrant(first.RefreshToken)).Authentication
	if who.Username != storetest.Owner || who.Type != auth.TypeToken || len(who.Roles) != 1 || who.Roles[0] != "tokens" {
		t.Errorf("%+v", who)
	}
}

func TestOnlyTheClientOfATokenCanRefreshIt(t *testing.T) {
	n := storetest.TokenNode(t)
	client, elastic := n.Native(storetest.Asker), n.ExpectAccepted(storetest.Basic(auth.ReservedUser, storetest.Password))
	refresh := n.Grant(client, storetest.PasswordGrant(storetest.Owner)).RefreshToken
	n.FileUser("filer", "secret of filer", "tokens")
	filer := n.ExpectAccepted(storetest.Basic("filer", "secret of filer"))
	namesake := n.Directory.WithRoles(n.State.Current(), auth.Identity{Username: storetest.Asker, Realm: auth.RealmFile, Roles: client.Roles})
	for _, other := range []auth.Identity{elastic, filer, namesake} {
		expectNoGrant(n, other, storetest.RefreshGrant(refresh), refused("tokens must be refreshed by the creating client"))
	}
	n.Grant(client, storetest.RefreshGrant(refresh))
	expectNoGrant(n, elastic, storetest.RefreshGrant(refresh), refused("tokens must be refreshed by the creating client"))
}

func TestWhoRunsAsTheClientIsTheClient(t *testing.T) {
	n := storetest.TokenNode(t)
	direct, runner := n.Native(storetest.Asker), n.RunningAs(storetest.Asker)
	n.Grant(direct, storetest.RefreshGrant(n.Grant(runner, storetest.PasswordGrant(storetest.Owner)).RefreshToken))
	n.Grant(runner, storetest.RefreshGrant(n.Grant(direct, storetest.PasswordGrant(storetest.Owner)).RefreshToken))
}

// A lagging node must not refuse a token that another node has just issued, nor refresh
// one of a deleted owner.
func TestARefreshUsesAnUpToDateState(t *testing.T) {
	nodes := storetest.TokenNodes(t, 2)
	client := nodes[1].Native(storetest.Asker)
	first := nodes[0].Grant(nodes[0].Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner))
	nodes[1].Grant(client, storetest.RefreshGrant(first.RefreshToken))
	nodes[1].Log.ExpectTrips(1, 1)

	second := nodes[0].Grant(nodes[0].Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner))
	nodes[0].Propose(&fsm.DeleteUser{Name: storetest.Owner})
	expectNoGrant(nodes[1], client, storetest.RefreshGrant(second.RefreshToken), refused("could not refresh the requested token"))
	nodes[1].Log.ExpectTrips(0, 1)
}

func TestARefreshWhoseAnswerIsLostIsRepeatedWithinTheWindow(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	first := n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	n.Log.AnswersGetLost = true
	if _, err := n.CreateOAuthToken(t.Context(), client, storetest.RefreshGrant(first.RefreshToken)); !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Fatalf("%v", err)
	}
	n.Log.AnswersGetLost = false
	n.ExpectAccepted(storetest.AccessOf(n.Grant(client, storetest.RefreshGrant(first.RefreshToken))))
	expectTokens(n, storetest.Owner, 2)
}
