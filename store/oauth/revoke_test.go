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
	"jeton/store/tokens"
)

func revoke(n *storetest.Node, who auth.Identity, text string) {
	n.World.T.Helper()
	if err := n.RevokeToken(n.World.T.Context(), who, token.SecretFrom(text)); err != nil {
		n.World.T.Fatal(err)
	}
}

// expectRevoked checks that neither token of any pair works.
func expectRevoked(n *storetest.Node, client auth.Identity, pairs ...oauth.IssuedToken) {
	n.World.T.Helper()
	for i, pair := range pairs {
		if _, active := n.Introspect(pair.AccessToken); active {
			n.World.T.Errorf("access token %d is active", i)
		}
		if _, err := n.CreateOAuthToken(n.World.T.Context(), client, storetest.RefreshGrant(pair.RefreshToken)); err == nil {
			n.World.T.Errorf("refresh token %d gave a pair", i)
		}
	}
}

// refreshLikeAnOlderRelease refreshes a pair without recording the grant.
func refreshLikeAnOlderRelease(n *storetest.Node, _ auth.Identity, r oauth.TokenRequest) oauth.IssuedToken {
	n.World.T.Helper()
	old, _ := n.State.Current().OAuthToken(idOf(n.World.T, r.RefreshToken.Reveal()))
	pair := token.NewPair(n.World.Now)
	sealed, err := token.Seal(*r.RefreshToken, pair)
	if err != nil {
		n.World.T.Fatal(err)
	}
	n.Propose(&fsm.RefreshOAuthToken{
		ID: old.ID, Refresh: old.Refresh, Client: old.Client, Now: n.World.Now.UnixMilli() - 1,
		New: n.RecordOf(pair, old.Owner, old.Client), Sealed: fsm.Sensitive(sealed),
	})
	return oauth.IssuedToken{AccessToken: pair.Access.Reveal(), RefreshToken: pair.Refresh.Reveal(), ExpiresIn: storetest.AccessLife}
}

func TestRevokingAnyRefreshTokenEndsItsWholeGrantAndNoOther(t *testing.T) {
	for _, olderRefreshes := range []int{0, 2, 3} {
		for revoked := range 4 {
			n := storetest.TokenNode(t)
			client := n.Native(storetest.Asker)
			other, pairs := n.Grant(client, storetest.PasswordGrant(storetest.Owner)), []oauth.IssuedToken{n.Grant(client, storetest.PasswordGrant(storetest.Owner))}
			for i := range 3 {
				n.World.Later(time.Second)
				refresh := n.Grant
				if i < olderRefreshes {
					refresh = func(who auth.Identity, r oauth.TokenRequest) oauth.IssuedToken {
						return refreshLikeAnOlderRelease(n, who, r)
					}
				}
				pairs = append(pairs, refresh(client, storetest.RefreshGrant(pairs[i].RefreshToken)))
			}
			otherNext := n.Grant(client, storetest.RefreshGrant(other.RefreshToken))
			revoke(n, n.ExpectAccepted(storetest.AccessOf(pairs[0])), pairs[revoked].RefreshToken)
			expectRevoked(n, client, pairs...)
			n.ExpectAccepted(storetest.AccessOf(other))
			n.ExpectAccepted(storetest.AccessOf(n.Grant(client, storetest.RefreshGrant(otherNext.RefreshToken))))
		}
	}
}

func TestARefreshDuringARevocationDoesNotEscapeIt(t *testing.T) {
	nodes := storetest.TokenNodes(t, 2)
	n, there := nodes[0], nodes[1]
	client := there.Native(storetest.Asker)
	first := n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	expectInvalidated(n, oauth.Invalidation{AccessToken: new(token.SecretFrom(first.AccessToken))}, oauth.Invalidated{Now: 1})
	var second oauth.IssuedToken
	// With its access token invalid, the first round has a single command.
	n.World.BeforeCommit = func([]byte) {
		n.World.BeforeCommit = nil
		second = there.Grant(client, storetest.RefreshGrant(first.RefreshToken))
	}
	revoke(n, client, first.RefreshToken)
	if second.AccessToken == "" {
		t.Fatal("there was no refresh")
	}
	expectRevoked(n, client, first, second)
}

func TestAPartlyRevokedGrantHasAnUnknownOutcome(t *testing.T) {
	nodes := storetest.TokenNodes(t, 2)
	n, there := nodes[0], nodes[1]
	client := there.Native(storetest.Asker)
	first := n.Grant(client, storetest.PasswordGrant(storetest.Owner))
	revoke(n, client, first.AccessToken)
	n.World.BeforeCommit = func([]byte) {
		n.World.BeforeCommit = nil
		there.Grant(client, storetest.RefreshGrant(first.RefreshToken))
		n.Log.BeforeApply = sync.OnceFunc(func() { n.Log.Failure = auth.ErrNoLeader })
	}
	if err := n.RevokeToken(t.Context(), client, token.SecretFrom(first.RefreshToken)); !errors.Is(err, auth.ErrOutcomeUnknown) || errors.Is(err, auth.ErrNoLeader) {
		t.Errorf("got %v, want an unknown outcome", err)
	}
}

func TestARepeatedRefreshReportsTheTimeThatIsLeft(t *testing.T) {
	n := storetest.TokenNode(t)
	client := n.Native(storetest.Asker)
	again := storetest.RefreshGrant(n.Grant(client, storetest.PasswordGrant(storetest.Owner)).RefreshToken)
	n.Grant(client, again)
	n.World.Later(20 * time.Second)
	if got, want := n.Grant(client, again).ExpiresIn, storetest.AccessLife-20*time.Second; got != want {
		t.Errorf("it expires in %v, want %v", got, want)
	}
}

func TestAnAccessTokenIsNotPromisedForLongerThanItsSecret(t *testing.T) {
	n := storetest.OneNode(t)
	n.PutWorker(true)
	who := n.ExpectAccepted(storetest.Presented(n.CreateOwn("token1", tokens.TokenOptions{})))
	if _, err := n.RotateServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "token1", storetest.Lasting(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if i, err := n.CreateAccessTokenFor(t.Context(), who, oauth.AccessRequest{}); err != nil || i.ExpiresIn != time.Minute {
		t.Errorf("after a rotation during the request it expires in %v, %v", i.ExpiresIn, err)
	}
	ending := n.CreateOwn("token2", tokens.TokenOptions{Expiration: time.Minute})
	n.World.Later(time.Minute - time.Millisecond)
	_, err := n.CreateAccessTokenFor(t.Context(), n.ExpectAccepted(storetest.Presented(ending)), oauth.AccessRequest{})
	storetest.ExpectError(t, err, refused("the credential expires in less than a second: use a newer one"))
}

func TestIntrospectionReportsTheEndOfTheGracePeriod(t *testing.T) {
	n := storetest.OneNode(t)
	n.PutWorker(true)
	b := n.CreateOwn("token1", tokens.TokenOptions{})
	access := n.AccessFor(b)
	if _, err := n.RotateServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "token1", storetest.Lasting(time.Minute)); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{access.AccessToken, b.Encode()} {
		if who, active := n.Introspect(text); !active || who.Expires != n.World.Now.Add(time.Minute).UnixMilli() {
			t.Errorf("active: %v, until %v", active, time.UnixMilli(who.Expires))
		}
	}
}

func TestAScopeThatNamesAMissingRoleSaysSo(t *testing.T) {
	n := storetest.OneNode(t)
	n.PutWorker(true, "lost")
	_, err := n.CreateAccessTokenFor(t.Context(), n.ExpectAccepted(storetest.Presented(n.CreateOwn("token1", tokens.TokenOptions{}))), oauth.AccessRequest{Scope: []string{"lost"}})
	storetest.ExpectError(t, err, &oauth.GrantError{"invalid_scope", "service account [apps/worker] has the role [lost], but that role does not exist: create it"})
}
