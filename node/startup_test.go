package node

import (
	"strings"
	"testing"
)

func TestAFlagThatContradictsAnUnfinishedStartIsRefused(t *testing.T) {
	for begun, contradiction := range map[phase]Options{phaseBootstrapping: {JoinToken: "a-token"}, phaseJoining: {Bootstrap: true}} {
		id, err := openIdentity(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		id.Phase = begun
		n := &Node{opts: contradiction, id: id, supervisor: &supervisor{}}
		if _, err := n.startup(); err == nil || !strings.Contains(err.Error(), "an earlier start has begun") {
			t.Errorf("in the phase %s: %v", begun, err)
		}
	}
}
