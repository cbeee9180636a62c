package cluster

import (
	"testing"
	"time"

	"jeton/cluster/peer"
)

func TestARestartedFollowerLearnsOfCommitsFromItsFirstRound(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3, func(timing *Timing) { timing.Commit = time.Hour })
	follower := tm.follower()
	follower.commit(command{ID: peer.NewID()})
	follower.stop()
	follower.restart()
	follower.catchUp()
}
