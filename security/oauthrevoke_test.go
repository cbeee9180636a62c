package security

import (
	"errors"
	"sync"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/model/token"
)

func (n *node) revoke(who Identity, text string) {
	n.world.T.Helper()
	if err := n.RevokeToken(n.world.T.Context(), who, token.SecretFrom(text)); err != nil {
		n.world.T.Fatal(err)
	}
}

// expectRevoked checks that neither token of any pair works.
func (n *node) expectRevoked(client Identity, pairs ...IssuedToken) {
	n.world.T.Helper()
	for i, pair := range pairs {
		if _, active := n.introspect(pair.AccessToken); active {
			n.world.T.Errorf("access token %d is active", i)
		}
		if _, err := n.CreateOAuthToken(n.world.T.Context(), client, refreshGrant(pair.RefreshToken)); err == nil {
			n.world.T.Errorf("refresh token %d gave a pair", i)
		}
	}
}

// refreshLikeAnOlderRelease refreshes a pair without recording the grant.
func (n *node) refreshLikeAnOlderRelease(_ Identity, r TokenRequest) IssuedToken {
	n.world.T.Helper()
	old, _ := n.state.Current().OAuthToken(idOf(n.world.T, r.RefreshToken.Reveal()))
	pair := token.NewPair(n.world.Now)
	sealed, err := token.Seal(*r.RefreshToken, pair)
	if err != nil {
		n.world.T.Fatal(err)
	}
	n.propose(&fsm.RefreshOAuthToken{
		ID: old.ID, Refresh: old.Refresh, Client: old.Client, Now: n.world.Now.UnixMilli() - 1,
		New: n.recordOf(pair, old.Owner, old.Client), Sealed: fsm.Sensitive(sealed),
	})
	return IssuedToken{AccessToken: pair.Access.Reveal(), RefreshToken: pair.Refresh.Reveal(), ExpiresIn: accessLife}
}

func TestRevokingAnyRefreshTokenEndsItsWholeGrantAndNoOther(t *testing.T) {
	for _, olderRefreshes := range []int{0, 2, 3} {
		for revoked := range 4 {
			n := tokenNode(t)
			client := n.native(asker)
			other, pairs := n.grant(client, passwordGrant(owner)), []IssuedToken{n.grant(client, passwordGrant(owner))}
			for i := range 3 {
				n.world.Later(time.Second)
				refresh := n.grant
				if i < olderRefreshes {
					refresh = n.refreshLikeAnOlderRelease
				}
				pairs = append(pairs, refresh(client, refreshGrant(pairs[i].RefreshToken)))
			}
			otherNext := n.grant(client, refreshGrant(other.RefreshToken))
			n.revoke(n.expectAccepted(accessOf(pairs[0])), pairs[revoked].RefreshToken)
			n.expectRevoked(client, pairs...)
			n.expectAccepted(accessOf(other))
			n.expectAccepted(accessOf(n.grant(client, refreshGrant(otherNext.RefreshToken))))
		}
	}
}

func TestARefreshDuringARevocationDoesNotEscapeIt(t *testing.T) {
	nodes := tokenNodes(t, 2)
	n, there := nodes[0], nodes[1]
	client := there.native(asker)
	first := n.grant(client, passwordGrant(owner))
	n.expectInvalidated(Invalidation{AccessToken: new(token.SecretFrom(first.AccessToken))}, Invalidated{Now: 1})
	var second IssuedToken
	// With its access token invalid, the first round has a single command.
	n.world.BeforeCommit = func([]byte) {
		n.world.BeforeCommit = nil
		second = there.grant(client, refreshGrant(first.RefreshToken))
	}
	n.revoke(client, first.RefreshToken)
	if second.AccessToken == "" {
		t.Fatal("there was no refresh")
	}
	n.expectRevoked(client, first, second)
}

func TestAPartlyRevokedGrantHasAnUnknownOutcome(t *testing.T) {
	nodes := tokenNodes(t, 2)
	n, there := nodes[0], nodes[1]
	client := there.native(asker)
	first := n.grant(client, passwordGrant(owner))
	n.revoke(client, first.AccessToken)
	n.world.BeforeCommit = func([]byte) {
		n.world.BeforeCommit = nil
		there.grant(client, refreshGrant(first.RefreshToken))
		n.Log.BeforeApply = sync.OnceFunc(func() { n.Log.Failure = ErrNoLeader })
	}
	if err := n.RevokeToken(t.Context(), client, token.SecretFrom(first.RefreshToken)); !errors.Is(err, ErrOutcomeUnknown) || errors.Is(err, ErrNoLeader) {
		t.Errorf("got %v, want an unknown outcome", err)
	}
}

func TestARepeatedRefreshReportsTheTimeThatIsLeft(t *testing.T) {
	n := tokenNode(t)
	client := n.native(asker)
	again := refreshGrant(n.grant(client, passwordGrant(owner)).RefreshToken)
	n.grant(client, again)
	n.world.Later(20 * time.Second)
	if got, want := n.grant(client, again).ExpiresIn, accessLife-20*time.Second; got != want {
		t.Errorf("it expires in %v, want %v", got, want)
	}
}

func TestAnAccessTokenIsNotPromisedForLongerThanItsSecret(t *testing.T) {
	n := oneNode(t)
	n.account(true)
	who := n.expectAccepted(presented(n.createOwn("token1", TokenOptions{})))
	if _, err := n.RotateServiceToken(t.Context(), elastic, "apps", "worker", "token1", lasting(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if i, err := n.CreateAccessTokenFor(t.Context(), who, AccessRequest{}); err != nil || i.ExpiresIn != time.Minute {
		t.Errorf("after a rotation during the request it expires in %v, %v", i.ExpiresIn, err)
	}
	ending := n.createOwn("token2", TokenOptions{Expiration: time.Minute})
	n.world.Later(time.Minute - time.Millisecond)
	_, err := n.CreateAccessTokenFor(t.Context(), n.expectAccepted(presented(ending)), AccessRequest{})
	expectError(t, err, refused("the credential expires in less than a second: use a newer one"))
}

func TestIntrospectionReportsTheEndOfTheGracePeriod(t *testing.T) {
	n := oneNode(t)
	n.account(true)
	b := n.createOwn("token1", TokenOptions{})
	access := n.accessFor(b)
	if _, err := n.RotateServiceToken(t.Context(), elastic, "apps", "worker", "token1", lasting(time.Minute)); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{access.AccessToken, b.Encode()} {
		if who, active := n.introspect(text); !active || who.Expires != n.world.Now.Add(time.Minute).UnixMilli() {
			t.Errorf("active: %v, until %v", active, time.UnixMilli(who.Expires))
		}
	}
}

func TestAScopeThatNamesAMissingRoleSaysSo(t *testing.T) {
	n := oneNode(t)
	n.account(true, "lost")
	_, err := n.CreateAccessTokenFor(t.Context(), n.expectAccepted(presented(n.createOwn("token1", TokenOptions{}))), AccessRequest{Scope: []string{"lost"}})
	expectError(t, err, &GrantError{"invalid_scope", "service account [apps/worker] has the role [lost], but that role does not exist: create it"})
}
