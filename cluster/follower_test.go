package cluster

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

// follow runs a story about one of three voters, which has the entries 2 to 5 of term 1. It does not
// know whether they are committed.
func follow(t *testing.T, name string, story func(f *scripted)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			f := newScripted(t, "self", "a", "b")
			f.mustAccept(1, logPosition{1, 1}, 1, entriesOf(1, 2, 5)...)
			story(f)
		})
	})
}

func TestAFollowerCommitsOnlyWhatAMessageHasVerified(t *testing.T) {
	follow(t, "a message without entries", func(f *scripted) {
		f.mustAccept(2, logPosition{2, 1}, 4)
		f.wantApplied("2/1")
		f.mustAccept(2, logPosition{2, 1}, 4, entriesOf(2, 3, 4)...)
		f.wantApplied("2/1", "3/2", "4/2")
	})
	follow(t, "a message with entries that it has", func(f *scripted) {
		f.mustAccept(2, logPosition{1, 1}, 5, entriesOf(1, 2, 3)...)
		f.wantApplied("2/1", "3/1")
	})
	follow(t, "a heartbeat", func(f *scripted) {
		f.mustAccept(2, logPosition{}, 5)
		f.wantApplied()
	})
	follow(t, "the message after a snapshot", func(f *scripted) {
		f.mustAcceptSnapshot(2, entriesOf(2, 2, 3))
		f.mustAccept(2, logPosition{3, 2}, 5)
		f.wantApplied("2/2", "3/2")
		f.mustAccept(2, logPosition{3, 2}, 5, entriesOf(2, 4, 4)...)
		f.wantApplied("2/2", "3/2", "4/2")
	})
	follow(t, "a commit in a leader's response", func(f *scripted) {
		f.commits.learn("a", logPosition{4, 2})
		synctest.Wait()
		f.wantApplied()
		f.mustAccept(2, logPosition{2, 1}, 0, entriesOf(2, 3, 3)...)
		f.wantApplied("2/1", "3/2")
	})
}

// A leader of an earlier release sends such messages when it is deposed while it reads its log.
func TestAFollowerRefusesEntriesThatAreNotFromOneLog(t *testing.T) {
	follow(t, "of a later term than the message", func(f *scripted) {
		if f.accepts(1, logPosition{5, 1}, 1, entriesOf(2, 6, 6)...) {
			f.t.Error("the node accepts them")
		}
	})
	follow(t, "of an earlier term than the previous entry", func(f *scripted) {
		if f.accepts(3, logPosition{5, 1}, 1, slices.Concat(entriesOf(3, 6, 6), entriesOf(2, 7, 7))...) {
			f.t.Error("the node accepts them")
		}
	})
}

func TestAFollowerInstallsNoSnapshotThatItDoesNotNeed(t *testing.T) {
	follow(t, "it keeps a later configuration", func(f *scripted) {
		voters := votersOf("self", "a", "b", "c")
		f.mustAccept(1, logPosition{5, 1}, 1, &raft.Log{Index: 6, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(voters)})
		f.mustAcceptSnapshot(2, entriesOf(1, 2, 3))
		if got := f.configuration(); !slices.Equal(got, voters.Servers) {
			f.t.Errorf("the configuration is %v, want %v", got, voters.Servers)
		}
		if term := f.raft.CurrentTerm(); term != 2 {
			f.t.Errorf("the term is %d, want the leader's", term)
		}
		f.mustAccept(2, logPosition{3, 1}, 3)
		f.wantApplied("2/1", "3/1")
	})
	follow(t, "it keeps a later state", func(f *scripted) {
		f.mustAcceptSnapshot(1, entriesOf(1, 2, 6))
		f.mustAcceptSnapshot(1, entriesOf(1, 2, 3))
		f.wantApplied("2/1", "3/1", "4/1", "5/1", "6/1")
	})
	follow(t, "it does not confirm a deposed leader", func(f *scripted) {
		f.mustAccept(2, logPosition{5, 1}, 5)
		if f.acceptsSnapshot(1, entriesOf(1, 2, 3)) {
			f.t.Error("the node accepts a snapshot in an earlier term")
		}
	})
}

// After each refusal, the leader would send its snapshot again.
func TestAFollowerAcceptsEntriesThatBeginInItsSnapshot(t *testing.T) {
	follow(t, "before its end", func(f *scripted) {
		f.mustAcceptSnapshot(1, entriesOf(1, 2, 6))
		f.mustAccept(1, logPosition{2, 1}, 7, entriesOf(1, 3, 4)...)
		f.mustAccept(1, logPosition{4, 1}, 7, entriesOf(1, 5, 7)...)
		f.wantApplied("2/1", "3/1", "4/1", "5/1", "6/1", "7/1")
	})
	follow(t, "at its end, where the replaced log ended too", func(f *scripted) {
		f.mustAcceptSnapshot(2, entriesOf(2, 5, 5))
		f.mustAccept(2, logPosition{5, 2}, 6, entriesOf(2, 6, 6)...)
		f.wantApplied("5/2", "6/2")
	})
	follow(t, "after a restart", func(f *scripted) {
		f.mustAcceptSnapshot(1, entriesOf(1, 6, 6))
		f = openScripted(f.t, f.drive.afterCrash())
		f.mustAccept(1, logPosition{4, 1}, 7, entriesOf(1, 5, 7)...)
		f.wantApplied("6/1", "7/1")
	})
}

// A recovery by hand applies the whole log, so it would put these entries on top of the snapshot.
func TestAStartDropsEntriesThatCannotFollowTheSnapshot(t *testing.T) {
	follow(t, "of an earlier term", func(f *scripted) {
		f.mustAcceptSnapshot(2, entriesOf(2, 2, 3))
		if last := openScripted(f.t, f.drive.afterCrash()).raft.LastIndex(); last != 3 {
			f.t.Errorf("the log ends at %d, want the end of the snapshot", last)
		}
	})
}
