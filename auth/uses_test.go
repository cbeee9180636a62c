package auth_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
	"jeton/model/trust"
	"jeton/store/trusts"
)

func TestUnusedTrustsAndIssuersAreListed(t *testing.T) {
	here, there, _ := storetest.ThreeNodes(t)
	here.WithIssuer().StoreIssuer("idle", trust.Issuer{Preset: trust.GitLab})
	storetest.ExpectPermitted(t, here.PutTrustAs(storetest.Elastic, "apps/worker/busy", storetest.MainBranch), here.PutTrustAs(storetest.Elastic, "apps/worker/idle", storetest.MainBranch))
	const day = 24 * time.Hour
	there.ExpectTrusts(storetest.Elastic, trusts.TrustFilter{UnusedFor: day}, "")

	here.World.Later(2 * day)
	busy, _ := there.State.Current().Trust(storetest.Worker, "busy")
	there.Uses().NoteTrust(busy, here.World.Now)
	storetest.ExpectPermitted(t, there.NoteUses(t.Context()))
	here.ExpectTrusts(storetest.Elastic, trusts.TrustFilter{UnusedFor: day}, "apps/worker/idle")
	if unused, err := here.Issuers(t.Context(), storetest.Elastic, trusts.IssuerFilter{UnusedFor: day}); err != nil || len(unused) != 1 || unused[0].Name != "idle" {
		t.Errorf("unused issuers: %+v, %v", unused, err)
	}
	if used := here.ShownIssuer("ci").LastUsed; used != here.World.Now.UnixMilli() {
		t.Errorf("the issuer was last used at %d", used)
	}
}

// maxNotedUses is the documented limit of one entry.
const maxNotedUses = 1000

// lastUsed is when the node's state says that a token of fleet-server was used.
func lastUsed(n *storetest.Node, name string) int64 {
	n.World.T.Helper()
	t, ok := n.State.Current().ServiceToken(storetest.Fleet, name)
	if !ok {
		n.World.T.Fatalf("there is no token %s", name)
	}
	return t.LastUsed
}

func TestTenThousandUsesInOneHourAreOneEntry(t *testing.T) {
	n := storetest.OneNode(t)
	b := n.CreateToken("token1")
	n.Log.ExpectTrips(1, 0)
	hour := n.World.Now
	for i := range 10_000 {
		n.World.Now = hour.Add(time.Duration(i) * 300 * time.Millisecond) // 50 minutes in all
		n.ExpectAccepted(storetest.Presented(b))
		if i%100 == 99 {
			n.RecordUses()
		}
	}
	n.Log.ExpectTrips(1, 0)
	if at := lastUsed(n, "token1"); at != hour.UnixMilli() {
		t.Errorf("last used at %v, want %v", at, hour)
	}

	n.World.Now = hour.Add(time.Hour + 59*time.Minute)
	n.ExpectAccepted(storetest.Presented(b))
	n.RecordUses()
	n.Log.ExpectTrips(1, 0)
	if at := lastUsed(n, "token1"); at != hour.Add(time.Hour).UnixMilli() {
		t.Errorf("last used at %v, want the beginning of the hour", at)
	}
}

func TestNothingIsProposedWithoutAUse(t *testing.T) {
	n := storetest.OneNode(t)
	b := n.CreateToken("token1")
	n.ExpectRefused(storetest.Bearer(storetest.Fleet, "token1", "a wrong secret"), storetest.BadToken(storetest.Fleet, "token1"))
	n.Log.ExpectTrips(1, 1)
	n.RecordUses()
	n.Log.ExpectTrips(0, 0)
	n.ExpectAccepted(storetest.Presented(b))
	n.RecordUses()
	n.RecordUses()
	n.Log.ExpectTrips(1, 0)
}

func TestAUseThatAnotherNodeHasRecordedIsNotRepeated(t *testing.T) {
	w := storetest.NewWorld(t)
	here, there := w.AddNode(), w.AddNode()
	here.Bootstrap()
	b := here.CreateToken("token1")
	there.ExpectAccepted(storetest.Presented(b))
	here.ExpectAccepted(storetest.Presented(b))
	here.RecordUses()
	there.Log.ExpectTrips(0, 1)
	there.CatchUpNow()
	there.RecordUses()
	there.Log.ExpectTrips(0, 0)
}

func TestAUseThatCouldNotBeRecordedIsKept(t *testing.T) {
	n := storetest.OneNode(t)
	b := n.CreateToken("token1")
	n.ExpectAccepted(storetest.Presented(b))
	n.Log.Failure = auth.ErrNoLeader
	if err := n.NoteUses(t.Context()); !errors.Is(err, auth.ErrNoLeader) {
		t.Errorf("%v", err)
	}
	n.Log.Failure = nil
	n.RecordUses()
	if lastUsed(n, "token1") == 0 {
		t.Error("the use was lost")
	}
}

func TestAUseOfADeletedTokenIsNotRecordedForItsSuccessor(t *testing.T) {
	w := storetest.NewWorld(t)
	here, there := w.AddNode(), w.AddNode()
	here.Bootstrap()
	previous := here.CreateToken("token1")
	there.ExpectAccepted(storetest.Presented(previous))

	here.ExpectDeleted("fleet-server", "token1", true)
	here.CreateToken("token1")
	there.RecordUses() // does not know of the other one yet
	if at := lastUsed(there, "token1"); at != 0 {
		t.Errorf("the new token was used at %v", at)
	}
	there.Log.ExpectTrips(1, 1)
	there.RecordUses()
	there.Log.ExpectTrips(0, 0)
}

func TestUsesAreRecordedInLimitedSteps(t *testing.T) {
	n := storetest.OneNode(t)
	for i := range maxNotedUses + 1 {
		record := fsm.ServiceToken{Account: storetest.Fleet, Name: fmt.Sprint("token", i), ID: "id"}
		n.Propose(&fsm.CreateServiceToken{Token: record})
		n.Uses().NoteToken(&record, record.Hash, n.World.Now)
	}
	n.Log.ExpectTrips(maxNotedUses+1, 0)
	n.RecordUses()
	n.RecordUses()
	n.Log.ExpectTrips(2, 0)
	for tok := range n.State.Current().ServiceTokens(storetest.Fleet) {
		if tok.LastUsed == 0 {
			t.Errorf("the use of %s was lost", tok.Name)
		}
	}
}

// Each pending use must be looked up once. Allocations count that work without a clock.
func TestRecordingAUseCostsTheSameHoweverManyArePending(t *testing.T) {
	testkit.Long(t)
	costPerUse := func(tokens int) float64 {
		n := storetest.OneNode(t)
		for i := range tokens {
			n.PutCommand(&fsm.CreateServiceToken{Token: fsm.ServiceToken{Account: storetest.Fleet, Name: fmt.Sprint("token", i), ID: "id"}})
		}
		return testing.AllocsPerRun(1, func() {
			n.World.Later(time.Hour)
			for record := range n.State.Current().ServiceTokens(storetest.Fleet) {
				n.Uses().NoteToken(&record, record.Hash, n.World.Now)
			}
			n.RecordUses()
		}) / float64(tokens)
	}
	if few, many := costPerUse(maxNotedUses), costPerUse(20*maxNotedUses); many > 1.75*few {
		t.Errorf("%.0f allocations for each of many uses, %.0f for each of few", many, few)
	}
}

func TestAUseInTheNextHourIsKeptWhileThePreviousIsRecorded(t *testing.T) {
	n := storetest.OneNode(t)
	b := n.CreateToken("token1")
	n.ExpectAccepted(storetest.Presented(b))
	n.Log.BeforeApply = func() {
		n.Log.BeforeApply = nil
		n.World.Later(time.Hour)
		n.ExpectAccepted(storetest.Presented(b))
	}
	n.RecordUses()
	n.RecordUses()
	if at := lastUsed(n, "token1"); at != n.World.Now.UnixMilli() {
		t.Errorf("last used at %v, want %v", at, n.World.Now)
	}
}
