package security

import (
	"errors"
	"fmt"
	"testing"

	"jeton/fsm"
	"jeton/internal/testissuer"
	"jeton/security/trust"
)

// racing calls do, and calls it once more between its checks and its commit.
func (n *node) racing(do func() error) (first, second error) {
	n.world.BeforeCommit = func([]byte) {
		n.world.BeforeCommit = nil
		first = do()
	}
	second = do()
	return first, second
}

func TestConcurrentRequestsCannotExceedTheLimitOfIssuers(t *testing.T) {
	n := oneNode(t)
	for i := range trust.MaxIssuers - 1 {
		n.propose(&fsm.PutIssuer{Issuer: fsm.Issuer{Name: fmt.Sprint("old", i), Pasted: true}})
	}
	settings := trust.Issuer{Preset: trust.GitHub, JWKS: testissuer.Offline("", "ES256").JWKS()}
	rehearsal := n.rehearse(elastic)
	for i, name := range []string{"a", "a", "b"} {
		if v, _ := rehearsal.PutIssuer(name, settings); (v.Err == nil) != (name == "a") {
			t.Errorf("rehearsed change %d: %v", i, v.Err)
		}
	}
	name := "new"
	first, second := n.racing(func() error {
		name += "er"
		_, _, err := n.PutIssuer(t.Context(), elastic, name, settings)
		return err
	})
	if first != nil || !errors.Is(second, errTooManyIssuers) {
		t.Errorf("%v, then %v", first, second)
	}
}

func TestConcurrentRequestsCannotExceedALimitOfTokens(t *testing.T) {
	for name, prepare := range map[string]func(*node) (limit int, create func() (IssuedToken, error)){
		"of a secret": func(n *node) (int, func() (IssuedToken, error)) {
			n.account(true)
			who := n.expectAccepted(presented(n.createOwn("a", TokenOptions{})))
			return maxTokensOfSecret, func() (IssuedToken, error) { return n.CreateAccessToken(t.Context(), who, nil) }
		},
		"of sessions": func(n *node) (int, func() (IssuedToken, error)) {
			who := n.user("ann")
			return maxSessions, func() (IssuedToken, error) { return n.StartSession(t.Context(), who) }
		},
		"of an owner, by refreshing": func(n *node) (int, func() (IssuedToken, error)) {
			client := n.native(asker)
			n.oauth.limit = 3
			pairs := []IssuedToken{n.grant(client, passwordGrant(owner)), n.grant(client, passwordGrant(owner))}
			return 1, func() (IssuedToken, error) {
				refresh := pairs[0].RefreshToken
				pairs = pairs[1:]
				return n.CreateOAuthToken(t.Context(), client, refreshGrant(refresh))
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := tokenNode(t)
			room, issue := prepare(n)
			create := func() error { _, err := issue(); return err }
			for range room - 1 {
				expectPermitted(t, create())
			}
			first, second := n.racing(create)
			if _, full := errors.AsType[*TokenLimitError](second); first != nil || !full {
				t.Errorf("%v, then %v", first, second)
			}
		})
	}
}
