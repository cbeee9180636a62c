package codes

import (
	"cmp"
	"slices"
	"strings"
)

// This file, with problem_*.go, describes what is wrong at a node. A Problem keeps its parts from the code that
// detects it to the view that prints it, so that no program has to parse a sentence.

// Severity says how urgent a problem is.
type Severity string

// The severities.
const (
	Critical Severity = "critical" // something fails or is exposed now, or a countdown to that is running
	Warning  Severity = "warning"  // it needs a decision soon
	Notice   Severity = "notice"   // it needs no attention
)

// Compare orders the most urgent severity first, and the empty severity last.
func (s Severity) Compare(other Severity) int {
	rising := []Severity{Notice, Warning, Critical}
	return cmp.Compare(slices.Index(rising, other), slices.Index(rising, s))
}

// Problem is zero if nothing is wrong. It carries its severity and title, so that a command can show a kind of
// problem that only a later release knows.
type Problem struct {
	Code     string   `json:"code"`
	Node     string   `json:"node,omitempty"` // empty if no single node has the problem
	Severity Severity `json:"severity"`
	Title    string   `json:"title"`
	Cause    string   `json:"cause"`
	Remedy   string   `json:"remedy,omitempty"`
}

// Exists reports whether something is wrong.
func (p Problem) Exists() bool { return p.Code != "" }

// Is reports whether the problem is of one of the kinds.
func (p Problem) Is(kinds ...ProblemKind) bool {
	return slices.ContainsFunc(kinds, func(k ProblemKind) bool { return k.Code == p.Code })
}

// ExplainsState reports whether the problem says why its node is not a working member. A node has at most one such problem.
func (p Problem) ExplainsState() bool {
	return p.Is(ProblemUnreachable, ProblemUncallable, ProblemUnrepaired, ProblemRollback, ProblemDiskStalled, ProblemLeaderLink, ProblemUnhealthy, ProblemCatchingUp, ProblemSettling, ProblemLeaving)
}

// ImpairsLink reports whether the problem can keep its node from reaching healthy nodes and guards.
func (p Problem) ImpairsLink() bool {
	return p.Is(ProblemSlow, ProblemLeaderSlow, ProblemCommitsStalled, ProblemDescriptorsLow)
}

// String returns the sentence for logs, and for the API's warnings.
func (p Problem) String() string {
	if p.Remedy == "" {
		return p.Cause
	}
	return p.Cause + "; " + p.Remedy
}

// ExistingProblems returns the problems that are not zero.
func ExistingProblems(problems ...Problem) []Problem {
	return slices.DeleteFunc(problems, func(p Problem) bool { return !p.Exists() })
}

// ProblemSentences returns the String of each problem. The result is never nil.
func ProblemSentences(problems []Problem) []string {
	sentences := []string{}
	for _, p := range problems {
		sentences = append(sentences, p.String())
	}
	return sentences
}

// ProblemKind is what all problems with one code share.
type ProblemKind struct {
	Code     string
	severity Severity
	title    string
}

// At returns a problem of the named node.
func (k ProblemKind) At(node, cause, remedy string) Problem {
	return Problem{k.Code, node, k.severity, strings.Replace(k.title, "NODE", node, 1), cause, remedy}
}

// New returns a problem that belongs to no single node.
func (k ProblemKind) New(cause, remedy string) Problem { return k.At("", cause, remedy) }

// The kinds. Programs rely on their codes, which docs/operate/runbooks.md lists.
var (
	ProblemNoLeader       = ProblemKind{"no_leader", Critical, "the cluster has no leader"}
	ProblemMajorityAtRisk = ProblemKind{"majority_at_risk", Critical, "restarts may lose the majority"}
	ProblemHealthUnknown  = ProblemKind{"health_unknown", Warning, "the leader has not reported yet"}
	ProblemVoterMissing   = ProblemKind{"voter_missing", Warning, "a voter has not been replaced"}
	ProblemSecondCluster  = ProblemKind{"second_cluster", Critical, "there is a second cluster"}
	ProblemSettingsDiffer = ProblemKind{"settings_differ", Warning, "the nodes' settings differ"}
	ProblemIssuerHasPath  = ProblemKind{"sso_issuer_path", Warning, "oauth.issuer has a path"}
	ProblemStateLarge     = ProblemKind{"state_large", Warning, "the state is nearly too large for a backup"}
	ProblemBudgetLow      = ProblemKind{"budget_low", Warning, "a namespace is running out of room"}

	ProblemUnreachable = ProblemKind{"node_unreachable", Critical, "NODE is unreachable"}
	ProblemUncallable  = ProblemKind{"node_uncallable", Critical, "NODE accepts no connections"}
	ProblemUnrepaired  = ProblemKind{"node_unrepaired", Critical, "NODE is damaged, and serves nothing"}
	ProblemRollback    = ProblemKind{"rollback", Critical, "NODE reports a rollback"}
	ProblemDiskStalled = ProblemKind{"disk_stalled", Critical, "NODE cannot write to its disk"}
	ProblemLeaderLink  = ProblemKind{"leader_link", Critical, "NODE has a bad link to the leader"}
	ProblemUnhealthy   = ProblemKind{"node_unhealthy", Critical, "NODE is unhealthy"}
	ProblemCatchingUp  = ProblemKind{"node_catching_up", Warning, "NODE is catching up"}
	ProblemSettling    = ProblemKind{"node_settling", Warning, "NODE does not vote yet"}
	ProblemLeaving     = ProblemKind{"node_leaving", Warning, "NODE is leaving"}

	ProblemDiskSlow       = ProblemKind{"disk_slow", Warning, "the disk of NODE is slow"}
	ProblemSlow           = ProblemKind{"node_slow", Warning, "NODE has a slow or lossy link"}
	ProblemLeaderSlow     = ProblemKind{"leader_slow", Warning, "the leader NODE has a slow or lossy link"}
	ProblemCommitsStalled = ProblemKind{"commits_stalled", Critical, "the leader NODE commits no change"}
	ProblemMessagesLost   = ProblemKind{"large_messages_lost", Warning, "large messages of NODE are lost"}
	ProblemDescriptorsLow = ProblemKind{"descriptors_low", Critical, "NODE has run out of file descriptors"}

	ProblemDamaged      = ProblemKind{"file_damaged", Critical, "NODE has a damaged file, and may not start again"}
	ProblemDiverged     = ProblemKind{"state_differs", Critical, "the state of NODE differs"}
	ProblemUnverified   = ProblemKind{"files_unverified", Warning, "NODE cannot verify its files"}
	ProblemRepaired     = ProblemKind{"node_repaired", Warning, "NODE has repaired itself"}
	ProblemClockWrong   = ProblemKind{"clock_wrong", Warning, "the clock of NODE is wrong"}
	ProblemClockLeap    = ProblemKind{"clock_leap", Warning, "NODE doubts the date"}
	ProblemDiskLow      = ProblemKind{"disk_low", Warning, "the disk of path.data at NODE is nearly full"}
	ProblemMemoryLow    = ProblemKind{"memory_low", Warning, "the state is large for the memory of NODE"}
	ProblemMemoryFull   = ProblemKind{"memory_full", Critical, "the state has filled the memory of NODE"}
	ProblemBackupsFail  = ProblemKind{"backups_fail", Warning, "scheduled backups fail at NODE"}
	ProblemLate         = ProblemKind{"node_late", Warning, "NODE has been late for some time"}
	ProblemBootstrapOn  = ProblemKind{"bootstrap_on", Warning, "NODE was started with --bootstrap"}
	ProblemLevelLimited = ProblemKind{"level_limited", Warning, "NODE has node.max_feature_level set"}
	ProblemClientSecret = ProblemKind{"sso_client_secret", Warning, "the client secret at NODE seems wrong"}

	ProblemSnapshotsFail = ProblemKind{"snapshots_fail", Warning, "snapshots fail at NODE"}

	ProblemFilesDiffer     = ProblemKind{"files_differ", Warning, "the nodes' files differ"}
	ProblemFileUnreadable  = ProblemKind{"file_unreadable", Warning, "NODE cannot read one of its files"}
	ProblemFilesPartial    = ProblemKind{"files_partial", Notice, "only some nodes have a file entry"}
	ProblemFilesUncompared = ProblemKind{"files_uncompared", Notice, "the comparison of the nodes' files is incomplete"}
)
