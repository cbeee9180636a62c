package problem

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Earlier nodes, such as those of 0.7.0, send no codes. Only this file of the module derives codes from what they say.
// Their sentences are final, so a new kind of problem needs nothing here.

// oldSentences has the beginning of each sentence. A group captures the node's name.
var oldSentences = []struct {
	kind    Kind
	pattern string
}{
	{NoLeader, `this node cannot reach a leader`},
	{HealthUnknown, `the leader has not surveyed`},
	{VoterMissing, `a voter was removed`},
	{IssuerHasPath, `oauth.issuer has the path`},
	{FilesDiffer, `\S+: the entries for \[|file entries that differ`},
	{FilesPartial, `\S+: \[.*\] is only on |file entries that are on some`},
	{FileUnreadable, `the comparison .*? incomplete: (.+) cannot read `},
	{FilesUncompared, `the comparison .*? incomplete: (?:(.+?) (?:is unreachable|runs an older|failed: ))?`},
	{BudgetLow, `.* namespace.budget$`},
	{SettingsDiffer, `.*; give all nodes the same value`},
	{Unreachable, `(.+?) is (?:unreachable: |silent$)`},
	{Uncallable, `(.+?) (?:runs, but other nodes cannot connect|is uncallable$)`},
	{Rollback, `(.+?) has not been repaired: the leader lacks changes`},
	{Unrepaired, `(.+?) has not been repaired: `},
	{Unhealthy, `(.+?) is unwell`},
	{CatchingUp, `(.+?) is catching.up`},
	{Settling, `(.+?) is settling$`},
	{Leaving, `(.+?) is leaving$`},
	{Damaged, `at (.+?), .* may not start again`},
	{ClientSecret, `at (.+?), the provider gets`},
	{Diverged, `the state of (.+?) differs`},
	{Unverified, `(.+?) cannot verify its files`},
	{Repaired, `(.+?) repaired itself`},
	{ClockWrong, `the clock of (.+?) is `},
	{ClockLeap, `(.+?) (?:finds|was down) .* the date is wrong`},
	{DiskLow, `the disk of path.data at (.+?) is nearly full`},
	{BackupsFail, `scheduled backups fail at (.+?): `},
	{Late, `(.+?) has been late`},
	{BootstrapOn, `(.+?) was started with --bootstrap`},
	{LevelLimited, `node.max_feature_level of (.+?) is |(.+?) holds the feature level`},
	{SecondCluster, `another cluster, .* the address of (.+?), and connects|.* is a member of another cluster`},
}

// FromSentence returns the problem that a node of an earlier release describes, and no problem for "".
func FromSentence(sentence string) Problem {
	if sentence == "" {
		return Problem{}
	}
	cause, remedy, _ := SplitSentence(sentence, false)
	for i, pattern := range oldPatterns() {
		if match := pattern.FindStringSubmatch(sentence); match != nil {
			return oldSentences[i].kind.At(cmp.Or(match[1:]...), cause, remedy)
		}
	}
	return Other.New(cause, remedy)
}

var oldPatterns = sync.OnceValue(func() (patterns []*regexp.Regexp) {
	for _, old := range oldSentences {
		patterns = append(patterns, regexp.MustCompile("^(?:"+old.pattern+")"))
	}
	return patterns
})

// FromSentences is FromSentence for several sentences.
func FromSentences(sentences ...string) (problems []Problem) {
	for _, sentence := range sentences {
		problems = append(problems, FromSentence(sentence))
	}
	return Existing(problems...)
}

// FromHealth returns the problems in the reason of a cluster's health, and in its members' warnings. Those texts
// leave out some broken members, so FromHealth also takes each member's state, by name.
func FromHealth(reason string, warnings []string, states map[string]string) []Problem {
	problems := FromSentences(append(strings.Split(reason, ". "), warnings...)...)
	for _, name := range slices.Sorted(maps.Keys(states)) {
		explains := func(p Problem) bool { return p.Node == name && p.ExplainsState() }
		if p := FromSentence(name + " is " + states[name]); p.Severity == Critical && !slices.ContainsFunc(problems, explains) {
			problems = append(problems, p)
		}
	}
	return problems
}

// SplitSentence splits "CAUSE; REMEDY", or with dismisses "CAUSE; REMEDY; DISMISSAL".
func SplitSentence(sentence string, dismisses bool) (cause, remedy, dismissal string) {
	cause, remedy, _ = strings.Cut(sentence, "; ")
	if i := strings.LastIndex(remedy, "; "); dismisses && i >= 0 {
		return cause, remedy[:i], remedy[i+len("; "):]
	}
	return cause, remedy, ""
}

// IsUnknownTopic reports whether a node has refused a peer's request because its release lacks the topic.
func IsUnknownTopic(reason string) bool { return strings.HasPrefix(reason, "unknown topic") }
