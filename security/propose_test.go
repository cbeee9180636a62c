package security

import (
	"errors"
	"testing"
	"time"

	"jeton/fsm"
	"jeton/internal/testing/servicetest"
	"jeton/internal/testing/testkit"
)

func TestARepeatedCreateDoesNotConflictWithItself(t *testing.T) {
	for name, before := range map[string]func([]byte) [][]byte{"not yet carried": servicetest.NotYetCommitted, "carried already": servicetest.AlreadyCommitted} {
		t.Run(name, func(t *testing.T) {
			n := oneNode(t)
			n.world.ForgetNext(before)
			n.expectAccepted(presented(n.create("token1")))
			n.Log.ExpectTrips(2, 0)
		})
	}
}

func TestARepeatedCreateOfATakenNameIsADuplicate(t *testing.T) {
	n := oneNode(t)
	n.create("token1")
	n.world.ForgetNext(servicetest.NotYetCommitted)
	_, err := n.tryCreate("elastic", "fleet-server", "token1")
	expectError(t, err, &TokenExistsError{Principal: fleet, Name: "token1"})
}

func TestARepeatedDeleteThatFindsNothingIsUnknown(t *testing.T) {
	n := oneNode(t)
	n.create("token1")
	n.world.ForgetNext(servicetest.AlreadyCommitted)
	found, err := n.DeleteServiceToken(t.Context(), elastic, "elastic", "fleet-server", "token1")
	if found || !errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("found %v, %v", found, err)
	}
}

func TestARepeatedDeleteThatFindsTheTokenSucceeds(t *testing.T) {
	n := oneNode(t)
	n.create("token1")
	n.world.ForgetNext(servicetest.NotYetCommitted)
	n.expectDeleted("fleet-server", "token1", true)
}

// Without a leader nothing happens; but here it may have happened before.
func TestARepeatedProposalThatLosesItsLeaderIsUnknown(t *testing.T) {
	n := oneNode(t)
	n.world.ForgetNext(func(entry []byte) [][]byte {
		n.world.BeforeCommit = func([]byte) { n.Log.Failure = ErrNoLeader }
		return servicetest.AlreadyCommitted(entry)
	})
	if _, err := n.tryCreate("elastic", "fleet-server", "token1"); !errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("%v", err)
	}
}

func TestAProposalWhoseOutcomeIsDroppedBeforeItIsReadIsUnknown(t *testing.T) {
	n := oneNode(t)
	n.Log.BeforeApply = n.world.Forget
	if _, err := n.tryCreate("elastic", "fleet-server", "token1"); !errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("%v", err)
	}
	n.Log.ExpectTrips(1, 0)
}

// nextLevel is the feature level of a later release, and later a command that needs it.
const nextLevel = fsm.Level + 1

var later = &fsm.PutRecord{Record: fsm.Record{Fields: fsm.Fields{Level: nextLevel}}}

// mixed is a cluster of three, of which all but the second one run a later release.
func mixed(t *testing.T) (first, second, third *node) {
	t.Helper()
	w := newWorld(t)
	w.Level = nextLevel
	first = w.node()
	w.Level = 0
	second = w.node()
	w.Level = nextLevel
	third = w.node()
	first.bootstrap()
	return first, second, third
}

func TestAChangeThatAnOlderMemberDoesNotSupportIsRefusedWithItsName(t *testing.T) {
	first, second, third := mixed(t)
	third.Dead = true
	for _, asked := range []*node{first, second} {
		_, again, err := asked.AsNode().Propose(t.Context(), later)
		expectError(t, err, &UpgradeError{Older: []string{"node-1"}, Unreachable: []string{"node-2"}})
		if again || !errors.Is(err, ErrUpgradeFirst) {
			t.Errorf("again %v, %v: want ErrUpgradeFirst", again, err)
		}
	}
	if entries := first.world.Entries(); entries != 2 {
		t.Errorf("the log has %d entries, one of which is new to a member", entries)
	}
}

// A node that has not heard of it asks before it refuses.
func TestALaggingNodeDoesNotRefuseASupportedChange(t *testing.T) {
	first, _, third := mixed(t)
	first.propose(&fsm.RaiseLevel{Level: nextLevel, Members: []string{"id-0"}})
	if third.state.Current().Level() != 1 {
		t.Fatal("the third node has heard of it")
	}
	if err := third.CheckLevel(t.Context(), later); err != nil {
		t.Error(err)
	}
}

// A new cluster answers before its level is recorded, and so does the last upgraded node.
// The floor needs only a majority, so a member that does not answer is no reason to refuse.
func TestAChangeWaitsForALevelThatAllMembersSupport(t *testing.T) {
	w := newWorld(t)
	n := w.node()
	w.node().Dead = true
	n.bootstrapAtFirstLevel(w.Secret(password))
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
	w := newWorld(t)
	n := w.node()
	w.node().Dead = true
	n.bootstrapAtFirstLevel(w.Secret(password))
	expectError(t, n.CheckLevel(t.Context(), &fsm.DeleteServiceToken{}), &UpgradeError{Unreachable: []string{"node-1"}})
}

func TestAConditionThatNoCommandEnforcesIsRefused(t *testing.T) {
	n := oneNode(t)
	n.user("ann")

	_, err := n.DeleteUser(IfMatch(t.Context(), "00ff"), elastic, "ann")

	if _, refused := errors.AsType[*ArgumentError](err); !refused {
		t.Errorf("got %v, want a refusal", err)
	}
	if _, there := n.state.Current().User("ann"); !there {
		t.Error("the user was deleted")
	}
}
