package cluster

import (
	"testing"
	"time"

	"jeton/cluster/peer"
)

func TestTheLimitOfAnUnreachableVoterCountsForTenMinutes(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 3)
	m := tm.follower()
	others := tm.others(m)
	for _, other := range others {
		other.stop() // a leader would replace the overview
	}
	tm.eventually("the loss of the leader", func() bool { return m.leaderID() == "" })
	m.takeOverview(peer.Overview{Members: map[string]peer.MemberHealth{
		others[0].self.ID: {MemoryLimit: 256, Silence: (5 * time.Minute).Milliseconds()},
		others[1].self.ID: {MemoryLimit: 512},
	}})

	for _, step := range []struct {
		passes time.Duration
		want   int64
	}{{4 * time.Minute, 256}, {time.Minute, 512}, {5 * time.Minute, 0}} {
		m.clock.advance(step.passes)
		if _, limit := m.SmallestVoter(); limit != step.want {
			t.Errorf("after another %s, the smallest limit is %d, want %d", step.passes, limit, step.want)
		}
	}
}
