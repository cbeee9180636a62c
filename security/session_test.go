package security

import (
	"testing"
	"time"

	"jeton/model/token"
)

func TestASessionEndsWithItsHourItsPasswordOrBySigningOut(t *testing.T) {
	for name, end := range map[string]func(*node, Identity, token.Secret) error{
		"hour":     func(n *node, _ Identity, _ token.Secret) error { n.world.Later(sessionLife); return nil },
		"sign-out": func(n *node, ann Identity, s token.Secret) error { return n.EndSession(n.world.T.Context(), ann, s) },
		"password": func(n *node, ann Identity, _ token.Secret) error {
			return n.ChangePassword(n.world.T.Context(), ann, "", NewPassword{Clear: new(token.SecretFrom("another-password"))})
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := oneNode(t)
			n.tokenService.Enabled = false
			ann := n.user("ann")
			issued, err := n.StartSession(t.Context(), ann)
			if err != nil {
				t.Fatal(err)
			}
			session := n.world.Secret(issued.AccessToken)
			n.world.Later(sessionLife - time.Second)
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
	n := oneNode(t)
	ann, bob := n.user("ann"), n.user("bob")
	for range maxSessions {
		if _, err := n.StartSession(t.Context(), ann); err != nil {
			t.Fatal(err)
		}
	}
	_, err := n.StartSession(t.Context(), ann)
	expectError(t, err, &GrantError{invalidRequest, "[ann] has signed in 1000 times within an hour, the limit: try again later"})
	if _, err := n.StartSession(t.Context(), bob); err != nil {
		t.Error("somebody else:", err)
	}
	n.world.Later(sessionLife)
	if _, err := n.StartSession(t.Context(), ann); err != nil {
		t.Error("an hour later:", err)
	}
}
