package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestAFullDiskLeavesRaftNoEntriesThatTheLogLacks(t *testing.T) {
	follow(t, "entries that a follower has removed", func(f *scripted) {
		f.drive.noEntries.Store(true)
		if f.accepts(2, logPosition{2, 1}, 2, entriesOf(2, 3, 3)...) {
			f.t.Fatal("the node accepts an entry that it cannot store")
		}
		if f.DiskStalled() == 0 {
			f.t.Error("the node does not report its disk")
		}
		f.drive.noEntries.Store(false)
		if f.accepts(3, logPosition{5, 1}, 2, entriesOf(3, 6, 6)...) {
			f.t.Fatal("the node confirms the entries that it has removed")
		}
		f.mustAccept(3, logPosition{2, 1}, 3, entriesOf(2, 3, 3)...)
		f.wantApplied("2/1", "3/2")
	})
	t.Run("a leader's configuration", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			l := newScripted(t, "self")
			eventually(t, "the node to lead", l.Leads)
			synctest.Wait()
			l.drive.noEntries.Store(true)
			added := l.raft.AddNonvoter("a", "a", 0, 0)
			time.Sleep(time.Second) // on the bubble's clock
			if got := l.configuration(); len(got) != 1 || l.Leads() {
				t.Fatalf("with a full disk the configuration is %v, and the node leads: %v", got, l.Leads())
			}
			l.drive.noEntries.Store(false)
			if err := added.Error(); err != nil {
				t.Fatal(err)
			}
			var entry raft.Log
			if err := l.store.Log.GetLog(added.Index(), &entry); err != nil || entry.Type != raft.LogConfiguration {
				t.Errorf("the log has %v, %v, want the configuration", entry.Type, err)
			}
		})
	})
}
