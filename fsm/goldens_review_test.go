package fsm

import "testing"

var goldenReviewedRestore = &CommitRestore{
	ID: "r1", Stage: "s1", Chunks: 1, Digest: "d", Now: 1767225600000, Reserved: "elastic", Source: BackupSource{ClusterUUID: "uuid"},
	Review: &RestoreReview{
		Confirmed: true, OldBackup: true, Take: []string{"0123456789abcdef0123456789abcdef"}, Keep: []string{"fedcba9876543210fedcba9876543210"},
	},
}

func init() {
	goldenProposals["commit_restore-reviewed"] = Proposal{ID: "9f1c1802", Seen: 1802, Command: goldenReviewedRestore}
}

func TestOnlyAReviewNeedsItsLevel(t *testing.T) {
	want(t, "with a review", LevelOf(goldenReviewedRestore), ReviewLevel)
	want(t, "without one", LevelOf(new(CommitRestore)), OldestLevel)
}

// Logs contain these ids, so a replay decides differently if one of them changes.
func TestTheIDsOfDifferencesStay(t *testing.T) {
	want(t, "role", differenceID(new(role("r", `{}`))), "27d74c2e8c2dac618170c3376d13cd6e")
	want(t, "privilege", differenceID(new(privilege("app", "p", "a:b"))), "e526be6a0b44066b7d7f8014954cd1e5")
}
