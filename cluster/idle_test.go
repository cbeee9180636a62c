package cluster

import (
	"testing"
	"testing/synctest"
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

func TestASleepEndsWithASurveyNearItsEnd(t *testing.T) {
	for survey, want := range map[time.Duration]time.Duration{500: 1100, 900: 900, 1050: 1050, 1500: 1100} {
		synctest.Test(t, func(t *testing.T) {
			l, began := newLone(), time.Now()
			time.AfterFunc(survey, l.surveyed.notify)
			l.sleepAbout(1000)
			if slept := time.Since(began); slept != want {
				t.Errorf("with a survey after %d it slept %d, want %d", survey, slept, want)
			}
		})
	}
}
