package sso_test

import (
	"errors"
	"testing"

	"jeton/auth"
	"jeton/internal/testing/storetest"
)

// This node has the fewer groups already, but a node that lags may not, and may still hold its lease.
func TestASignInThatIsRepeatedAfterAnUnknownOutcomeIsARevocation(t *testing.T) {
	n, fewer := storetest.WithPeople(t), storetest.ClaimsOf("ann", "staff")
	n.SessionOf(storetest.ClaimsOf("ann", "admins", "staff"))
	n.Log.AnswersGetLost = true
	if _, err := n.SignIn(n.NewRequest(), fewer); !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Fatal(err)
	}
	n.Log.AnswersGetLost, n.Log.Revocations = false, 0
	n.SessionOf(fewer)
	if n.Log.Revocations == 0 {
		t.Error("the sign-in has not waited for the other nodes")
	}
}
