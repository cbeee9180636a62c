package security

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"jeton/fsm"
	"jeton/model/token"
)

// flood refuses credentials until the node notices a flood.
func (n *node) flood() {
	for !n.replica.Flooded() {
		_ = n.replica.Authenticate(context.Background(), func(*fsm.State) (bool, error) { return false, nil })
	}
}

func TestATokenFromAnotherNodeIsAcceptedInAFlood(t *testing.T) {
	w := newWorld(t)
	here, other := w.node(), w.node()
	here.bootstrap()
	here.flood()
	if _, err := here.Authenticate(t.Context(), presented(other.create("new")), ""); err != nil {
		t.Error(err)
	}
	here.expectRead(bearer(fleet, "new", "a secret of nobody"), "round")
}

func TestOnlyUnknownTokensAreThrottledAndOnlyInAFlood(t *testing.T) {
	w := newWorld(t)
	n := w.node(fileLine(w, "on-file", "the secret of the file"))
	n.bootstrap()
	n.role("tokens", "manage_token")
	access := n.grant(n.user(asker, "tokens"), clientCredentials())
	previous := kibana(n)
	rotated(n, time.Hour)
	n.SetAuditor(nil)
	for _, c := range []struct {
		name, authorization string
		unknown             bool
	}{
		{"no credentials", "", false},
		{"password", basic(asker, "any"), false},
		{"service token", presented(n.create("known")), false},
		{"previous secret", previous, false},
		{"file token", bearer(fleet, "on-file", "the secret of the file"), false},
		{"access token", accessOf(access), false},
		{"wrong name", bearer(fleet, "unknown", "a secret of nobody"), true},
		{"wrong secret", bearer(fleet, "known", "a secret of nobody"), true},
		{"wrong access token", "Bearer " + withAnotherSecret(t, access.AccessToken), true},
	} {
		synctest.Test(t, func(t *testing.T) {
			n.ResetReplica(n.Log) // each bubble's clock starts anew
			for _, flood := range []bool{false, true} {
				if flood {
					n.flood()
				}
				began := time.Now()
				n.Throttle(c.authorization)
				if took := time.Since(began); (took > 0) != (c.unknown && flood) || took > 5*time.Millisecond {
					t.Errorf("%s, flood: %t; it took %v", c.name, flood, took)
				}
			}
		})
	}
}

func TestANodeThatAuditsEveryRequestRevealsNothingByAPause(t *testing.T) {
	n := tokenNode(t)
	synctest.Test(t, func(t *testing.T) {
		n.flood()
		began := time.Now()
		n.Throttle(bearer(fleet, "unknown", "a secret of nobody"))
		if took := time.Since(began); took != 0 {
			t.Errorf("it took %v", took)
		}
	})
}

// kibana is a token that expires in 15 minutes, of a node with the users of tokenNode.
func kibana(n *node) string {
	n.put(&fsm.CreateServiceToken{Token: kibanaToken(n, "id 1")})
	return bearer("elastic/kibana", "token1", "the first secret")
}

func rotated(n *node, grace time.Duration) {
	n.put(&fsm.RotateServiceToken{
		Account: "elastic/kibana", Name: "token1", ID: "id 1",
		Hash:          fsm.Sensitive(token.HashFast(n.world.Secret("the second secret")).Text()),
		PreviousUntil: n.world.Now.Add(grace).UnixMilli(),
	})
}
