package cluster

import "testing"

func TestAVoteThatWasStoredInPartGoesToNoEarlierCandidate(t *testing.T) {
	follow(t, "after a crash", func(f *scripted) {
		outdated, current := logPosition{5, 1}, logPosition{6, 3}
		if !f.votesFor("b", 2, outdated) {
			f.t.Fatal("b gets no vote while its log is complete")
		}
		f.mustAccept(3, outdated, 6, entriesOf(3, 6, 6)...)
		f.drive.noCandidate.Store(true)
		if f.votesFor("a", 4, current) {
			f.t.Fatal("a gets a vote that was not stored")
		}
		f = openScripted(f.t, f.drive.afterCrash())
		if f.votesFor("b", 4, outdated) {
			f.t.Fatal("b gets a vote although it lacks a committed entry")
		}
		if !f.votesFor("a", 4, current) {
			f.t.Fatal("a gets no vote")
		}
		f = openScripted(f.t, f.drive.afterCrash())
		if f.votesFor("b", 4, current) || !f.votesFor("a", 4, current) {
			f.t.Error("the vote for a did not survive a crash")
		}
	})
}
