package auth_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/model/token"
)

// flood refuses credentials until the node notices a flood.
func flood(n *storetest.Node) {
	for !n.Replica.Flooded() {
		_ = n.Replica.Authenticate(context.Background(), func(*fsm.State) (bool, error) { return false, nil })
	}
}

func TestATokenFromAnotherNodeIsAcceptedInAFlood(t *testing.T) {
	w := storetest.NewWorld(t)
	here, other := w.AddNode(), w.AddNode()
	here.Bootstrap()
	flood(here)
	if _, err := here.Authenticate(t.Context(), storetest.Presented(other.CreateToken("new")), ""); err != nil {
		t.Error(err)
	}
	expectRead(here, storetest.Bearer(storetest.Fleet, "new", "a secret of nobody"), "round")
}

func TestOnlyUnknownTokensAreThrottledAndOnlyInAFlood(t *testing.T) {
	w := storetest.NewWorld(t)
	n := w.AddNode(storetest.FileLine(w, "on-file", "the secret of the file"))
	n.Bootstrap()
	n.Role("tokens", "manage_token")
	access := n.Grant(n.User(storetest.Asker, "tokens"), storetest.ClientCredentials())
	previous := kibana(n)
	rotated(n, time.Hour)
	n.SetAuditor(nil)
	for _, c := range []struct {
		name, authorization string
		unknown             bool
	}{
		{"no credentials", "", false},
		{"password", storetest.Basic(storetest.Asker, "any"), false},
		{"service token", storetest.Presented(n.CreateToken("known")), false},
		{"previous secret", previous, false},
		{"file token", storetest.Bearer(storetest.Fleet, "on-file", "the secret of the file"), false},
		{"access token", storetest.AccessOf(access), false},
		{"wrong name", storetest.Bearer(storetest.Fleet, "unknown", "a secret of nobody"), true},
		{"wrong secret", storetest.Bearer(storetest.Fleet, "known", "a secret of nobody"), true},
		{"wrong access token", "Bearer " + storetest.WithAnotherSecret(t, access.AccessToken), true},
	} {
		synctest.Test(t, func(t *testing.T) {
			n.ResetReplica(n.Log) // each bubble's clock starts anew
			for _, flooded := range []bool{false, true} {
				if flooded {
					flood(n)
				}
				began := time.Now()
				n.Throttle(c.authorization)
				if took := time.Since(began); (took > 0) != (c.unknown && flooded) || took > 5*time.Millisecond {
					t.Errorf("%s, flood: %t; it took %v", c.name, flooded, took)
				}
			}
		})
	}
}

func TestANodeThatAuditsEveryRequestRevealsNothingByAPause(t *testing.T) {
	n := storetest.TokenNode(t)
	synctest.Test(t, func(t *testing.T) {
		flood(n)
		began := time.Now()
		n.Throttle(storetest.Bearer(storetest.Fleet, "unknown", "a secret of nobody"))
		if took := time.Since(began); took != 0 {
			t.Errorf("it took %v", took)
		}
	})
}

// kibana is a token that expires in 15 minutes, of a node with the users of TokenNode.
func kibana(n *storetest.Node) string {
	n.PutCommand(&fsm.CreateServiceToken{Token: storetest.KibanaToken(n, "id 1")})
	return storetest.Bearer("elastic/kibana", "token1", "the first secret")
}

func rotated(n *storetest.Node, grace time.Duration) {
	n.PutCommand(&fsm.RotateServiceToken{
		Account: "elastic/kibana", Name: "token1", ID: "id 1",
		Hash:          fsm.Sensitive(token.HashFast(n.World.Secret("the second secret")).Text()),
		PreviousUntil: n.World.Now.Add(grace).UnixMilli(),
	})
}
