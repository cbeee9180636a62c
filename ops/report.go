package ops

import (
	"cmp"
	"time"

	"jeton/cluster/clocks"
	"jeton/internal/codes"
)

// NodeReport is what a node tells the others about itself, so that they can say where it differs.
type NodeReport struct {
	// ClockOffset is how far its clock is ahead of the other voters'.
	ClockOffset time.Duration `json:"clock_offset,omitempty"`
	// Settings are the values of its settings that must be the same on all nodes, by name.
	Settings map[string]string `json:"settings,omitempty"`
	// Problems is everything that is wrong at the node, apart from its clock.
	Problems []codes.Problem `json:"problems,omitempty"`

	// Only nodes of 0.9.0 read these three, which repeat Problems as sentences.
	SecondCluster string   `json:"second_cluster,omitempty"`
	Integrity     string   `json:"integrity,omitempty"`
	Warnings      []string `json:"warnings,omitempty"`
}

// split returns what keeps the node with that name from being healthy, if anything, and the warnings that do not.
// A node that bootstraps again is alone. A larger cluster stays healthy, so that an unauthenticated client cannot
// hold up a rolling restart.
func (r NodeReport) split(name string, alone bool) (fault string, warnings []string) {
	var damage, secondCluster string
	for _, p := range r.Problems {
		switch {
		case p.Is(codes.ProblemDamaged, codes.ProblemDiverged, codes.ProblemRestartBlocked, codes.ProblemUnverified):
			damage = p.String()
		case p.Is(codes.ProblemSecondCluster) && alone:
			secondCluster = p.String()
		default:
			warnings = append(warnings, p.String())
		}
	}
	return cmp.Or(damage, r.clockProblem(name).String(), secondCluster), warnings
}

// allProblems returns everything that the node with that name reports.
func (r NodeReport) allProblems(name string) []codes.Problem {
	return append(codes.ExistingProblems(r.clockProblem(name)), r.Problems...)
}

func (r NodeReport) clockProblem(name string) codes.Problem {
	if difference := clocks.Difference(r.ClockOffset); difference != "" {
		return codes.ProblemClockWrong.At(name, "the clock of "+name+" is "+difference, "synchronise the clocks with NTP")
	}
	return codes.Problem{}
}
