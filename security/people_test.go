package security

import (
	"errors"
	"testing"

	"jeton/fsm"
	"jeton/model/resource"
)

// This node has the fewer groups already, but a node that lags may not, and may still hold its lease.
func TestASignInThatIsRepeatedAfterAnUnknownOutcomeIsARevocation(t *testing.T) {
	n, fewer := withPeople(t), claimsOf("ann", "staff")
	n.login(claimsOf("ann", "admins", "staff"))
	n.Log.AnswersGetLost = true
	if _, err := n.SignIn(n.request(), fewer); !errors.Is(err, ErrOutcomeUnknown) {
		t.Fatal(err)
	}
	n.Log.AnswersGetLost, n.Log.Revocations = false, 0
	n.login(fewer)
	if n.Log.Revocations == 0 {
		t.Error("the sign-in has not waited for the other nodes")
	}
}

// No guard admits a person, so one that is cut off is no reason for a warning.
func TestARoleMappingRevokesNothingAtAGuard(t *testing.T) {
	kind := resource.RoleMappings.Name
	for _, c := range []fsm.Command{&fsm.PutRecord{Record: fsm.Record{Kind: kind}}, &fsm.DeleteRecord{Kind: kind}} {
		if !revokedBy(new(fsm.State), c, fsm.Replaced).nothing {
			t.Errorf("%s is reported as pending at guards", fsm.NameOf(c))
		}
	}
}
