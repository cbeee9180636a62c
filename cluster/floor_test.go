package cluster

import (
	"testing"

	"jeton/internal/testing/testkit"
)

const testFloor = 3

// startWithFloor starts a stopped member with a release that knows one level more than its floor.
func (m *member) startWithFloor() error {
	m.level, m.floor = testFloor+1, testFloor
	return m.tryOpen(false)
}

// stoppedTeam returns a stopped cluster of three at the first level.
func stoppedTeam(t *testing.T) *team {
	t.Helper()
	tm := newTeam(t, 3)
	for _, m := range tm.members {
		m.stop()
	}
	return tm
}

func (tm *team) startWithFloor(members ...*member) {
	tm.t.Helper()
	for _, m := range members {
		if err := m.startWithFloor(); err != nil {
			tm.t.Fatal(err)
		}
	}
}

func (tm *team) waitLevel(level int) {
	tm.t.Helper()
	tm.eventually("the level on every running member", func() bool {
		for _, m := range tm.running() {
			if m.registry.Level() != level {
				return false
			}
		}
		return true
	})
}

func TestAMissingMemberHoldsBackOnlyTheLevelsAboveTheFloor(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := stoppedTeam(t)
	tm.startWithFloor(tm.members[:2]...)
	tm.waitLevel(testFloor)
	if lowest := tm.leader().lowestLevel(); lowest != testFloor {
		t.Errorf("the level can rise to %d, although a member does not answer", lowest)
	}

	tm.startWithFloor(tm.members[2])
	tm.waitLevel(testFloor + 1)
}

func TestWithoutAMajorityTheLevelDoesNotRiseToTheFloor(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := stoppedTeam(t)
	tm.startWithFloor(tm.members[0])
	if lowest := tm.members[0].lowestLevel(); lowest != firstLevel {
		t.Errorf("one of three may raise the level to %d", lowest)
	}
}

func TestANewReleaseDoesNotStartAmongMembersBelowItsFloor(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	m := tm.members[2]
	m.stop()
	testkit.WantError(t, m.startWithFloor(), "[n0, n1]", "below feature level 3", "stop all nodes")

	m.level, m.floor = 0, 0
	m.restart()
	tm.waitVoters(3)
}

func TestANewReleaseStopsWhenAMemberBelowItsFloorReturnsFirst(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := stoppedTeam(t)
	early := tm.members[0]
	tm.startWithFloor(early)
	tm.members[1].restart()
	tm.eventually("the new node to stop", func() bool { return len(early.fatal) > 0 })
	testkit.WantError(t, <-early.fatal, "[n1]", "stop all nodes")
}

// Such a member is the one that has to stop.
func TestAtTheFloorAnOldMemberKeepsNoOtherFromStarting(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := stoppedTeam(t)
	tm.startWithFloor(tm.members[:2]...)
	tm.waitLevel(testFloor)
	tm.members[2].restart()

	tm.members[0].stop()
	tm.startWithFloor(tm.members[0])
	tm.leader()
}

// joinWithFloor adds a node of the release that startWithFloor starts.
func (tm *team) joinWithFloor() *member {
	tm.t.Helper()
	m := tm.newMember("new")
	m.level = testFloor + 1
	m.requestJoin(tm.newToken(tm.leader()))
	tm.startWithFloor(m)
	return m
}

func TestANewReleaseThatJoinsMembersBelowItsFloorStops(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	m := newTeam(t, 1).joinWithFloor()
	m.team.eventually("the new node to stop", func() bool { return len(m.fatal) > 0 })
	testkit.WantError(t, <-m.fatal, "[n0]", "stop all nodes")
}

func TestALeftoverCapKeepsNoNodeFromJoiningAClusterAtTheFloor(t *testing.T) {
	t.Parallel()
	testkit.Long(t)
	tm := newTeam(t, 3)
	tm.restartWithLevels(testFloor, testFloor, testFloor)
	tm.waitLevel(testFloor)
	tm.members[2].upgrade(firstLevel)

	m := tm.joinWithFloor()
	tm.waitLevel(testFloor)
	if len(m.fatal) > 0 {
		t.Error(<-m.fatal)
	}
}
