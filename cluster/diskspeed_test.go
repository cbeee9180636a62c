package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// slowLog is a log whose appends take some time.
type slowLog struct {
	raft.LogStore
	takes time.Duration
}

func (l slowLog) StoreLogs([]*raft.Log) error {
	time.Sleep(l.takes)
	return nil
}

func TestAMemberKnowsWhenItsEntriesGoToTheJournal(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, 1)
	m := tm.leader()
	if err := m.AddChecksums(); err != nil {
		t.Fatal(err)
	}
	watch := &m.Cluster.disk
	m.commit(command{ID: "before"})
	if watch.journaled() {
		t.Error("an entry with two syncs would count double")
	}
	m.UseJournal()
	tm.eventually("an entry that counts double", func() bool {
		m.commit(command{ID: "after"})
		return watch.journaled()
	})
}

func TestADiskIsAsSlowWithAJournalAsWithout(t *testing.T) {
	const sync = 200 * time.Millisecond
	for journaled, takes := range map[bool]time.Duration{false: 2 * sync, true: sync} {
		synctest.Test(t, func(t *testing.T) {
			disk := &diskWatch{limit: time.Second, pause: func(string) {}, turn: make(chan struct{}, 1)}
			disk.journaled = func() bool { return journaled }
			for range 20 {
				if err := (watchedLog{slowLog{takes: takes}, disk}).StoreLog(new(raft.Log)); err != nil {
					t.Fatal(err)
				}
			}
			if speed := disk.speed(); speed.Best != 2*sync || !speed.Slow() {
				t.Errorf("appends of %v give the speed %+v", takes, speed)
			}
		})
	}
}
