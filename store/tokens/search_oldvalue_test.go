package tokens_test

import (
	"testing"
	"time"

	"jeton/internal/testing/storetest"
	"jeton/store/tokens"
)

// rotateForAWeek rotates token1 of fleet-server.
func rotateForAWeek(n *storetest.Node) tokens.CreatedToken {
	n.World.T.Helper()
	rotated, err := n.RotateServiceToken(n.World.T.Context(), storetest.Elastic, "elastic", "fleet-server", "token1", new(7*24*time.Hour))
	if err != nil {
		n.World.T.Fatal(err)
	}
	return rotated
}

func expectOldValue(n *storetest.Node, when string, used, inUse bool) {
	n.World.T.Helper()
	n.RecordUses()
	if info := n.CredentialsOf(storetest.Fleet)["token1"]; (info.PreviousLastUsed != 0) != used || info.PreviousInUse != inUse {
		n.World.T.Errorf("%s: %+v, want used %v, in use %v", when, info, used, inUse)
	}
}

func TestAnOldValueIsInUseUntilItsCallersHaveMovedOn(t *testing.T) {
	n := storetest.OneNode(t)
	old := storetest.Presented(n.CreateToken("token1"))
	n.ExpectAccepted(old)
	current := "Bearer " + rotateForAWeek(n).Value
	n.ExpectAccepted(current)
	expectOldValue(n, "used only before the rotation", false, false)

	n.ExpectAccepted(old)
	select {
	case <-n.ManyUses():
	default:
		t.Error("the first use of the old value waits for the next upkeep")
	}
	expectOldValue(n, "used after the rotation", true, true)
	n.World.Now = n.World.Now.Add(20 * time.Hour)
	expectOldValue(n, "between the runs of a nightly job", true, true)
	n.ExpectAccepted(current)
	expectOldValue(n, "the job has the new value", true, false)

	n.ExpectAccepted(old)
	n.World.Now = n.World.Now.Add(time.Hour)
	n.ExpectAccepted(current)
	expectOldValue(n, "one of two callers has the new value", true, true)
	n.World.Now = n.World.Now.Add(7 * 24 * time.Hour)
	expectOldValue(n, "after the grace period", false, false)
}

func TestASecondRotationReportsTheValueThatItRevokes(t *testing.T) {
	n := storetest.OneNode(t)
	old := storetest.Presented(n.CreateToken("token1"))
	if first := rotateForAWeek(n); first.Revoked != nil {
		t.Errorf("the first rotation revoked %+v", first.Revoked)
	}
	n.ExpectAccepted(old)
	n.RecordUses()
	n.World.Now = n.World.Now.Add(time.Hour)
	n.ExpectAccepted(old) // still pending at the next rotation
	if second := rotateForAWeek(n); second.Revoked == nil || second.Revoked.LastUsed == 0 {
		t.Errorf("the second rotation revoked %+v", second.Revoked)
	}
	expectOldValue(n, "only the revoked value was used", false, false)
}
