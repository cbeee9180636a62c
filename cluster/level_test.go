package cluster

import (
	"errors"
	"strings"
	"testing"

	"jeton/cluster/peer"
	"jeton/internal/testing/testkit"
)

// restartWithLevels restarts the members, each with its level.
func (tm *team) restartWithLevels(levels ...int) {
	tm.t.Helper()
	for i, level := range levels {
		tm.members[i].upgrade(level)
	}
	tm.leader()
}

// upgrade restarts the member with a release that knows the level.
func (m *member) upgrade(level int) {
	m.team.t.Helper()
	m.stop()
	m.level = level
	m.restart()
}

func TestTheLevelIsRaisedOnceAllMembersKnowIt(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	tm.restartWithLevels(3, 2, 0)
	at := func(level int) func() bool {
		return func() bool { return tm.leader().registry.Level() == level }
	}
	leader := tm.leader()
	leader.raiseLevel()
	leader.raiseLevel()
	if level := leader.registry.Level(); level != 1 {
		t.Fatalf("the level is %d although a member knows only the first", level)
	}
	tm.members[2].upgrade(3)
	tm.eventually("the level of the lowest", at(2))
	tm.members[1].upgrade(3)
	tm.eventually("the level of all", at(3))
}

// It may come back with its old release.
func TestTheLevelIsNotRaisedWhileAMemberIsUnreachable(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	tm.members[2].stop()
	tm.members[0].upgrade(2)
	tm.members[1].upgrade(2)
	leader := tm.leader()
	leader.raiseLevel()
	if level := leader.registry.Level(); level != 1 {
		t.Errorf("the level is %d although a member does not answer", level)
	}
	if lowest := leader.lowestLevel(); lowest != 1 {
		t.Errorf("an unreachable member counts as level %d", lowest)
	}
	tm.members[2].upgrade(2)
	tm.eventually("the level, now that all answer", func() bool { return tm.leader().registry.Level() == 2 })
}

func TestANewNodeBelowTheLevelIsRefused(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 1)
	tm.restartWithLevels(2)
	tm.eventually("the level", func() bool { return tm.members[0].registry.Level() == 2 })
	token := tm.newToken(tm.members[0])
	node := peer.Node{ID: peer.NewID(), Name: "old"}
	err := tm.ask(token, node, 0)
	var refusal *peer.Refusal
	if !errors.As(err, &refusal) || !strings.Contains(refusal.Reason, "feature level 2") {
		t.Errorf("got %v, want a refusal that names the level", err)
	}
	if err := tm.ask(token, node, 2); err != nil {
		t.Errorf("with the level: %v", err)
	}
}
