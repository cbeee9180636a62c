package oauth_test

import (
	"testing"
	"time"

	"jeton/auth"
	"jeton/internal/testing/storetest"
	"jeton/model/token"
	"jeton/store/oauth"
	"jeton/store/users"
)

func TestASessionEndsWithItsHourItsPasswordOrBySigningOut(t *testing.T) {
	for name, end := range map[string]func(*storetest.Node, auth.Identity, token.Secret) error{
		"hour": func(n *storetest.Node, _ auth.Identity, _ token.Secret) error {
			n.World.Later(oauth.SessionLife)
			return nil
		},
		"sign-out": func(n *storetest.Node, ann auth.Identity, s token.Secret) error {
			return n.EndSession(n.World.T.Context(), ann, s)
		},
		"password": func(n *storetest.Node, ann auth.Identity, _ token.Secret) error {
			return n.ChangePassword(n.World.T.Context(), ann, "", users.NewPassword{Clear: new(token.SecretFrom("another-password"))})
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := storetest.OneNode(t)
			n.TokenService.Enabled = false
			ann := n.User("ann")
			issued, err := n.StartSession(t.Context(), ann)
			if err != nil {
				t.Fatal(err)
			}
			session := n.World.Secret(issued.AccessToken)
			n.World.Later(oauth.SessionLife - time.Second)
			if who, err := n.AuthenticateSession(t.Context(), session); err != nil || who.Username != "ann" {
				t.Fatal(who.Username, err)
			}
			if err := end(n, ann, session); err != nil {
				t.Fatal(err)
			}
			if _, err := n.AuthenticateSession(t.Context(), session); err == nil {
				t.Error("the session is still accepted")
			}
		})
	}
}

func TestSigningInDoesNotFillTheState(t *testing.T) {
	n := storetest.OneNode(t)
	ann, bob := n.User("ann"), n.User("bob")
	for range oauth.MaxSessions {
		if _, err := n.StartSession(t.Context(), ann); err != nil {
			t.Fatal(err)
		}
	}
	_, err := n.StartSession(t.Context(), ann)
	storetest.ExpectError(t, err, &oauth.GrantError{oauth.InvalidRequest, "[ann] has signed in 1000 times within an hour, the limit: try again later"})
	if _, err := n.StartSession(t.Context(), bob); err != nil {
		t.Error("somebody else:", err)
	}
	n.World.Later(oauth.SessionLife)
	if _, err := n.StartSession(t.Context(), ann); err != nil {
		t.Error("an hour later:", err)
	}
}
