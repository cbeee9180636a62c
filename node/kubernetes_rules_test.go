package node

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// podVoters returns a voter for each letter: u is up, d is down, b is behind, and a digit is up
// and being deleted, with its deadline at that second.
func podVoters(states string) []podVoter {
	var voters []podVoter
	for i, state := range states {
		v := podVoter{Name: fmt.Sprint("jeton-", i), Answers: state != 'd', Healthy: state != 'd' && state != 'b'}
		if state <= '9' {
			v.Deadline = time.Unix(int64(state), 0)
		}
		voters = append(voters, v)
	}
	return voters
}

func TestAPodWaitsOnlyWhileTheMajorityDependsOnIt(t *testing.T) {
	for _, c := range []struct{ what, states, self, awaited string }{
		{"an update of a healthy cluster", "uu1", "jeton-2", ""},
		{"an update while a pod is down", "du1", "jeton-2", "jeton-0"},
		{"the other pod has not caught up", "bu1", "jeton-2", "jeton-0"},
		{"five nodes can spare a second", "duuu1", "jeton-4", ""},
		{"but not a third", "dduu1", "jeton-4", "jeton-0 jeton-1"},
		{"the first of two deleted pods", "1u2", "jeton-0", ""},
		{"the second of two deleted pods", "1u2", "jeton-2", "jeton-0"},
		{"a replacement does not vote yet", "u1", "jeton-1", "a third voter"},
		{"a read replica", "duu", "jeton-3", ""},
	} {
		if got := strings.Join(awaitedPods(c.self, podVoters(c.states)), " "); got != c.awaited {
			t.Errorf("%s: %s of %s waits for %q, want %q", c.what, c.self, c.states, got, c.awaited)
		}
	}
}

func TestPodsThatStopAtTheSameTimeLeaveAMajority(t *testing.T) {
	var try func(states string)
	try = func(states string) {
		if len(states) < 5 {
			for _, state := range "ud12" {
				try(states + string(state))
			}
		}
		voters, majority := podVoters(states), len(states)/2+1
		var before, after, deleted int
		for _, v := range voters {
			if v.Answers {
				before++
			}
			if v.Answers && (v.Deadline.IsZero() || len(awaitedPods(v.Name, voters)) > 0) {
				after++
			}
			if !v.Deadline.IsZero() {
				deleted++
			}
		}
		if podsHaveMajority(voters) != (before >= majority) || before >= majority && after < majority {
			t.Errorf("%s: only %d keep running", states, after)
		}
		if before > majority && deleted > 0 && after == before {
			t.Errorf("%s: no pod stops, although one could", states)
		}
	}
	try("")
}

func TestOnlyPodsBeyondAWorkingClusterAreSurplus(t *testing.T) {
	for _, c := range []struct {
		member   string
		replicas int
		want     bool
	}{
		{"jeton-3", 3, true},
		{"jeton-2", 3, false},
		{"jeton-2", 2, false},
		{"jeton-4", 0, false},
		{"jeton-west-4", 3, false},
		{"7", 3, false},
	} {
		if got := isSurplusPod(c.member, "jeton", c.replicas); got != c.want {
			t.Errorf("%s with %d replicas: %t", c.member, c.replicas, got)
		}
	}
}
