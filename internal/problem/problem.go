// Package problem describes what is wrong at a node. A Problem keeps its parts from the code that detects it to the
// view that prints it, so that no program has to parse a sentence.
package problem

import (
	"cmp"
	"slices"
	"strings"
)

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
func (p Problem) Is(kinds ...Kind) bool {
	return slices.ContainsFunc(kinds, func(k Kind) bool { return k.Code == p.Code })
}

// ExplainsState reports whether the problem says why its node is not a working member. A node has at most one such problem.
func (p Problem) ExplainsState() bool {
	return p.Is(Unreachable, Uncallable, Unrepaired, Rollback, DiskStalled, LeaderLink, Unhealthy, CatchingUp, Settling, Leaving)
}

// ImpairsLink reports whether the problem can keep its node from reaching healthy nodes and guards.
func (p Problem) ImpairsLink() bool { return p.Is(Slow, LeaderSlow, CommitsStalled, DescriptorsLow) }

// String returns the sentence for logs, and for the API's warnings.
func (p Problem) String() string {
	if p.Remedy == "" {
		return p.Cause
	}
	return p.Cause + "; " + p.Remedy
}

// Existing returns the problems that are not zero.
func Existing(problems ...Problem) []Problem {
	return slices.DeleteFunc(problems, func(p Problem) bool { return !p.Exists() })
}

// Sentences returns the String of each problem. The result is never nil.
func Sentences(problems []Problem) []string {
	sentences := []string{}
	for _, p := range problems {
		sentences = append(sentences, p.String())
	}
	return sentences
}

// Kind is what all problems with one code share.
type Kind struct {
	Code     string
	severity Severity
	title    string
}

// At returns a problem of the named node.
func (k Kind) At(node, cause, remedy string) Problem {
	return Problem{k.Code, node, k.severity, strings.Replace(k.title, "NODE", node, 1), cause, remedy}
}

// New returns a problem that belongs to no single node.
func (k Kind) New(cause, remedy string) Problem { return k.At("", cause, remedy) }

// The kinds. Programs rely on their codes, which docs/operate/runbooks.md lists.
var (
	NoLeader       = Kind{"no_leader", Critical, "the cluster has no leader"}
	MajorityAtRisk = Kind{"majority_at_risk", Critical, "restarts may lose the majority"}
	HealthUnknown  = Kind{"health_unknown", Warning, "the leader has not reported yet"}
	VoterMissing   = Kind{"voter_missing", Warning, "a voter has not been replaced"}
	SecondCluster  = Kind{"second_cluster", Critical, "there is a second cluster"}
	SettingsDiffer = Kind{"settings_differ", Warning, "the nodes' settings differ"}
	IssuerHasPath  = Kind{"sso_issuer_path", Warning, "oauth.issuer has a path"}
	StateLarge     = Kind{"state_large", Warning, "the state is nearly too large for a backup"}
	BudgetLow      = Kind{"budget_low", Warning, "a namespace is running out of room"}

	Unreachable = Kind{"node_unreachable", Critical, "NODE is unreachable"}
	Uncallable  = Kind{"node_uncallable", Critical, "NODE accepts no connections"}
	Unrepaired  = Kind{"node_unrepaired", Critical, "NODE is damaged, and serves nothing"}
	Rollback    = Kind{"rollback", Critical, "NODE reports a rollback"}
	DiskStalled = Kind{"disk_stalled", Critical, "NODE cannot write to its disk"}
	LeaderLink  = Kind{"leader_link", Critical, "NODE has a bad link to the leader"}
	Unhealthy   = Kind{"node_unhealthy", Critical, "NODE is unhealthy"}
	CatchingUp  = Kind{"node_catching_up", Warning, "NODE is catching up"}
	Settling    = Kind{"node_settling", Warning, "NODE does not vote yet"}
	Leaving     = Kind{"node_leaving", Warning, "NODE is leaving"}

	DiskSlow       = Kind{"disk_slow", Warning, "the disk of NODE is slow"}
	Slow           = Kind{"node_slow", Warning, "NODE has a slow or lossy link"}
	LeaderSlow     = Kind{"leader_slow", Warning, "the leader NODE has a slow or lossy link"}
	CommitsStalled = Kind{"commits_stalled", Critical, "the leader NODE commits no change"}
	MessagesLost   = Kind{"large_messages_lost", Warning, "large messages of NODE are lost"}
	DescriptorsLow = Kind{"descriptors_low", Critical, "NODE has run out of file descriptors"}

	Damaged      = Kind{"file_damaged", Critical, "NODE has a damaged file, and may not start again"}
	Diverged     = Kind{"state_differs", Critical, "the state of NODE differs"}
	Unverified   = Kind{"files_unverified", Warning, "NODE cannot verify its files"}
	Repaired     = Kind{"node_repaired", Warning, "NODE has repaired itself"}
	ClockWrong   = Kind{"clock_wrong", Warning, "the clock of NODE is wrong"}
	ClockLeap    = Kind{"clock_leap", Warning, "NODE doubts the date"}
	DiskLow      = Kind{"disk_low", Warning, "the disk of path.data at NODE is nearly full"}
	MemoryLow    = Kind{"memory_low", Warning, "the state is large for the memory of NODE"}
	MemoryFull   = Kind{"memory_full", Critical, "the state has filled the memory of NODE"}
	BackupsFail  = Kind{"backups_fail", Warning, "scheduled backups fail at NODE"}
	Late         = Kind{"node_late", Warning, "NODE has been late for some time"}
	BootstrapOn  = Kind{"bootstrap_on", Warning, "NODE was started with --bootstrap"}
	LevelLimited = Kind{"level_limited", Warning, "NODE has node.max_feature_level set"}
	ClientSecret = Kind{"sso_client_secret", Warning, "the client secret at NODE seems wrong"}

	SnapshotsFail = Kind{"snapshots_fail", Warning, "snapshots fail at NODE"}

	FilesDiffer     = Kind{"files_differ", Warning, "the nodes' files differ"}
	FileUnreadable  = Kind{"file_unreadable", Warning, "NODE cannot read one of its files"}
	FilesPartial    = Kind{"files_partial", Notice, "only some nodes have a file entry"}
	FilesUncompared = Kind{"files_uncompared", Notice, "the comparison of the nodes' files is incomplete"}
)
