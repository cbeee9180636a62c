package cluster

import (
	"testing"
	"time"
)

// A follower with the longer timeout would be late for elections.
func TestOnlyAnIdleLeaderHasALongerHeartbeatTimeout(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	timeoutOf := func(m *member) time.Duration { return m.raft.ReloadableConfig().HeartbeatTimeout }
	var leader *member
	tm.eventually("the leader to be idle", func() bool {
		leader = tm.leader()
		return timeoutOf(leader) > tm.timing.Heartbeat
	})
	tm.split([]*member{leader}, tm.others(leader))
	tm.eventually("its usual timeout", func() bool { return timeoutOf(leader) == tm.timing.Heartbeat })
}
