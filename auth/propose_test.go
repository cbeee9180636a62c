package auth_test

import (
	"errors"
	"testing"
	"time"

	"jeton/auth"
	"jeton/fsm"
	"jeton/internal/testing/clustertest"
	"jeton/internal/testing/storetest"
	"jeton/internal/testing/testkit"
	"jeton/store/tokens"
)

func TestARepeatedCreateDoesNotConflictWithItself(t *testing.T) {
	for name, before := range map[string]func([]byte) [][]byte{"not yet carried": clustertest.NotYetCommitted, "carried already": clustertest.AlreadyCommitted} {
		t.Run(name, func(t *testing.T) {
			n := storetest.OneNode(t)
			n.World.ForgetNext(before)
			n.ExpectAccepted(storetest.Presented(n.CreateToken("token1")))
			n.Log.ExpectTrips(2, 0)
		})
	}
}

func TestARepeatedCreateOfATakenNameIsADuplicate(t *testing.T) {
	n := storetest.OneNode(t)
	n.CreateToken("token1")
	n.World.ForgetNext(clustertest.NotYetCommitted)
	_, err := n.TryCreate("elastic", "fleet-server", "token1")
	storetest.ExpectError(t, err, &tokens.TokenExistsError{Principal: storetest.Fleet, Name: "token1"})
}

func TestARepeatedDeleteThatFindsNothingIsUnknown(t *testing.T) {
	n := storetest.OneNode(t)
	n.CreateToken("token1")
	n.World.ForgetNext(clustertest.AlreadyCommitted)
	found, err := n.DeleteServiceToken(t.Context(), storetest.Elastic, "elastic", "fleet-server", "token1")
	if found || !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Errorf("found %v, %v", found, err)
	}
}

func TestARepeatedDeleteThatFindsTheTokenSucceeds(t *testing.T) {
	n := storetest.OneNode(t)
	n.CreateToken("token1")
	n.World.ForgetNext(clustertest.NotYetCommitted)
	n.ExpectDeleted("fleet-server", "token1", true)
}

// Without a leader nothing happens; but here it may have happened before.
func TestARepeatedProposalThatLosesItsLeaderIsUnknown(t *testing.T) {
	n := storetest.OneNode(t)
	n.World.ForgetNext(func(entry []byte) [][]byte {
		n.World.BeforeCommit = func([]byte) { n.Log.Failure = auth.ErrNoLeader }
		return clustertest.AlreadyCommitted(entry)
	})
	if _, err := n.TryCreate("elastic", "fleet-server", "token1"); !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Errorf("%v", err)
	}
}

func TestAProposalWhoseOutcomeIsDroppedBeforeItIsReadIsUnknown(t *testing.T) {
	n := storetest.OneNode(t)
	n.Log.BeforeApply = n.World.Forget
	if _, err := n.TryCreate("elastic", "fleet-server", "token1"); !errors.Is(err, auth.ErrOutcomeUnknown) {
		t.Errorf("%v", err)
	}
	n.Log.ExpectTrips(1, 0)
}

// nextLevel is the feature level of a later release, and later a command that needs it.
const nextLevel = fsm.Level + 1

var later = &fsm.PutRecord{Record: fsm.Record{Fields: fsm.Fields{Level: nextLevel}}}

// mixed is a cluster of three, of which all but the second one run a later release.
func mixed(t *testing.T) (first, second, third *storetest.Node) {
	t.Helper()
	w := storetest.NewWorld(t)
	w.Level = nextLevel
	first = w.AddNode()
	w.Level = 0
	second = w.AddNode()
	w.Level = nextLevel
	third = w.AddNode()
	first.Bootstrap()
	return first, second, third
}

func TestAChangeThatAnOlderMemberDoesNotSupportIsRefusedWithItsName(t *testing.T) {
	first, second, third := mixed(t)
	third.Dead = true
	for _, asked := range []*storetest.Node{first, second} {
		_, again, err := asked.AsNode().Propose(t.Context(), later)
		storetest.ExpectError(t, err, &auth.UpgradeError{Older: []string{"node-1"}, Unreachable: []string{"node-2"}})
		if again || !errors.Is(err, auth.ErrUpgradeFirst) {
			t.Errorf("again %v, %v: want ErrUpgradeFirst", again, err)
		}
	}
	if entries := first.World.Entries(); entries != 2 {
		t.Errorf("the log has %d entries, one of which is new to a member", entries)
	}
}

// A node that has not heard of it asks before it refuses.
func TestALaggingNodeDoesNotRefuseASupportedChange(t *testing.T) {
	first, _, third := mixed(t)
	first.Propose(&fsm.RaiseLevel{Level: nextLevel, Members: []string{"id-0"}})
	if third.State.Current().Level() != 1 {
		t.Fatal("the third node has heard of it")
	}
	if err := third.CheckLevel(t.Context(), later); err != nil {
		t.Error(err)
	}
}

// A new cluster answers before its level is recorded, and so does the last upgraded node.
// The floor needs only a majority, so a member that does not answer is no reason to refuse.
func TestAChangeWaitsForALevelThatAllMembersSupport(t *testing.T) {
	w := storetest.NewWorld(t)
	n := w.AddNode()
	w.AddNode().Dead = true
	n.BootstrapAtFirstLevel(w.Secret(storetest.Password))
	raised := make(chan error, 1)
	time.AfterFunc(200*time.Millisecond, func() {
		_, _, err := n.AsNode().Propose(t.Context(), &fsm.RaiseLevel{Level: fsm.Level, Members: []string{"id-0"}})
		raised <- err
	})
	if err := errors.Join(n.CheckLevel(t.Context(), &fsm.DeleteServiceToken{}), <-raised); err != nil {
		t.Error(err)
	}
}

// A leader of 0.9.0 raises no level while a member is down.
func TestARefusalBelowTheFloorNamesTheMemberThatIsDown(t *testing.T) {
	testkit.Long(t)
	w := storetest.NewWorld(t)
	n := w.AddNode()
	w.AddNode().Dead = true
	n.BootstrapAtFirstLevel(w.Secret(storetest.Password))
	storetest.ExpectError(t, n.CheckLevel(t.Context(), &fsm.DeleteServiceToken{}), &auth.UpgradeError{Unreachable: []string{"node-1"}})
}

func TestAConditionThatNoCommandEnforcesIsRefused(t *testing.T) {
	n := storetest.OneNode(t)
	n.User("ann")

	_, err := n.DeleteUser(auth.IfMatch(t.Context(), "00ff"), storetest.Elastic, "ann")

	if _, refused := errors.AsType[*auth.ArgumentError](err); !refused {
		t.Errorf("got %v, want a refusal", err)
	}
	if _, there := n.State.Current().User("ann"); !there {
		t.Error("the user was deleted")
	}
}
