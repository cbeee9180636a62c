package security

import (
	"errors"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/model/token"
)

// accessFor returns an access token that a service account creates with its token.
func (n *node) accessFor(b token.Bearer) IssuedToken {
	n.world.T.Helper()
	i, err := n.CreateAccessTokenFor(n.world.T.Context(), n.expectAccepted(presented(b)), AccessRequest{})
	if err != nil {
		n.world.T.Fatal(err)
	}
	n.world.keep(i)
	return i
}

func (n *node) introspect(text string) (Identity, bool) {
	n.world.T.Helper()
	who, active, err := n.IntrospectToken(n.world.T.Context(), nobody, token.SecretFrom(text))
	if err != nil {
		n.world.T.Fatal(err)
	}
	return who, active
}

func TestAnAccessTokenEndsWithTheTokenItWasMadeFrom(t *testing.T) {
	for name, end := range map[string]func(*node){
		"deleted": func(n *node) { n.propose(&fsm.DeleteServiceToken{Account: worker, Name: "token1"}) },
		"rotated": func(n *node) {
			if _, err := n.RotateServiceToken(t.Context(), elastic, "apps", "worker", "token1", lasting(0)); err != nil {
				t.Fatal(err)
			}
		},
		"its account disabled": func(n *node) { n.account(false) },
	} {
		t.Run(name, func(t *testing.T) {
			n := oneNode(t)
			n.account(true)
			i := n.accessFor(n.createOwn("token1", TokenOptions{}))
			if who := n.expectAccepted(accessOf(i)); who.Username != worker || i.ExpiresIn != accessLife {
				t.Errorf("%s for %v", who.Username, i.ExpiresIn)
			}
			end(n)
			n.expectRefused(accessOf(i), refusalAfter(name))
			if _, active := n.introspect(i.AccessToken); active {
				t.Error("it is active")
			}
		})
	}
}

func TestAnAccessTokenDoesNotOutliveItsSecret(t *testing.T) {
	n := oneNode(t)
	n.account(true)
	b := n.createOwn("token1", TokenOptions{Expiration: 5 * time.Minute})
	if i := n.accessFor(b); i.ExpiresIn != 5*time.Minute {
		t.Errorf("valid for %v, want 5m", i.ExpiresIn)
	}
	if _, err := n.RotateServiceToken(t.Context(), elastic, "apps", "worker", "token1", lasting(time.Minute)); err != nil {
		t.Fatal(err)
	}
	i := n.accessFor(b)
	who, _ := n.introspect(i.AccessToken)
	if end := n.world.Now.Add(time.Minute).UnixMilli(); i.ExpiresIn != time.Minute || who.Expires != end {
		t.Errorf("valid for %v, until %d, want 1m, until %d", i.ExpiresIn, who.Expires, end)
	}
}

func TestTheValidAccessTokensOfASecretAreLimited(t *testing.T) {
	n := oneNode(t)
	n.account(true)
	first, second := n.createOwn("token1", TokenOptions{}), n.createOwn("token2", TokenOptions{})
	who := n.expectAccepted(presented(first))
	var last IssuedToken
	for range maxTokensOfSecret {
		last = n.accessFor(first)
	}
	full := &GrantError{invalidRequest, "the client_secret already has 1000 valid access tokens, the limit: " +
		"let the client reuse each access token until it expires, revoke unused ones at /oauth2/revoke, or give each instance of the client its own service token"}
	_, err := n.CreateAccessTokenFor(t.Context(), who, AccessRequest{})
	expectError(t, err, full)
	n.accessFor(second)
	if err := n.RevokeToken(t.Context(), who, token.SecretFrom(last.AccessToken)); err != nil {
		t.Fatal(err)
	}
	n.accessFor(first)
	_, err = n.CreateAccessTokenFor(t.Context(), who, AccessRequest{})
	expectError(t, err, full)
	n.world.Later(accessLife)
	n.accessFor(first)
}

func TestATokenFromAFileGetsNoAccessToken(t *testing.T) {
	w := newWorld(t)
	n := w.node(fileLine(w, "filed", "secret of the file"))
	n.bootstrap()
	for _, authorization := range []string{bearer(fleet, "filed", "secret of the file"), basic(ReservedUser, password)} {
		_, err := n.CreateAccessTokenFor(t.Context(), n.expectAccepted(authorization), AccessRequest{})
		if refused, ok := errors.AsType[*GrantError](err); !ok || refused.Code != InvalidClient {
			t.Errorf("%v", err)
		}
	}
}

func TestAnAccountRevokesItsOwnTokensOnly(t *testing.T) {
	n := tokenNode(t)
	n.account(true)
	b := n.createOwn("token1", TokenOptions{})
	own, others := n.accessFor(b), n.grant(n.native(asker), passwordGrant(owner))
	who := n.expectAccepted(accessOf(own)) // the access token itself is enough
	for _, text := range []string{others.AccessToken, others.RefreshToken} {
		if err := n.RevokeToken(t.Context(), who, token.SecretFrom(text)); !isDenied(err) {
			t.Errorf("%v", err)
		}
	}
	for range 2 {
		if err := n.RevokeToken(t.Context(), n.expectAccepted(presented(b)), token.SecretFrom(own.AccessToken)); err != nil {
			t.Error(err)
		}
	}
	n.expectRefused(accessOf(own), expired)
	n.expectAccepted(accessOf(others))
	if err := n.RevokeToken(t.Context(), n.native(asker), token.SecretFrom(others.RefreshToken)); err != nil {
		t.Error(err)
	}
	n.expectRefused(accessOf(others), expired)
	expectNoGrant(n, n.native(asker), refreshGrant(others.RefreshToken), refused("token has been invalidated"))
}

// A service that reads only the name would take the user for the account.
func TestAUserWithTheNameOfAnAccountIsNotActive(t *testing.T) {
	n := tokenNode(t)
	n.user(worker)
	if _, active := n.introspect(n.grant(n.native(asker), passwordGrant(worker)).AccessToken); active {
		t.Error("the user's token is active")
	}
	if who, active := n.introspect(n.grant(n.native(asker), passwordGrant(owner)).AccessToken); !active || who.Username != owner {
		t.Error("the other user's is not")
	}
}

// A gateway that checks tokens by introspection would otherwise let callers pass with it.
func TestAScopeHasNoRoleThatWasDeleted(t *testing.T) {
	n := oneNode(t)
	n.role("watcher", "monitor")
	n.account(true, "watcher")
	i := n.accessFor(n.createOwn("token1", TokenOptions{}))
	if who, _ := n.introspect(i.AccessToken); i.Scope != "watcher" || who.Scope() != "watcher" {
		t.Errorf("%q, then %q", i.Scope, who.Scope())
	}
	n.propose(&fsm.DeleteRole{Name: "watcher"})
	if who, _ := n.introspect(i.AccessToken); who.Scope() != "" {
		t.Errorf("%q after the role was deleted", who.Scope())
	}
}

func TestAScopeHasNoRoleThatLooksLikeTwo(t *testing.T) {
	who := Identity{Roles: []string{"reader", "not admin", "not,admin", "größe", `a"b`, "team:x/y"}}
	if got := who.Scope(); got != "reader team:x/y" {
		t.Errorf("%q", got)
	}
}
