package httpapi

import (
	"crypto/rand"
	"testing"
	"time"

	"jeton/fsm"
)

func TestTheStoryOfTheFleet(t *testing.T) {
	w := newWorld()
	w.silent = nil
	var members []string
	for m := range w.log.state.Current().Members() {
		members = append(members, m.ID)
	}
	now := worldTime.UnixMilli()
	lost := &fsm.OutageGuard{Key: "apps/api/1", Service: "apps/api", Node: "gone", Outage: time.Hour.Milliseconds(), Vanished: now, Instance: "k3v7q2m5xw4a", Host: "api1:8000"}
	for _, c := range []fsm.Command{&fsm.RaiseLevel{Level: fsm.Level, Members: members}, &fsm.NoteOutages{Node: fsm.OutageNode{ID: "gone", Horizon: now}, Guard: lost}} {
		entry, err := fsm.Encode(fsm.Proposal{ID: rand.Text(), Seen: w.log.state.Index(), Command: c})
		must(err)
		must(w.log.Commit(t.Context(), 0, entry))
	}
	address := serve(t, w.with(Config{}))
	for _, c := range readGolden(t, "testdata/fleet.story") {
		t.Run(c.name, func(t *testing.T) { c.check(t, exchange(t, address, c.request)) })
	}
}
