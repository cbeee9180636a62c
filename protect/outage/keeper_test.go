package outage

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"jeton/fsm"
)

func TestANodeWithAWrongDatePurgesOutageRowsOnlyByTheTimeOfTheMajority(t *testing.T) {
	machine, majority := fsm.New(), time.Now()
	nextYear := majority.AddDate(1, 0, 0)
	propose := func(_ context.Context, c fsm.Command) (fsm.Code, error) {
		entry, err := fsm.Encode(fsm.Proposal{ID: fmt.Sprint("p", machine.Index()), Seen: machine.Index(), Command: c})
		if err != nil {
			return fsm.OK, err
		}
		return fsm.OK, machine.Apply(machine.Index()+1, entry)
	}
	for _, c := range []fsm.Command{
		&fsm.BootstrapCluster{Member: fsm.Member{ID: "leader"}},
		&fsm.RaiseLevel{Level: fsm.Level, Members: []string{"leader"}},
		&fsm.NoteOutages{Node: fsm.OutageNode{ID: "partitioned", Horizon: majority.UnixMilli()}},
	} {
		if _, err := propose(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	keeper := New(Config{
		Node: func() string { return "leader" }, State: machine, Propose: propose, Logger: slog.New(slog.DiscardHandler),
		Now: func() time.Time { return nextYear }, Reached: func() time.Time { return majority },
	})
	survivesPurge := func() bool {
		if err := keeper.note(t.Context(), true); err != nil {
			t.Fatal(err)
		}
		_, exists := machine.Current().Outages().Node("partitioned")
		return exists
	}

	if !survivesPurge() {
		t.Error("one wrong clock has purged the row of a partitioned node")
	}
	if majority = nextYear; survivesPurge() {
		t.Error("the row stays although a majority has passed its end")
	}
}
