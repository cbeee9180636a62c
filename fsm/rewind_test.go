package fsm

import (
	"slices"
	"testing"
)

func init() {
	goldenProposals["rewind_times"] = Proposal{ID: "9f1c0801", Seen: 800, Command: &RewindTimes{After: 1767225900000, To: 1767225610000}}
}

func TestRewindingCorrectsOnlyTheOutageRowsOfAClockThatWasAhead(t *testing.T) {
	const now, future = 1000 * DayMillis, 1365 * DayMillis
	state := new(State)
	for _, c := range []*NoteOutages{
		{Node: OutageNode{ID: "right", Horizon: now + 5}},
		{Node: OutageNode{ID: "wrong", Horizon: future}, Guard: &OutageGuard{Key: "a/b/1", Node: "wrong"}},
		{Node: OutageNode{ID: "wrong", Horizon: future}, Now: future, Vanished: []string{"a/b/1"}},
	} {
		c.apply(state)
	}
	rewind := &RewindTimes{After: now + 100, To: now + 10}
	want(t, "due", rewind.Due(state), true)

	want(t, "the rewind", rewind.apply(state), OK)

	nodes, guards := slices.Collect(state.Outages().Nodes()), slices.Collect(state.Outages().Guards())
	want(t, "the right horizon", nodes[0].Horizon, now+5)
	want(t, "the wrong horizon", nodes[1].Horizon, now+10)
	want(t, "when the guard vanished", guards[0].Vanished, now+10)
	want(t, "due again", rewind.Due(state), false)
}
