package clustertest

import (
	"fmt"
	"testing"

	"jeton/fsm"
)

// Apply applies a command to a state that belongs to no World, and returns its outcome.
func Apply(t testing.TB, state *fsm.Machine, c fsm.Command) fsm.Code {
	t.Helper()
	index := state.Index()
	proposal := fsm.Proposal{ID: fmt.Sprint(index), Seen: index, Command: c}
	entry, err := fsm.Encode(proposal)
	if err == nil {
		err = state.Apply(index+1, entry)
	}
	if err != nil {
		t.Fatal(err)
	}
	outcome, _ := state.Outcome(proposal.ID)
	return outcome.Code
}
