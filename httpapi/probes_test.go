package httpapi

import (
	"strings"
	"testing"

	"jeton/ops"
)

// Without a leader, a node must say what is missing and what to do, not refer to /readyz.
func TestReadyzNamesTheMissingVoters(t *testing.T) {
	many := []string{"n1", "n2", "n3", "n4", "n5", "n6", "n7", "n8", "n9", "n10", "n11", "n12"}
	for about, c := range map[string]struct {
		found ops.VoterStatus
		says  []string
		not   string
	}{
		"a lost majority":      {ops.VoterStatus{Voters: 3, Unreachable: []string{"node1", "node2"}}, []string{"node1, node2 do not answer", "2 of 3 voters are needed, but only 1 can be reached", "start the missing ones", "`jeton node recover`", lostMajority}, "readyz"},
		"one of two":           {ops.VoterStatus{Voters: 2, Unreachable: []string{"node1"}}, []string{"node1 does not answer", "2 of 2 voters"}, "readyz"},
		"everybody answers":    {ops.VoterStatus{Voters: 3}, []string{"3 of 3 voters answer and 2 are needed", "again in a moment"}, "recover"},
		"while it is starting": {ops.VoterStatus{}, []string{"starting"}, "recover"},
		"many, not all listed": {ops.VoterStatus{Voters: 13, Unreachable: many}, []string{"n10 and 2 more do not"}, "n11"},
	} {
		text := whyNoLeader(c.found)
		for _, want := range c.says {
			if !strings.Contains(text, want) {
				t.Errorf("%s: %q does not say %q", about, text, want)
			}
		}
		if strings.Contains(text, c.not) {
			t.Errorf("%s: %q says %q", about, text, c.not)
		}
	}
}
