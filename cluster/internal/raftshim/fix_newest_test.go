package raftshim

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestRaftSeesOnlyTheNewestSnapshot(t *testing.T) {
	follow(t, "of two", func(f *testNode) {
		f.MustAcceptSnapshot(1, entriesOf(1, 2, 6))
		f.MustAcceptSnapshot(1, entriesOf(1, 2, 9))
		stored, err := f.disk.List()
		must(f.t, err)
		listed, err := f.stacks.snapshots.List()
		must(f.t, err)
		if len(stored) != 2 || len(listed) != 1 || listed[0].Index != 9 {
			f.t.Errorf("of %d snapshots, Raft could start from %+v", len(stored), listed)
		}
	})
}

func TestANodeVotesByTheLeadersSnapshotThatArrivesAsItsOwnEnds(t *testing.T) {
	follow(t, "after Persist", func(f *testNode) {
		f.MustAccept(1, at(5, 1), 5)
		synctest.Wait()
		persisted := make(chan struct{})
		f.disk.closedAgain = sync.OnceFunc(func() {
			close(persisted)
			time.Sleep(heartbeat / 2) // on the bubble's clock, so everything else runs first
		})
		own := f.Raft.Snapshot()
		<-persisted
		f.MustAcceptSnapshot(1, entriesOf(1, 2, 9))
		must(f.t, own.Error())
		if f.VotesFor("b", 2, at(8, 1)) {
			f.t.Error("the node has confirmed entry 9, and votes for a candidate without it")
		}
		if !f.VotesFor("b", 3, at(9, 1)) {
			f.t.Error("the node refuses a candidate that has all its entries")
		}
	})
}
