package oauth_test

import (
	"errors"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/token"
	"jeton/store/oauth"
	"jeton/store/tokens"
)

func TestAnAccessTokenEndsWithTheTokenItWasMadeFrom(t *testing.T) {
	for name, end := range map[string]func(*storetest.Node){
		"deleted": func(n *storetest.Node) { n.Propose(&fsm.DeleteServiceToken{Account: storetest.Worker, Name: "token1"}) },
		"rotated": func(n *storetest.Node) {
			if _, err := n.RotateServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "token1", storetest.Lasting(0)); err != nil {
				t.Fatal(err)
			}
		},
		"its account disabled": func(n *storetest.Node) { n.PutWorker(false) },
	} {
		t.Run(name, func(t *testing.T) {
			n := storetest.OneNode(t)
			n.PutWorker(true)
			i := n.AccessFor(n.CreateOwn("token1", tokens.TokenOptions{}))
			if who := n.ExpectAccepted(storetest.AccessOf(i)); who.Username != storetest.Worker || i.ExpiresIn != storetest.AccessLife {
				t.Errorf("%s for %v", who.Username, i.ExpiresIn)
			}
			end(n)
			n.ExpectRefused(storetest.AccessOf(i), storetest.RefusalAfter(name))
			if _, active := n.Introspect(i.AccessToken); active {
				t.Error("it is active")
			}
		})
	}
}

func TestAnAccessTokenDoesNotOutliveItsSecret(t *testing.T) {
	n := storetest.OneNode(t)
	n.PutWorker(true)
	b := n.CreateOwn("token1", tokens.TokenOptions{Expiration: 5 * time.Minute})
	if i := n.AccessFor(b); i.ExpiresIn != 5*time.Minute {
		t.Errorf("valid for %v, want 5m", i.ExpiresIn)
	}
	if _, err := n.RotateServiceToken(t.Context(), storetest.Elastic, "apps", "worker", "token1", storetest.Lasting(time.Minute)); err != nil {
		t.Fatal(err)
	}
	i := n.AccessFor(b)
	who, _ := n.Introspect(i.AccessToken)
	if end := n.World.Now.Add(time.Minute).UnixMilli(); i.ExpiresIn != time.Minute || who.Expires != end {
		t.Errorf("valid for %v, until %d, want 1m, until %d", i.ExpiresIn, who.Expires, end)
	}
}

func TestTheValidAccessTokensOfASecretAreLimited(t *testing.T) {
	n := storetest.OneNode(t)
	n.PutWorker(true)
	first, second := n.CreateOwn("token1", tokens.TokenOptions{}), n.CreateOwn("token2", tokens.TokenOptions{})
	who := n.ExpectAccepted(storetest.Presented(first))
	var last oauth.IssuedToken
	for range oauth.MaxTokensOfSecret {
		last = n.AccessFor(first)
	}
	full := &oauth.GrantError{oauth.InvalidRequest, "the client_secret already has 1000 valid access tokens, the limit: " +
		"let the client reuse each access token until it expires, revoke unused ones at /oauth2/revoke, or give each instance of the client its own service token"}
	_, err := n.CreateAccessTokenFor(t.Context(), who, oauth.AccessRequest{})
	storetest.ExpectError(t, err, full)
	n.AccessFor(second)
	if err := n.RevokeToken(t.Context(), who, token.SecretFrom(last.AccessToken)); err != nil {
		t.Fatal(err)
	}
	n.AccessFor(first)
	_, err = n.CreateAccessTokenFor(t.Context(), who, oauth.AccessRequest{})
	storetest.ExpectError(t, err, full)
	n.World.Later(storetest.AccessLife)
	n.AccessFor(first)
}

func TestATokenFromAFileGetsNoAccessToken(t *testing.T) {
	w := storetest.NewWorld(t)
	n := w.AddNode(storetest.FileLine(w, "filed", "secret of the file"))
	n.Bootstrap()
	for _, authorization := range []string{storetest.Bearer(storetest.Fleet, "filed", "secret of the file"), storetest.Basic(auth.ReservedUser, storetest.Password)} {
		_, err := n.CreateAccessTokenFor(t.Context(), n.ExpectAccepted(authorization), oauth.AccessRequest{})
		if refused, ok := errors.AsType[*oauth.GrantError](err); !ok || refused.Code != oauth.InvalidClient {
			t.Errorf("%v", err)
		}
	}
}

func TestAnAccountRevokesItsOwnTokensOnly(t *testing.T) {
	n := storetest.TokenNode(t)
	n.PutWorker(true)
	b := n.CreateOwn("token1", tokens.TokenOptions{})
	own, others := n.AccessFor(b), n.Grant(n.Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner))
	who := n.ExpectAccepted(storetest.AccessOf(own)) // the access token itself is enough
	for _, text := range []string{others.AccessToken, others.RefreshToken} {
		if err := n.RevokeToken(t.Context(), who, token.SecretFrom(text)); !isDenied(err) {
			t.Errorf("%v", err)
		}
	}
	for range 2 {
		if err := n.RevokeToken(t.Context(), n.ExpectAccepted(storetest.Presented(b)), token.SecretFrom(own.AccessToken)); err != nil {
			t.Error(err)
		}
	}
	n.ExpectRefused(storetest.AccessOf(own), storetest.Expired)
	n.ExpectAccepted(storetest.AccessOf(others))
	if err := n.RevokeToken(t.Context(), n.Native(storetest.Asker), token.SecretFrom(others.RefreshToken)); err != nil {
		t.Error(err)
	}
	n.ExpectRefused(storetest.AccessOf(others), storetest.Expired)
	expectNoGrant(n, n.Native(storetest.Asker), storetest.RefreshGrant(others.RefreshToken), refused("token has been invalidated"))
}

// A service that reads only the name would take the user for the account.
func TestAUserWithTheNameOfAnAccountIsNotActive(t *testing.T) {
	n := storetest.TokenNode(t)
	n.User(storetest.Worker)
	if _, active := n.Introspect(n.Grant(n.Native(storetest.Asker), storetest.PasswordGrant(storetest.Worker)).AccessToken); active {
		t.Error("the user's token is active")
	}
	if who, active := n.Introspect(n.Grant(n.Native(storetest.Asker), storetest.PasswordGrant(storetest.Owner)).AccessToken); !active || who.Username != storetest.Owner {
		t.Error("the other user's is not")
	}
}

// A gateway that checks tokens by introspection would otherwise let callers pass with it.
func TestAScopeHasNoRoleThatWasDeleted(t *testing.T) {
	n := storetest.OneNode(t)
	n.Role("watcher", "monitor")
	n.PutWorker(true, "watcher")
	i := n.AccessFor(n.CreateOwn("token1", tokens.TokenOptions{}))
	if who, _ := n.Introspect(i.AccessToken); i.Scope != "watcher" || who.Scope() != "watcher" {
		t.Errorf("%q, then %q", i.Scope, who.Scope())
	}
	n.Propose(&fsm.DeleteRole{Name: "watcher"})
	if who, _ := n.Introspect(i.AccessToken); who.Scope() != "" {
		t.Errorf("%q after the role was deleted", who.Scope())
	}
}

func TestAScopeHasNoRoleThatLooksLikeTwo(t *testing.T) {
	who := auth.Identity{Roles: []string{"reader", "not admin", "not,admin", "größe", `a"b`, "team:x/y"}}
	if got := who.Scope(); got != "reader team:x/y" {
		t.Errorf("%q", got)
	}
}

func isDenied(err error) bool {
	_, denied := errors.AsType[*auth.PermissionError](err)
	return denied
}
